/**
 * Entry without WebSockets: registration, search and event feed need only `fetch`. Intended for edge functions, workers
 * and pages that only read. `HeartbeatSession` is in the main entry.
 */
export { deriveEntitySeed, developerProof, generateSeed, nobleSigner } from '@rollcall/identity'
export {
  type DeveloperProof,
  type EntityId,
  type EntityType,
  entityIdOf,
  type GoodbyeReason,
  type JsonObject,
  type Signer,
  type Status,
  type Tool,
} from '@rollcall/protocol'
export * from './answers.ts'
export * from './backoff.ts'
export * from './calls.ts'
export * from './client.ts'
export * from './clock.ts'
export * from './developer.ts'
export * from './errors.ts'
export type { Answer, Fetch } from './http/exchange.ts'
export { proxiedFetch } from './http/proxied-fetch.ts'
export type { Token } from './http/with-token.ts'
export * from './names.ts'
export { type ProxyChoice, proxyFor } from './proxy.ts'
export { registryUrls } from './registry-urls.ts'
export * from './search.ts'
export type { CreationOptions, ExpiryOptions, NewSecret, RotationOptions } from './service-owner.ts'
export type {
  InstancesQuery,
  PageQuery,
  RuleChange,
  Service,
  ServiceDetail,
  ServicePage,
  ServicesQuery,
} from './services.ts'
export { type SignedFetchOptions, signedFetch } from './signed-fetch.ts'
export * from './team.ts'
export * from './version.ts'
export type { WatchOptions } from './watch.ts'
