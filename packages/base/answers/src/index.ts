/**
 * The answers of the API that a program of ours reads, each written once as a schema. Nodes build them by these types and
 * describe them in OpenAPI. The client, the command and the dashboard import only types, and so load none of this code.
 */
export * from './alerts.ts'
export * from './calls.ts'
export * from './cluster.ts'
export * from './connections.ts'
export * from './entities.ts'
export * from './history.ts'
export * from './parts.ts'
export * from './policy.ts'
export * from './rules.ts'
export * from './search.ts'
export * from './services.ts'
export * from './tokens.ts'
export * from './tools.ts'
