/**
 * The registry as the HTTP API and the heartbeat sockets call it; `runtime` implements it. Signatures are verified behind
 * this port; sizes, rates and syntax in front of it.
 *
 * A write is durable when it resolves. A rejected promise is a bug (`internal_error`); every other failure is a result. A
 * call that fails with `node_not_ready` or `storage_unavailable` changed nothing, except that a revocation counts even if it
 * cannot be stored (P4). After `timeout` the change may still be applied; a write that waits for a failing store gets it at once.
 */
import type { AuditChain } from './audit.ts'
import type { Catalog } from './catalog.ts'
import type { Cluster } from './cluster.ts'
import type { Developers } from './developers.ts'
import type { Entities } from './entities.ts'
import type { Events } from './events.ts'
import type { Heartbeats } from './heartbeats.ts'
import type { History } from './history.ts'
import type { Names } from './names.ts'
import type { RuleBook } from './rules.ts'
import type { Search } from './search.ts'
import type { Services } from './services.ts'
import type { ToolHistory } from './tools.ts'
import type { Vitals } from './vitals.ts'

export interface Registry {
  readonly entities: Entities
  readonly heartbeats: Heartbeats
  readonly developers: Developers
  readonly names: Names
  readonly services: Services
  readonly catalog: Catalog
  readonly search: Search
  readonly cluster: Cluster
  readonly rules: RuleBook
  readonly audit: AuditChain
  readonly events: Events
  readonly history: History
  readonly tools: ToolHistory
  readonly vitals: Vitals
}

export * from '../decisions/principal.ts'
export type * from './audit.ts'
export * from './catalog.ts'
export * from './cluster.ts'
export type * from './developers.ts'
export type * from './entities.ts'
export type * from './events.ts'
export type * from './heartbeats.ts'
export * from './history.ts'
export type * from './names.ts'
export * from './observed.ts'
export type * from './policy.ts'
export type * from './rules.ts'
export type * from './search.ts'
export * from './server-identity.ts'
export * from './services.ts'
export * from './tools.ts'
export type * from './vitals.ts'
