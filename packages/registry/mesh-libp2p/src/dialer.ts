import type { AddressProblem, Clock, Log, Metrics, Random } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { bareAddressesOf, type PeerAddress, parseAddress } from './addresses.ts'
import { backoffMs, maxBackoffMs } from './backoff.ts'
import { BACKOFF_FEW_MS, DIALS_MAX, FORGET_AFTER_FAILURES, type MeshLimits, STABLE_MS, YIELD_MS } from './settings.ts'
import { addressesOf, type KnownPeer, newTarget, ownerOf, type Target } from './targets.ts'

export type DialOutcome =
  | { readonly kind: 'connected'; readonly peer: NodeId }
  /** The address leads to this node. */
  | { readonly kind: 'self' }
  /** The address leads to a node that is already connected. */
  | { readonly kind: 'duplicate' }
  | { readonly kind: 'failed'; readonly reason: string }

export interface DialerInit {
  readonly self: NodeId
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  readonly limits: MeshLimits
  /** Dials one peer at its addresses in order. Without `peer`, accepts any node that answers. Never rejects. */
  dial(addresses: readonly string[], peer: NodeId | undefined): Promise<DialOutcome>
}

/**
 * Keeps dialing all configured, remembered and learned peers without giving up (G5).
 *
 * A periodic sweep covers first connections, restarts, partitions and peers that start late. Rejected alternative:
 * libp2p's bootstrap and keep-alive tags, which give up after half a minute.
 *
 * If two nodes know each other's id, the lesser id dials and the greater one waits `YIELD_MS`. Then it dials as well,
 * because it cannot know whether the other node knows it. Addresses without an id are always dialed.
 */
export class Dialer {
  readonly #init: DialerInit
  readonly #targets = new Map<string, Target>()
  /** Configured addresses with the id of this node. Each is dialed once, because another process may be there. */
  readonly #namesakes = new Set<string>()
  #learnedCount = 0
  #dialsUnderWay = 0
  #stopped = false

