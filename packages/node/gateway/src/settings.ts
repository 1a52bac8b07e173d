/** Limits of the API that operators cannot set. */
import { HTTP_TUNING, type HttpTuning } from '@rollcall/http'
import { LIMITS } from '@rollcall/protocol'
import type { NodeConfig } from '@rollcall/settings'

export interface Tuning extends HttpTuning {
  /** Maximum bytes buffered per event feed. Beyond it, the feed is closed. */
  readonly feedBufferBytesMax: number
  /** Frame burst per socket. A session with many entities sends all heartbeats at once when it reconnects. */
  readonly framesBurst: number
  /** Maximum number of heartbeats per socket that await their result. */
  readonly beatsInFlightMax: number
  /** Maximum bytes buffered for a client that does not read. */
  readonly sendBufferBytesMax: number
  /** Silence after which a socket is pinged, seconds. Two pings without a response close it. 0 disables pings. */
  readonly pingSeconds: number
  /** Consecutive malformed frames or invalid signatures after which a socket is closed (4400, 4401). */
  readonly strikesMax: number
}

export const TUNING: Tuning = {
  ...HTTP_TUNING,
  feedBufferBytesMax: 1024 * 1024,
  framesBurst: 2 * LIMITS.sessionEntitiesMax,
  beatsInFlightMax: 2 * LIMITS.sessionEntitiesMax,
  sendBufferBytesMax: 256 * 1024,
  pingSeconds: 30,
  strikesMax: 10,
}

export type GatewaySettings = NodeConfig & Tuning

/** Maximum page size of `GET /v1/entities`. Zynd's dashboard requests 500. */
export const LIST_LIMIT_MAX = 500
/** Time limit for the hello of a native client. */
export const HELLO_SECONDS = 10
/** Interval of the comments in server-sent events. They keep proxies from closing an idle stream. */
export const FEED_COMMENT_MS = 15_000
