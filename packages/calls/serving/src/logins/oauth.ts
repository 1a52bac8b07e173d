/** OAuth at the provider of one server, by the official client of MCP. Loading that client is slow: import this on demand. */
export * from './oauth/authorization.ts'
export * from './oauth/discovery.ts'
export { OAuthFault, type Server } from './oauth/requests.ts'
export * from './oauth/tokens.ts'
export * from './oauth/trial.ts'
