/**
 * Limits for clients and peers: the `limits.*` settings. The defaults are high on purpose. All clients may share one address
 * behind a NAT or a Docker bridge, and Zynd's SDKs never retry a 429 (zynd-wire.md §4).
 */
import { LIMITS } from '@rollcall/protocol'
import type { Setting } from './setting.ts'

const DAY = 86_400

export const LIMIT_SETTINGS = [
  {
    key: 'limits.entities',
    kind: 'integer',
    unit: 'entries',
    min: 0,
    max: 100_000_000,
    default: 0,
    reason:
      'Maximum number of entries on this node. Entries with long texts count several times. A node that is full rejects registrations. 0: as many as fit into half of the heap (node --max-old-space-size).',
  },
  {
    key: 'limits.entities_per_developer',
    kind: 'integer',
    unit: 'entities',
    min: 0,
    max: 100_000_000,
    default: 10_000,
    reason:
      'Maximum number of registered entities per developer. Each 4 KiB of tools and long texts count as one. 0: no limit.',
  },
  {
    key: 'limits.dormant_tombstones',
    kind: 'integer',
    unit: 'tombstones',
    min: 1,
    max: 10_000_000_000,
    default: 50_000_000,
    reason:
      'Maximum number of purged tombstones kept on disk, about 400 bytes each. Beyond it the oldest are deleted, and a node that was away since then could bring those entities back.',
  },
  {
    key: 'limits.body_bytes',
    kind: 'integer',
    unit: 'bytes',
    min: 1024,
    max: LIMITS.bodyBytesMax,
    default: LIMITS.bodyBytesMax,
    reason: 'Maximum size of a request body. Calls and lists of tools may always have 5 MiB.',
  },
  {
    key: 'limits.frame_bytes',
    kind: 'integer',
    unit: 'bytes',
    min: 512,
    max: 65_536,
    default: LIMITS.frameBytesMax,
    reason: 'Maximum size of a frame in a heartbeat session. The largest frame is a hello for many entities.',
  },
  {
    key: 'limits.request_timeout_ms',
    kind: 'integer',
    unit: 'milliseconds',
    min: 100,
    max: 600_000,
    default: 30_000,
    reason:
      'Time for a client to send a complete request. Longer timeouts tolerate slow connections but also keep idle ones open.',
  },
  {
    key: 'limits.reads_per_address_per_minute',
    kind: 'integer',
    unit: 'requests a minute',
    min: 0,
    max: 1_000_000_000,
    default: 60_000,
    reason:
      'Maximum reads, searches and new sessions per client address. 0: no limit. Many agents may share an address.',
  },
  {
    key: 'limits.registrations_per_address_per_minute',
    kind: 'integer',
    unit: 'registrations a minute',
    min: 0,
    max: 1_000_000_000,
    default: 30_000,
    reason:
      'Maximum registrations, updates and deregistrations per client address. Long texts count several times. 0: no limit. Zynd clients do not retry after a 429.',
  },
  {
    key: 'limits.registrations_per_address_per_day',
    kind: 'integer',
    unit: 'registrations a day',
    min: 0,
    max: 1_000_000_000,
    default: 100_000,
    reason: 'Maximum new registrations per client address. Each node counts separately. 0: no limit.',
  },
  {
    key: 'limits.registrations_per_key_per_minute',
    kind: 'integer',
    unit: 'registrations a minute',
    min: 0,
    max: 1_000_000,
    default: 60,
    reason:
      'Maximum registrations, updates, deregistrations and goodbyes per key. 0: no limit. Each one costs a synchronous disk write and a message to every node.',
  },
  {
    key: 'limits.sockets_per_address',
    kind: 'integer',
    unit: 'sockets',
    min: 0,
    max: 1_000_000,
    default: 20_000,
    reason: 'Maximum heartbeat sessions per client address. 0: no limit. A session needs about 12 KiB of memory.',
  },
  {
    key: 'limits.frames_per_second_per_socket',
    kind: 'integer',
    unit: 'frames a second',
    min: 1,
    max: 100_000,
    default: 100,
    reason: 'Maximum frame rate per heartbeat session. A session with 256 entities needs about nine.',
  },
  {
    key: 'limits.socket_idle_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.2,
    max: 7 * DAY,
    default: 360,
    reason:
      'Time without any frame, pongs included, after which a heartbeat session is closed. If unset, it follows a longer heartbeat.inactive_threshold_seconds.',
  },
  {
    key: 'limits.event_feeds',
    kind: 'integer',
    unit: 'feeds',
    min: 0,
    max: 1_000_000,
    default: 256,
    reason:
      'Maximum number of event subscribers (SSE and WebSocket). One client address may use a quarter of them. Each subscriber receives every event.',
  },
  {
    key: 'limits.inbox_length',
    kind: 'integer',
    unit: 'events',
    min: 100,
    max: 10_000_000,
    default: 100_000,
    reason:
      'Maximum length of the queues for clients and for peers. If the queue is full, requests return 429 and heartbeats are counted as rate_limited.',
  },
  {
    key: 'limits.audit_links',
    kind: 'integer',
    unit: 'links',
    min: 1_000,
    max: 1_000_000_000,
    default: 1_000_000,
    reason:
      'Maximum number of links in the audit chain. Older links are pruned. Each link needs about 300 bytes on disk.',
  },
] as const satisfies readonly Setting[]
