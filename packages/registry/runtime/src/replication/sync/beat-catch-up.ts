/**
 * Requests heartbeats that gossip may have lost (L7). After a start, a stall or a new connection, this node asks each
 * member for the heartbeats of unexpired leases, and then for the goodbyes and suspicions since (U6). Answers are paged, which bounds the cost of a request.
 */
import { doubtAbout, type RegistryState } from '@rollcall/core'
import { type BeatDelta, type Delta, type EntityId, LIMITS, type NodeId } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

/** Position in the heartbeats of a member, which are ordered by second and entity id. */
export interface BeatCursor {
  readonly sinceMs: number
  /** Skips entities up to and including this one in the second of `sinceMs`. */
  readonly after: EntityId | undefined
}

export interface DoubtPage {
  readonly deltas: readonly Delta[]
  /** Undefined on the last page. */
  readonly next: BeatCursor | undefined
}

export interface DoubtExchange {
  readonly ask: (cursor: BeatCursor) => Promise<DoubtPage>
  readonly apply: (doubts: readonly Delta[]) => Promise<unknown>
}

export interface BeatExchange {
  readonly ask: (cursor: BeatCursor) => Promise<readonly Delta[]>
  /** Verifies and applies heartbeats. */
  readonly apply: (beats: readonly BeatDelta[]) => Promise<unknown>
  readonly doubts?: DoubtExchange
}

/** Enough for more than a million entities. */
const PAGES_MAX = 4_096
const PEERS_MAX = 1_024

export class BeatCatchUp {
  readonly #state: RegistryState
  /** Peers to ask, with the time since which heartbeats may be missing. */
  readonly #due = new LruMap<NodeId, number>(PEERS_MAX)
  readonly #disconnectedMs = new LruMap<NodeId, number>(PEERS_MAX)

  constructor(state: RegistryState) {
    this.#state = state
  }

  connected(peer: NodeId): void {
    this.missed(peer, this.#disconnectedMs.get(peer) ?? 0)
  }

  disconnected(peer: NodeId, nodeMs: number): void {
    this.#disconnectedMs.set(peer, nodeMs)
  }

  /** Records that heartbeats known to `peer` may be missing here since `nodeMs`. */
  missed(peer: NodeId, nodeMs: number): void {
    // The clocks of the peer and of the owner may each be behind by one skew.
    this.#require(peer, Math.max(0, Math.floor(nodeMs - 2 * this.#state.settings.skewMs)))
  }

  #require(peer: NodeId, sinceMs: number): void {
    this.#due.set(peer, Math.min(sinceMs, this.#due.get(peer) ?? sinceMs))
  }

  /** Requests missing heartbeats from `peer`. Rejects if an answer is invalid; the next call starts over. */
  async run(peer: NodeId, exchange: BeatExchange): Promise<void> {
    const sinceMs = this.#due.get(peer)
    if (sinceMs === undefined) return
    // Heartbeats that are missed meanwhile may lie before the cursor.
    this.#due.delete(peer)
    try {
      await this.#request(sinceMs, exchange)
      if (exchange.doubts !== undefined) await this.#requestDoubts(sinceMs, exchange.doubts)
    } catch (error) {
      this.#require(peer, sinceMs)
      throw error
    }
  }

  async #request(sinceMs: number, { ask, apply }: BeatExchange): Promise<void> {
    let cursor: BeatCursor = { sinceMs, after: undefined }
    for (let page = 0; page < PAGES_MAX; page++) {
      const beats = (await ask(cursor)).filter((delta) => delta.kind === 'beat')
      const last = beats.at(-1)
      if (last === undefined) return
      const next = { sinceMs: last.beat.timeMs, after: last.id }
      if (!isAfter(next, cursor)) throw new Error('invalid page of heartbeats: not in ascending order')
      await apply(beats.filter((delta) => this.#isNewer(delta)))
      cursor = next
    }
  }

  async #requestDoubts(sinceMs: number, { ask, apply }: DoubtExchange): Promise<void> {
    let cursor: BeatCursor = { sinceMs, after: undefined }
    for (let page = 0; page < PAGES_MAX; page++) {
      const { deltas, next } = await ask(cursor)
      await apply(deltas.filter((delta) => this.#isNewDoubt(delta)))
      if (next === undefined) return
      if (!isAfter(next, cursor)) throw new Error('invalid page of suspicions: not in ascending order')
      cursor = next
    }
  }

  #isNewDoubt(delta: Delta): boolean {
    if (this.#state.entities.get(delta.id)?.live.active !== true) return false
    if (delta.kind === 'beat') return this.#isNewer(delta)
    return delta.kind === 'suspicion'
  }

  doubts({ sinceMs, after }: BeatCursor): DoubtPage {
    const { doubts } = this.#state
    const deltas: Delta[] = []
    for (const id of doubts.from(sinceMs, after)) {
      const doubt = doubtAbout(this.#state, id)
      if (doubt !== undefined) deltas.push(doubt)
      if (deltas.length >= LIMITS.syncBeatsMax)
        return { deltas, next: { sinceMs: doubts.timeOf(id) ?? sinceMs, after: id } }
    }
    return { deltas, next: undefined }
  }

  /** Returns the page of heartbeats at a cursor. Omits goodbyes and silent entities, which only gossip carries (L8). */
  page({ sinceMs, after }: BeatCursor): BeatDelta[] {
    const beats: BeatDelta[] = []
    for (const id of this.#state.leases.from(sinceMs, after)) {
      const beat = this.#state.entities.get(id)?.live.newest
      if (beat !== undefined) beats.push({ kind: 'beat', id, beat })
      if (beats.length >= LIMITS.syncBeatsMax) break
    }
    return beats
  }

  /** Most heartbeats are already known from gossip or another member and need no verification. */
  #isNewer({ id, beat }: BeatDelta): boolean {
    const entity = this.#state.entities.get(id)
    return entity !== undefined && beat.timeMs > (entity.live.newest?.timeMs ?? -1)
  }
}

const secondOf = (ms: number): number => Math.floor(ms / 1_000)

const isAfter = (next: BeatCursor, cursor: BeatCursor): boolean => {
  const seconds = secondOf(next.sinceMs) - secondOf(cursor.sinceMs)
  return seconds > 0 || (seconds === 0 && (cursor.after === undefined || (next.after ?? '') > cursor.after))
}
