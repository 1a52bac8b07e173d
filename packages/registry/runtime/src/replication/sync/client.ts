/**
 * Anti-entropy with one peer (S1): reconciles the ordered sets, transfers the differences in both directions, then asks for
 * beats that gossip may have lost (L7). Equal sets cost one round trip.
 *
 * `SyncLock` allows one repair at a time. If many nodes lack the same entries, as after a split, each would otherwise receive
 * them from all of its peers at once.
 */
import {
  type Clock,
  deltaOf,
  differencesIn,
  HASH_PREFIX_BYTES,
  isRefused,
  isSameItem,
  type ListedItem,
  type Log,
  listed,
  type Mesh,
  type Metrics,
  nextMessage,
  openingMessage,
  type Range,
  type RegistryInput,
  type RegistryState,
  renewed,
} from '@rollcall/core'
import { type Delta, type EntityId, LIMITS, type NodeId } from '@rollcall/protocol'
import type { FairQueue } from '../../engine/fair-queue.ts'
import type { QueueSelection } from '../../engine/inbox.ts'
import type { Agreement } from '../agreement.ts'
import { batches, slices } from './batches.ts'
import type { BeatCatchUp } from './beat-catch-up.ts'
import type { Intake } from './intake.ts'
import { decodeSync, encodeSync, type SyncMessage } from './messages.ts'
import { allDone, pipeline } from './pipeline.ts'
import { StuckEntries } from './stuck-entries.ts'
import { Busy, type SyncLock } from './sync-lock.ts'

export interface SyncClientInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly fairQueue: FairQueue
  readonly lock: SyncLock
  readonly intake: Intake
  readonly beats: BeatCatchUp
  readonly agreement: Pick<Agreement, 'noteSync'>
  readonly submit: (event: RegistryInput) => boolean
  /** Resolves when everything submitted to these queues has been carried out. */
  readonly settled: (queues: QueueSelection) => Promise<void>
  readonly onRoundTrip: (peer: NodeId, milliseconds: number) => void
  /** A repair ended: the state of this node may have changed. */
  readonly onRepaired: () => void
  /** The peer differs, but it or this node is in another repair. Retry soon. */
  readonly onBusy: (peer: NodeId) => void
}

const TIMEOUT_MS = 10_000
/** Agents wait for these answers. */
const REFRESH_TIMEOUT_MS = 2_000
/** Time for all answers of a peer. A malicious one could otherwise send entries one by one, each just in time. */
const FETCH_TIMEOUT_MS = 4_000
/** Stands for a missing entry, which differs from every other one. */
const NO_HASH = new Uint8Array(HASH_PREFIX_BYTES)
/** Far more than any reconciliation needs: a message settles or divides hundreds of ranges. */
const ROUNDS_MAX = 100_000
/** Requests that are part of a repair. A peer that answers them slowly must not keep the lock. */
const REPAIR_TYPES: ReadonlySet<SyncMessage['type']> = new Set(['ranges', 'get', 'deltas'])
/** Enough to find the first differences anywhere in the set. */
const COMPARED_ROUNDS_MAX = 32
/**
 * Differences collected before they are repaired. Each repair costs a few more comparisons, but saves those at the
 * former positions of the repaired entries.
 */
const COLLECTED_MAX = 512

/** One of the two passes of a repair. */
interface Pass {
  readonly isSecondPass: boolean
  readonly stuck: StuckEntries
}

/** `yielded`: this node interrupted the sync for another one, so it says nothing about the peer. */
export type SyncResult = 'complete' | 'yielded' | 'failed'

class Yielded extends Busy {}

export class SyncClient {
  readonly #init: SyncClientInit
  readonly #running = new Map<NodeId, Promise<SyncResult>>()

  constructor(init: SyncClientInit) {
    this.#init = init
  }

  /** Syncs with a peer, or joins the sync under way. Never rejects. */
  with(peer: NodeId): Promise<SyncResult> {
    const running = this.#running.get(peer)
    if (running !== undefined) return running
    const round = this.#round(peer).finally(() => this.#running.delete(peer))
    this.#running.set(peer, round)
    return round
  }

