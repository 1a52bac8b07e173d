/** Status that each node publishes every few seconds (S3): digest, counts and gossip sequence numbers. */

import { decodeWith, encode } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import type { Result } from '../errors/result.ts'
import { encodeAuditHead, readAuditHead, type SignedAuditHead } from './audit-head.ts'

export const NODE_MODES = ['full', 'edge'] as const
export type NodeMode = (typeof NODE_MODES)[number]

export const DIGEST_BYTES = 16

export interface NodeStatus {
  /** System clock of the node, in milliseconds since the Unix epoch (C6). */
  readonly clockMs: number
  /** Number of the process. It increases with each restart of the node. */
  readonly run: number
  /** Number of this status, starting at 1 in each run. Receivers ignore a status older than the newest known one. */
  readonly sequence: number
  /** Number of the latest transitions message of this run, or 0 if there is none. */
  readonly number: number
  readonly name: string
  /** Public URL of the HTTP API, or empty. */
  readonly url: string
  readonly mode: NodeMode
  readonly version: string
  /** False until the first sync has completed (S4), and while the store fails (S3c). */
  readonly ready: boolean
  readonly digest: Uint8Array
  readonly counts: EntryCounts
  /** Multiaddrs on which the node can be dialed, including `/p2p/<id>`. */
  readonly addresses: readonly string[]
  /** Head of the audit chain. Peers keep it to prove that a history was rewritten (A1). */
  readonly audit: SignedAuditHead
  /**
   * True while the node rejects registrations because its limit is reached (B3). Its digest can then differ from
   * others.
   */
  readonly full: boolean
  /** Digest of the operator's decisions known to the node (C3). */
  readonly decisions: Uint8Array
}

export interface EntryCounts {
  readonly active: number
  readonly inactive: number
  readonly tombstones: number
}

export const encodeStatus = (status: NodeStatus): Uint8Array =>
  encode([
    status.clockMs,
    status.run,
    status.sequence,
    status.number,
    status.name,
    status.url,
    status.mode,
    status.version,
    status.ready ? 1 : 0,
    status.digest,
    [status.counts.active, status.counts.inactive, status.counts.tombstones],
    [...status.addresses],
    encodeAuditHead(status.audit),
    status.full ? 1 : 0,
    status.decisions,
  ])

export const decodeStatus = (payload: Uint8Array): Result<NodeStatus> =>
  decodeWith('status', payload, LIMITS.statusBytesMax, (reader) => ({
    clockMs: reader.uint('clock'),
    run: reader.uint('run'),
    sequence: reader.uint('sequence'),
    number: reader.uint('number'),
    name: reader.text('name', LIMITS.nodeNameCharsMax),
    url: reader.text('url', LIMITS.urlCharsMax),
    mode: reader.oneOf('mode', NODE_MODES),
    version: reader.text('version', LIMITS.versionCharsMax),
    ready: reader.uint('ready', 1) === 1,
    digest: reader.bytesExactly('digest', DIGEST_BYTES),
    counts: reader.nested('counts', (counts) => ({
      active: counts.uint('active'),
      inactive: counts.uint('inactive'),
      tombstones: counts.uint('tombstones'),
    })),
    addresses: reader.list('addresses', 32, (items) => items.text('address', LIMITS.urlCharsMax)),
    audit: reader.nested('audit head', readAuditHead),
    full: reader.uint('full', 1) === 1,
    decisions: reader.bytesExactly('decisions digest', DIGEST_BYTES),
  }))