  constructor(init: DialerInit, join: readonly PeerAddress[], remembered: readonly KnownPeer[] = []) {
    this.#init = init
    for (const { bare, peer, byName } of join) {
      if (peer === init.self) {
        this.#namesakes.add(bare)
        continue
      }
      const known = this.#targets.get(peer ?? bare)
      if (known !== undefined) known.configuredAddresses = [...new Set([...known.configuredAddresses, bare])]
      else
        this.#targets.set(
          peer ?? bare,
          newTarget({ configured: true, pinned: peer, byName, configuredAddresses: [bare] }),
        )
    }
    for (const { id, addresses } of remembered) {
      this.learn(id, addresses)
      const target = this.#targets.get(id)
      if (target !== undefined) target.remembered = true
    }
  }

  /** Adds a peer announced by others. Ignores addresses that cannot be dialed. Counts a drop if the list is full. */
  learn(peer: NodeId, addresses: readonly string[]): void {
    const bare = bareAddressesOf(peer, addresses)
    if (peer === this.#init.self || bare.length === 0 || this.#stopped) return
    for (const address of bare) {
      const configured = this.#targets.get(address)
      if (configured !== undefined) configured.claimedBy = peer
    }
    const known = this.#targets.get(peer)
    if (known === undefined && !this.#makeRoom()) {
      this.#init.metrics.count('dropped_total', { queue: 'mesh_peers', reason: 'full' })
      return
    }
    const target = known ?? newTarget({ configured: false, pinned: peer, byName: false, configuredAddresses: [] })
    const kept = [...new Set([...bare, ...target.learnedAddresses])]
    target.learnedAddresses = kept.slice(0, this.#init.limits.peerAddressesMax)
    if (known !== undefined) return
    this.#targets.set(peer, target)
    this.#learnedCount++
  }

  /** Removes addresses that lead to this node. */
  dropOwn(addresses: readonly string[]): void {
    for (const address of addresses) {
      this.#targets.delete(address)
      this.#namesakes.delete(address)
    }
  }

  /** Records the peer that answered at an address configured without an id. */
  answered(address: string, peer: NodeId): void {
    const target = this.#targets.get(address)
    if (target !== undefined && target.pinned === undefined) target.peer = peer
  }

  /** Resets the backoff of a peer, because gossip works with it. */
  reached(peer: NodeId): void {
    for (const target of this.#targets.values()) {
      if (target.peer !== peer) continue
      target.attempts = 0
      target.reachedAtMs = this.#init.clock.monotonicMs()
      target.problem = undefined
    }
  }

  /**
   * Names each configured or remembered address without a connection, also before its first dial. Leaves out those of
   * this node, and those of a node that is connected otherwise.
   */
  problems(connected: ReadonlySet<NodeId>): readonly AddressProblem[] {
    const missing = [...this.#targets.values()].filter((target) => {
      const owner = ownerOf(target)
      if (target.redundant || (owner !== undefined && connected.has(owner))) return false
      return target.configured || target.remembered
    })
    const configured = new Set(missing.flatMap(({ configuredAddresses }) => configuredAddresses))
    return missing.flatMap((target) => {
      const addresses = addressesOf(target).filter((address) => target.configured || !configured.has(address))
      const text = `cannot reach ${addresses.join(', ')}: ${target.problem ?? 'not connected yet'}`
      return addresses.length === 0 ? [] : [{ peer: ownerOf(target), text }]
    })
  }

  /** Lists the learned peers. Configured addresses that led to a peer come first: it may not know them itself. */
  known(): readonly KnownPeer[] {
    const targets = [...this.#targets.values()]
    const unpinned = targets.filter(({ pinned }) => pinned === undefined)
    return targets.flatMap(({ pinned: id, learnedAddresses }) => {
      if (id === undefined || learnedAddresses.length === 0) return []
      const found = unpinned.flatMap((target) => (ownerOf(target) === id ? target.configuredAddresses : []))
      const addresses = [...new Set([...found, ...learnedAddresses])]
      return [{ id, addresses: addresses.slice(0, this.#init.limits.peerAddressesMax) }]
    })
  }

  /**
   * Stops dialing the learned addresses of a peer, and those of the configured addresses in `dispensable` that are its
   * own. Returns the latter.
   */
  forget(peer: NodeId, dispensable: readonly string[]): readonly string[] {
    const dropped = dispensable.filter((text) => {
      const address = parseAddress(text)
      if ('problem' in address) return false
      const target = this.#targets.get(address.peer ?? address.bare)
      if (target === undefined || ownerOf(target) !== peer) return false
      target.configuredAddresses = target.configuredAddresses.filter((bare) => bare !== address.bare)
      if (target.pinned === undefined) this.#targets.delete(address.bare)
      return true
    })
    const target = this.#targets.get(peer)
    if (target === undefined) return dropped
    target.learnedAddresses = []
    if (target.configuredAddresses.length === 0) this.#targets.delete(peer)
    if (!target.configured) this.#learnedCount--
    return dropped
  }

  /** Dials all due peers that are neither connected nor being dialed. */
  tick(connected: ReadonlySet<NodeId>): void {
    const nowMs = this.#init.clock.monotonicMs()
    for (const address of this.#namesakes) void this.#init.dial([address], undefined)
    this.#namesakes.clear()
    const busy = new Set([...this.#targets.values()].flatMap(({ dialing, peer }) => (dialing && peer ? [peer] : [])))
    for (const target of this.#targets.values()) {
      if (target.dialing || this.#stopped) continue
      if (target.peer !== undefined && connected.has(target.peer)) {
        target.dueAtMs = undefined
        target.fresh = false
        target.problem = undefined
        continue
      }
      if (target.reachedAtMs !== undefined) target.flaps = nowMs - target.reachedAtMs < STABLE_MS ? target.flaps + 1 : 0
      target.reachedAtMs = undefined
      target.dueAtMs ??= nowMs + this.#delayMs(target)
      if (nowMs < target.dueAtMs || this.#dialsUnderWay >= DIALS_MAX) continue
      if (target.peer !== undefined && busy.has(target.peer)) continue
      if (target.peer !== undefined) busy.add(target.peer)
      void this.#attempt(target)
    }
  }

  stop(): void {
    this.#stopped = true
    this.#targets.clear()
    this.#namesakes.clear()
  }

  async #attempt(target: Target): Promise<void> {
    target.dialing = true
    target.fresh = false
    target.attempts++
    this.#dialsUnderWay++
    const addresses = rotated(addressesOf(target), target.attempts - 1)
    const outcome = await this.#init.dial(addresses, target.pinned)
    this.#dialsUnderWay--
    target.dialing = false
    target.dueAtMs = undefined
    target.problem = outcome.kind === 'failed' ? outcome.reason : undefined
    target.redundant = outcome.kind === 'self' || (outcome.kind === 'duplicate' && target.peer === undefined)
    if (outcome.kind === 'connected') target.peer = outcome.peer
    else this.#onFailure(target, addresses, outcome)
  }

  #onFailure(target: Target, addresses: readonly string[], outcome: Exclude<DialOutcome, { kind: 'connected' }>): void {
    const nowMs = this.#init.clock.monotonicMs()
    if (outcome.kind === 'duplicate') {
      target.dueAtMs = nowMs + backoffMs(target.attempts, this.#init.random.next())
    } else if (outcome.kind === 'failed') {
      const longestMs = maxBackoffMs(this.#unreachable())
      target.dueAtMs = nowMs + backoffMs(target.attempts, this.#init.random.next(), longestMs)
      const level = target.configured && isPowerOfTwo(target.attempts) ? 'warn' : 'debug'
      this.#init.log[level]('dial failed; retrying', { addresses, reason: outcome.reason, attempts: target.attempts })
    } else if (target.byName) {
      // A DNS name with several hosts may lead to another node next time.
      target.dueAtMs = nowMs + backoffMs(Number.POSITIVE_INFINITY, this.#init.random.next())
    } else {
      for (const address of addresses) this.#targets.delete(address)
    }
  }

  #unreachable(): number {
    let count = 0
    for (const { attempts } of this.#targets.values()) if (attempts > 0) count++
    return count
  }

  /**
   * Returns the delay before the first dial, or after a connection was lost or never carried gossip. It grows while
   * connections are short: two processes with one key displace each other at every peer.
   */
  #delayMs(target: Target): number {
    const yieldMs = target.pinned !== undefined && this.#init.self > target.pinned ? YIELD_MS : 0
    if (target.fresh) return yieldMs
    const random = this.#init.random.next()
    return yieldMs + Math.max(backoffMs(target.attempts, random), backoffMs(target.flaps, random, BACKOFF_FEW_MS))
  }

  /** Returns true if another learned peer fits. If necessary, removes the one with the most failed dials. */
  #makeRoom(): boolean {
    if (this.#learnedCount < this.#init.limits.learnedPeersMax) return true
    let evicted: [string, Target] | undefined
    for (const [key, target] of this.#targets) {
      if (target.configured || target.dialing || target.attempts < FORGET_AFTER_FAILURES) continue
      if (evicted === undefined || target.attempts > evicted[1].attempts) evicted = [key, target]
    }
    if (evicted === undefined) return false
    this.#targets.delete(evicted[0])
    this.#learnedCount--
    return true
  }
}

/** Warns at the first failure, and then at growing intervals. */
const isPowerOfTwo = (count: number): boolean => (count & (count - 1)) === 0

/** Rotates the addresses with each attempt, because an attempt may time out before it reaches the last one. */
const rotated = (addresses: readonly string[], by: number): readonly string[] => {
  const start = by % Math.max(1, addresses.length)
  return [...addresses.slice(start), ...addresses.slice(0, start)]
}