  /**
   * Returns up to `max` ids of entries that differ on a peer, and transfers none of them. Rejects if the peer does not
   * answer.
   */
  async differing(peer: NodeId, max: number): Promise<ReadonlySet<EntityId>> {
    // A hello ends a repair under way.
    await this.#running.get(peer)
    const { state, fairQueue } = this.#init
    const found = new Set<EntityId>()
    let next: Range[] | undefined = openingMessage(state.items)
    for (let round = 0; next !== undefined && found.size < max && round < COMPARED_ROUNDS_MAX; round++) {
      const { ranges }: { readonly ranges: readonly Range[] } = await this.#ask(
        peer,
        { type: 'hello', ranges: next },
        'hello',
      )
      const { ours, theirs } = await fairQueue.run(peer, differencesIn(state.items, ranges))
      for (const { id } of [...ours, ...theirs]) if (found.size < max) found.add(id)
      next = await fairQueue.run(peer, nextMessage(state.items, ranges))
    }
    return found
  }

  /**
   * Fetches entries that differ on the peer, for clients that wait for them. Returns the ids of valid records; undefined if the
   * peer does not answer.
   */
  async fetch(peer: NodeId, ids: readonly EntityId[]): Promise<readonly EntityId[] | undefined> {
    const { clock, state } = this.#init
    const items = ids
      .map((id) => {
        const item = state.entities.get(id)?.item
        return item === undefined ? { id, timeMs: 0, hash: NO_HASH } : listed(item)
      })
      .sort((a, b) => a.timeMs - b.timeMs)
    const endMs = clock.monotonicMs() + FETCH_TIMEOUT_MS
    const request = (left: readonly ListedItem[]): SyncMessage => {
      if (clock.monotonicMs() > endMs) throw new Error(`not all entries sent within ${FETCH_TIMEOUT_MS} ms`)
      return { type: 'refresh', items: left }
    }
    try {
      return await this.#transfer(peer, items, request, 'fetch')
    } catch (error) {
      this.#init.log.debug('fetching entries failed', { peer, entries: ids.length, error })
      return undefined
    }
  }

  /** Requests the dormant tombstones of these entities. Rejects if the peer does not answer. */
  fetchDormant(peer: NodeId, ids: readonly EntityId[]): Promise<void> {
    return pipeline(slices(ids, LIMITS.syncEntriesMax), (slice) =>
      this.#transfer(
        peer,
        slice.map((id) => ({ id })),
        (left) => ({ type: 'dormant', wanted: left.map(({ id }) => id) }),
      ),
    )
  }

  async #round(peer: NodeId): Promise<SyncResult> {
    const { log, metrics, state } = this.#init
    // Two edge nodes have nothing for each other: their entities come from full nodes (F3b).
    if (state.isEdge() && state.isEdge(peer)) return 'complete'
    if (isRefused(state, peer)) return 'failed'
    try {
      if (state.isEdge()) await this.#refresh(peer)
      else if (state.isEdge(peer)) await this.#catchUp(peer)
      else metrics.count('sync_rounds_total', { outcome: await this.#sync(peer) })
      return 'complete'
    } catch (error) {
      if (error instanceof Busy) {
        metrics.count('sync_rounds_total', { outcome: 'busy' })
        this.#init.onBusy(peer)
        return error instanceof Yielded ? 'yielded' : 'failed'
      }
      metrics.count('sync_rounds_total', { outcome: 'failed' })
      log.debug('sync failed', { peer, error })
      return 'failed'
    }
  }

  async #sync(peer: NodeId): Promise<'equal' | 'repaired'> {
    const outcome = await this.#exchange(peer)
    // A beat counts only if its entry is known.
    await this.#catchUp(peer)
    this.#init.submit({ type: 'synced', peer })
    await this.#init.settled('both')
    return outcome
  }

  /** Requests the heartbeats that gossip may have lost. */
  #catchUp(peer: NodeId): Promise<void> {
    return this.#init.beats.run(peer, {
      ask: async (cursor) => (await this.#ask(peer, { type: 'beats', ...cursor }, 'page')).deltas,
      apply: (beats) => this.#init.intake.accept(beats, peer),
      doubts: {
        ask: (cursor) => this.#ask(peer, { type: 'doubts', ...cursor }, 'doubted'),
        apply: (doubts) => this.#init.intake.accept(doubts, peer, 'doubts'),
      },
    })
  }

  /** Updates the entries of this edge node from a full node (F3). */
  async #refresh(peer: NodeId): Promise<void> {
    const { entities } = this.#init.state
    const items = [...entities.values()].map(({ item }) => listed(item)).sort((a, b) => a.timeMs - b.timeMs)
    for (const slice of slices(items, LIMITS.syncItemsMax)) {
      await this.#transfer(peer, slice, (left) => ({ type: 'refresh', items: left }))
    }
  }

  async #exchange(peer: NodeId): Promise<'equal' | 'repaired'> {
    const { state, clock, lock, agreement, onRepaired } = this.#init
    const startedMs = clock.monotonicMs()
    if (await this.#isEqual(peer)) {
      agreement.noteSync(peer, { startedMs, isStuck: false })
      return 'equal'
    }
    const stuck = new StuckEntries(state, peer)
    const isEqual = await lock.acquire(peer, async () => {
      await this.#reconcile(peer, { isSecondPass: false, stuck })
      // Also releases the lock of the peer.
      if (await this.#isEqual(peer)) return true
      // Entries that changed meanwhile moved to the newest end, where this repair began.
      await this.#reconcile(peer, { isSecondPass: true, stuck })
      return this.#isEqual(peer)
    })
    agreement.noteSync(peer, { startedMs, isStuck: stuck.isAnyStuck && !isEqual })
    onRepaired()
    return 'repaired'
  }

  /** Compares digests. */
  async #isEqual(peer: NodeId): Promise<boolean> {
    const hello = await this.#ask(peer, { type: 'hello', ranges: openingMessage(this.#init.state.items) }, 'hello')
    const [first] = hello.ranges
    return hello.ranges.length === 1 && first?.claim.kind === 'skip'
  }

  /**
   * Finds and repairs the differences. Of two versions only the one that changed later is transferred in the first
   * pass. The other may hold an update of its own, which the second pass transfers (M2).
   */
  async #reconcile(peer: NodeId, pass: Pass): Promise<void> {
    const { state, fairQueue } = this.#init
    let next: Range[] | undefined = openingMessage(state.items)
    let found = new Map<EntityId, ListedItem | undefined>()
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const answer: readonly Range[] = (await this.#ask(peer, { type: 'ranges', ranges: next }, 'ranges')).ranges
      await fairQueue.next(peer)
      const { ours, theirs } = await fairQueue.run(peer, differencesIn(state.items, answer))
      for (const { id } of ours) if (!found.has(id)) found.set(id, undefined)
      for (const item of theirs) found.set(item.id, item)
      await fairQueue.next(peer)
      next = await fairQueue.run(peer, nextMessage(state.items, answer))
      if (found.size >= COLLECTED_MAX || next === undefined) {
        for (const part of slices([...found], COLLECTED_MAX)) await this.#repair(peer, new Map(part), pass)
        if (next === undefined) return
        found = new Map()
        await fairQueue.next(peer)
        // Repaired entries no longer differ at their former positions (S1).
        next = await fairQueue.run(peer, renewed(state.items, next))
      }
    }
    throw new Error(`not settled after ${ROUNDS_MAX} rounds`)
  }

  /**
   * Pulls entries that this node lacks and pushes those that the peer lacks. `found` maps each entity to the item that the
   * peer listed, if any. Entries that both hold are pulled first, so that no outranked version is pushed. A node that is not
   * ready only pulls.
   */
  async #repair(peer: NodeId, found: ReadonlyMap<EntityId, ListedItem | undefined>, pass: Pass): Promise<void> {
    await this.#askForEnds(peer, found)
    const { entities, ready, isFull, members } = this.#init.state
    const isPeerFull = members.get(peer)?.status?.full === true
    const wanted: ListedItem[] = []
    const lacking: EntityId[] = []
    const contested: EntityId[] = []
    for (const [id, theirs] of found) {
      const mine = entities.get(id)?.item
      if (theirs !== undefined && mine !== undefined && isSameItem(theirs, mine)) continue
      pass.stuck.note(id, theirs, pass)
      // A node that is full accepts only changes of entries that it holds (B3).
      if ((isFull && mine === undefined) || (isPeerFull && theirs === undefined)) continue
      const isOutranked = !pass.isSecondPass && mine !== undefined && (theirs?.timeMs ?? mine.timeMs) < mine.timeMs
      const isWanted = theirs !== undefined && !isOutranked
      if (isWanted) wanted.push(theirs)
      if (mine !== undefined) (isWanted ? contested : lacking).push(id)
    }
    const pull = pipeline(slices(wanted, LIMITS.syncEntriesMax), (slice) =>
      this.#transfer(peer, slice, (left) => ({ type: 'get', wanted: left.map(({ id }) => id) })),
    )
    if (!ready) return pull
    const push = (ids: readonly EntityId[]): Promise<void> =>
      pipeline(this.#beyond(ids, found), (deltas) => this.#ask(peer, { type: 'deltas', deltas }, 'deltas'))
    await allDone([pull, push(lacking)])
    await push(contested)
  }

  /** The peer may lack an entry because it has purged the tombstone that ends it (T5). */
  async #askForEnds(peer: NodeId, found: ReadonlyMap<EntityId, ListedItem | undefined>): Promise<void> {
    if ((this.#init.state.members.get(peer)?.report?.dormant ?? 0) === 0) return
    const unlisted = [...found].flatMap(([id, theirs]) => (theirs === undefined ? [id] : []))
    await this.fetchDormant(peer, unlisted)
  }

  /** Yields messages with the entries that differ from what the peer listed. */
  *#beyond(
    ids: readonly EntityId[],
    theirs: ReadonlyMap<EntityId, ListedItem | undefined>,
  ): Generator<readonly Delta[]> {
    for (const slice of slices(ids, LIMITS.syncEntriesMax)) {
      const deltas = slice.flatMap((id) => {
        const entity = this.#init.state.shared(id)
        const other = theirs.get(id)
        return entity === undefined || (other !== undefined && isSameItem(entity.item, other)) ? [] : [deltaOf(entity)]
      })
      yield* batches(deltas)
    }
  }

  /** Requests entries until the peer has answered for each item. Returns the ids of the records that it sent. */
  async #transfer<T extends { readonly id: EntityId }>(
    peer: NodeId,
    items: readonly T[],
    request: (left: readonly T[]) => SyncMessage,
    source: 'sync' | 'fetch' = 'sync',
  ): Promise<readonly EntityId[]> {
    const left = [...items]
    const sent: EntityId[] = []
    while (left.length > 0) {
      const { deltas } = await this.#ask(peer, request(left), 'deltas')
      // The answer holds as many entries as fit, in order, and omits those that the peer no longer has.
      const last = deltas.at(-1)
      const answered = left.splice(0, last === undefined ? left.length : left.findIndex(({ id }) => id === last.id) + 1)
      const requested = new Set(answered.map(({ id }) => id))
      // An edge node has no room for others (F3).
      if (deltas.some(({ id }) => !requested.has(id))) throw new Error('the peer sent entries that were not requested')
      const valid = await this.#init.intake.accept(deltas, peer, source)
      // A heartbeat, a silence or a forged entry does not show that the peer has the entry.
      for (const delta of valid) if (delta.kind === 'entry' && delta.entry.kind !== 'tombstone') sent.push(delta.id)
    }
    return sent
  }

  async #ask<T extends SyncMessage['type']>(
    peer: NodeId,
    message: SyncMessage,
    expected: T,
  ): Promise<Extract<SyncMessage, { type: T }>> {
    const { mesh, metrics, clock, lock } = this.#init
    if (REPAIR_TYPES.has(message.type) && lock.isExpired()) throw new Yielded()
    const body = encodeSync(message)
    const askedMs = clock.monotonicMs()
    metrics.count('sync_bytes_total', { direction: 'out' }, body.length)
    const answer = await mesh.request(peer, '/rollcall/sync/1', body, {
      timeoutMs: message.type === 'refresh' ? REFRESH_TIMEOUT_MS : TIMEOUT_MS,
      maxResponseBytes: LIMITS.requestBytesMax,
    })
    // Only a hello is answered without delay by work.
    if (message.type === 'hello') this.#init.onRoundTrip(peer, clock.monotonicMs() - askedMs)
    metrics.count('sync_bytes_total', { direction: 'in' }, answer.length)
    await this.#init.fairQueue.next(peer)
    const decoded = decodeSync(answer)
    if (!decoded.ok) throw new Error(decoded.message)
    if (decoded.value.type === 'busy') throw new Busy()
    if (!isType(decoded.value, expected)) throw new Error(`the peer answered ${decoded.value.type} for ${expected}`)
    return decoded.value
  }
}

const isType = <T extends SyncMessage['type']>(
  message: SyncMessage,
  type: T,
): message is Extract<SyncMessage, { type: T }> => message.type === type
