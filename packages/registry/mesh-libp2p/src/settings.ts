/** Constants of this package with unit and rationale. `MeshLimits` are the limits that a caller may change. */
import { LIMITS } from '@rollcall/protocol'

/** Limits of one mesh. Higher limits cost memory in the worst case; lower ones reject legitimate traffic. */
export interface MeshLimits {
  /**
   * Maximum concurrent publishes; further ones are dropped. Default 1 024, which one stalled event-loop iteration may
   * accumulate.
   */
  readonly publishQueueMax: number
  /**
   * Maximum received messages in validation; further ones are ignored. Default 1 024, at most 256 MiB in total. One peer
   * can use half of them.
   */
  readonly validationsMax: number
  /** Maximum bytes of a request. Default 256 KiB, the longest sync message. */
  readonly requestBytesMax: number
  /** Maximum bytes of a response. Default 1 MiB, twice the longest response with retransmitted messages (G4). */
  readonly responseBytesMax: number
  /** Maximum concurrent inbound requests. Default 32. */
  readonly inboundRequestsMax: number
  /** Maximum of those per peer. Default 4, the concurrent requests of a sync: a few slow peers cannot occupy all slots. */
  readonly inboundRequestsPerPeerMax: number
  /** Maximum queued inbound requests; further ones are rejected. Default 512, each at most 256 KiB. */
  readonly inboundWaitingMax: number
  /**
   * Maximum of those per peer. Default 32: an honest peer has at most 16 requests in flight
   * (`outboundRequestsPerPeerMax`).
   */
  readonly inboundWaitingPerPeerMax: number
  /** Maximum concurrent outbound requests. Default 64. */
  readonly outboundRequestsMax: number
  /** Maximum of those per peer. Default 16. */
  readonly outboundRequestsPerPeerMax: number
  /** Maximum queued outbound requests; further ones fail with `rejected`. Default 1 024. */
  readonly outboundWaitingMax: number
  /** Maximum learned peers that are kept connected. Default 256. */
  readonly learnedPeersMax: number
  /** Maximum addresses per peer. Default 8. */
  readonly peerAddressesMax: number
  /**
   * Maximum open connections. Default 512: configured peers, 256 learned ones, and as many that only know this node.
   */
  readonly connectionsMax: number
}

export const DEFAULT_LIMITS: MeshLimits = {
  publishQueueMax: 1_024,
  validationsMax: 1_024,
  requestBytesMax: LIMITS.requestBytesMax,
  responseBytesMax: 1 << 20,
  inboundRequestsMax: 32,
  inboundRequestsPerPeerMax: 4,
  inboundWaitingMax: 512,
  inboundWaitingPerPeerMax: 32,
  outboundRequestsMax: 64,
  outboundRequestsPerPeerMax: 16,
  outboundWaitingMax: 1_024,
  learnedPeersMax: 256,
  peerAddressesMax: 8,
  connectionsMax: 512,
}

/**
 * Maximum bytes of a gossipsub frame. A frame contains all messages that answer an IWANT, and a longer frame ends the
 * stream. The limit is therefore far above that of a message.
 */
export const GOSSIP_FRAME_BYTES_MAX = 4 << 20

/** Maximum bytes of gossip queued for a slow peer. Beyond it the stream is reset and the peer reconnected. */
export const GOSSIP_PEER_BUFFER_BYTES_MAX = 4 << 20

/**
 * Peers to which a node forwards broadcasts. The sender sends each broadcast to all its peers, so forwarding serves only
 * nodes that are not connected to it or missed a message. With the defaults of gossipsub, for networks in which a node
 * knows few others, each message would arrive eight times, and lists of recent messages would go to a quarter of all peers.
 */
export const FORWARDING = { D: 3, Dlo: 2, Dhi: 5, Dscore: 2, Dout: 1, Dlazy: 3, gossipFactor: 0 }

/** Time to remember seen messages, in ms. Each costs 0.7 KB. Duplicates arrive within seconds. */
export const SEEN_MS = 30_000

