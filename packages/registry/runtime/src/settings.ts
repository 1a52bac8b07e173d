import type { CoreSettings } from '@rollcall/core'

/** Settings of a runtime. Times are in milliseconds. */
export interface RuntimeSettings extends CoreSettings {
  readonly name: string
  /** Public URL of the HTTP API; empty if there is none. */
  readonly url: string
  /**
   * First part of every full name (`registry-host/handle/name`). Must be equal on all nodes, or an entity has several
   * full names.
   */
  readonly registryHost: string
  readonly version: string
  /** True if the node knows other nodes. It then serves requests only after it has caught up with them (S4). */
  readonly joins: boolean
  /** Maximum purged tombstones on disk; beyond it the oldest are deleted (T7). Default: no limit. */
  readonly dormantMax?: number
  /**
   * Window in which transitions share a gossip message (G1). A longer window sends fewer messages but delays
   * transitions.
   */
  readonly batchWindowMs: number
  readonly gossipBytesMax: number
  readonly syncIntervalMs: number
  /** Interval between status messages (S3). */
  readonly statusIntervalMs: number
  /** Interval at which heartbeats, members and the clock become durable on disk. */
  readonly flushIntervalMs: number
  readonly filterIntervalMs: number
  readonly filterFalsePositiveRate: number
  /** Audit chain links to keep, about 300 bytes each (A1). Older links are pruned. */
  readonly auditLinksMax: number
  /** Maximum events per queue of the engine inbox. Beyond it, requests fail with `rate_limited`. */
  readonly inboxMax: number
  /** Time to wait for the engine before a request fails with `timeout`. */
  readonly answerTimeoutMs: number
  /** Time to wait for peers when an entity is unknown here or a fresh heartbeat is requested (G3). */
  readonly askTimeoutMs: number
}
