import type { Clock } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { BROADCAST_GRACE_MS } from './settings.ts'

export interface BroadcastMonitorInit {
  readonly clock: Clock
  /** Closes every connection to a peer, so that it is dialed again. */
  abandon(peer: NodeId): void
  onReached(peer: NodeId): void
  onLost(peer: NodeId): void
}

interface PeerState {
  /** `onReached` was called for this peer. */
  isReported: boolean
  /** Time since which the peer is connected without working gossip; undefined while gossip works. */
  unreachableSinceMs: number | undefined
}

/**
 * Reports when gossip starts to reach a peer and when its last connection is gone. Closes connections over which gossip
 * does not work for `BROADCAST_GRACE_MS`.
 *
 * gossipsub can keep a dead stream on a live connection: after a peer restarts while its old connection still looks
 * alive, or after a stream is reset because its buffer is full. Only a new connection fixes this.
 */
export class BroadcastMonitor {
  readonly #init: BroadcastMonitorInit
  readonly #peers = new Map<NodeId, PeerState>()

  constructor(init: BroadcastMonitorInit) {
    this.#init = init
  }

  /**
   * Compares the current connections with those reported. Call it on every change and every tick.
   *
   * @param connected peers with an open connection.
   * @param reachable peers that receive broadcasts.
   */
  check(connected: ReadonlySet<NodeId>, reachable: ReadonlySet<NodeId>): void {
    for (const [peer, state] of this.#peers) {
      if (connected.has(peer)) continue
      this.#peers.delete(peer)
      if (state.isReported) this.#init.onLost(peer)
    }
    for (const peer of connected) this.#checkPeer(peer, reachable.has(peer))
  }

  #checkPeer(peer: NodeId, isReachable: boolean): void {
    const nowMs = this.#init.clock.monotonicMs()
    const state = this.#peers.get(peer) ?? { isReported: false, unreachableSinceMs: nowMs }
    this.#peers.set(peer, state)
    if (isReachable) {
      state.unreachableSinceMs = undefined
      if (state.isReported) return
      state.isReported = true
      this.#init.onReached(peer)
      return
    }
    state.unreachableSinceMs ??= nowMs
    if (nowMs - state.unreachableSinceMs < BROADCAST_GRACE_MS) return
    state.unreachableSinceMs = nowMs
    this.#init.abandon(peer)
  }
}