/** Score weight of rejected messages: the score falls by this × count². Peers below −80 are ignored. */
export const REJECT_WEIGHT = -10
/** Decay of the count of rejected messages per second. It halves in 23 s, so a single mistake is forgiven. */
export const REJECT_DECAY = 0.97
/** Broken IWANT promises without penalty. A stalled event loop breaks a few. */
export const BEHAVIOR_THRESHOLD = 6

/** Maximum bytes of a received WebSocket frame: two encrypted chunks of 64 KiB. */
export const SOCKET_FRAME_BYTES_MAX = 131_072

/** Time for the peer to close a closed socket, in ms. The default of `ws` would keep the process alive for 30 s. */
export const SOCKET_CLOSE_TIMEOUT_MS = 1_000

/** Interval of the dial loop and the connection checks, in ms. */
export const TICK_MS = 200
/** Delay of the first retries, in ms. Jitter removes up to half of it. */
export const BACKOFF_BASE_MS = 1_000
/** Number of retries without doubling, for peers that are only restarting. */
export const QUICK_RETRIES = 4
/** Maximum delay between two dials of a peer, in ms (G5). */
export const BACKOFF_MAX_MS = 60_000
/** Maximum delay while few peers are unreachable, in ms. The end of a partition is noticed within this time. */
export const BACKOFF_FEW_MS = 5_000
/** Additional maximum delay per unreachable peer, in ms. Limits the total to about three dials per second. */
export const BACKOFF_SHARE_MS = 500
/** A connection that ends sooner delays the next dial, in ms. Longer than that delay can become. */
export const STABLE_MS = 10_000
/** Time that the greater id of a pair leaves for the lesser one to dial, in ms. */
export const YIELD_MS = 1_000
/** Timeout of a dial attempt including all addresses of the peer, in ms. */
export const DIAL_TIMEOUT_MS = 8_000
/** Timeout per address, in ms, so that a dead first address leaves time for the second. */
export const DIAL_ADDRESS_TIMEOUT_MS = 4_000
/** Maximum concurrent dials. Each costs about 45 ms of CPU time. */
export const DIALS_MAX = 16
/** Failed dials in a row after which a learned peer may be replaced: one minute if few peers fail, ten if many do. */
export const FORGET_AFTER_FAILURES = 20

/** Two connections of a pair that open within this time are treated as simultaneous dials, in ms. */
export const SIMULTANEOUS_MS = 3_000
/**
 * Time after which a connection without working gossip is closed, in ms. Identify and subscriptions take less than 1 s.
 */
export const BROADCAST_GRACE_MS = 5_000

/** Maximum new connections per second and address. Nodes behind a NAT or Docker bridge share one address (G5). */
export const INBOUND_CONNECTIONS_PER_SECOND = 256
/** Maximum inbound connections in the handshake. */
export const INBOUND_HANDSHAKES_MAX = 256
/** Ping interval per peer, in ms. */
export const PING_INTERVAL_MS = 5_000
/** Ping timeout before a connection is aborted, in ms. A busy event loop may stall for 5 s. */
export const PING_TIMEOUT_MS = 10_000

/** Time for a peer to send a valid certificate, in ms (C2). */
export const ADMISSION_TIMEOUT_MS = 5_000
/** Minimum interval between log lines about rejected peers, in ms. */
export const REJECTION_LOG_INTERVAL_MS = 10_000

/** Deadline of an inbound request from its first byte to the end of the answer, in ms. */
export const SERVE_TIMEOUT_MS = 60_000
/** Idle streams kept per peer and protocol. A sync has four requests in flight. */
export const IDLE_STREAMS_MAX = 4
/** Time to keep an idle stream, in ms: longer than the interval between syncs. */
export const REUSE_MS = 75_000
/**
 * Idle timeout of inbound streams, in ms. Longer than `REUSE_MS`, so that no request is sent on a stream that just
 * ended.
 */
export const IDLE_TIMEOUT_MS = 90_000
/** Time for a peer to close a stream whose request was rejected, in ms. */
export const LINGER_MS = 5_000
/**
 * Maximum open streams per peer and protocol. High enough that requests wait in the client's queue instead of being
 * reset.
 */
export const STREAMS_PER_PROTOCOL_MAX = 256
