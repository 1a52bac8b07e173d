/** Answers the sync requests of peers (S1). */
import {
  answerMessage,
  deltaOf,
  type EntityState,
  isRefused,
  isSameItem,
  type ListedItem,
  type Metrics,
  type RegistryState,
} from '@rollcall/core'
import { type Delta, entryDelta, type NodeId, type Tombstone } from '@rollcall/protocol'
import type { DormantStore } from '../../engine/dormant-store.ts'
import type { FairQueue } from '../../engine/fair-queue.ts'
import { batches } from './batches.ts'
import type { BeatCatchUp } from './beat-catch-up.ts'
import type { Intake } from './intake.ts'
import { decodeSync, encodeSync, type SyncMessage } from './messages.ts'
import type { SyncLock } from './sync-lock.ts'

export interface SyncServerInit {
  readonly state: RegistryState
  readonly metrics: Metrics
  readonly fairQueue: FairQueue
  readonly lock: SyncLock
  readonly intake: Intake
  readonly beats: BeatCatchUp
  readonly dormant: Pick<DormantStore, 'lookUp'>
  /** A repair that a peer began is over: the state of this node may have changed. */
  readonly onRepaired: () => void
}

export class SyncServer {
  readonly #init: SyncServerInit

  constructor(init: SyncServerInit) {
    this.#init = init
  }

  /** Throws if the request is malformed; the peer then receives `rejected`. */
  async answer(body: Uint8Array, from: NodeId): Promise<Uint8Array> {
    const { metrics, fairQueue } = this.#init
    metrics.count('sync_bytes_total', { direction: 'in' }, body.length)
    await fairQueue.next(from)
    const request = decodeSync(body)
    if (!request.ok) throw new Error(request.message)
    const answer = encodeSync(await this.#reply(request.value, from))
    metrics.count('sync_bytes_total', { direction: 'out' }, answer.length)
    return answer
  }

  async #reply(request: SyncMessage, from: NodeId): Promise<SyncMessage> {
    const { state, lock, fairQueue, intake, beats, dormant, onRepaired } = this.#init
    // The entries of an edge node must not pass for the whole set (S4). Only its heartbeats may be missing elsewhere.
    if (state.isEdge() && request.type !== 'beats' && request.type !== 'doubts') return { type: 'busy' }
    if (!this.#isAdmitted(from)) return { type: 'busy' }
    switch (request.type) {
      case 'hello':
        if (lock.release(from)) onRepaired()
        return { type: 'hello', ranges: await fairQueue.run(from, answerMessage(state.items, request.ranges)) }
      case 'ranges':
        // A node that is not ready only pulls, so it needs no lock.
        if (!this.#isNew(from) && !lock.admit(from)) return { type: 'busy' }
        return { type: 'ranges', ranges: await fairQueue.run(from, answerMessage(state.items, request.ranges)) }
      case 'get': {
        if (!this.#isNew(from)) lock.admit(from)
        return firstBatch(
          request.wanted.flatMap((id) => {
            const entity = state.shared(id)
            return entity === undefined ? [] : [deltaOf(entity)]
          }),
        )
      }
      case 'dormant':
        return firstBatch([...(await dormant.lookUp(request.wanted)).values()].flatMap(deltasOf))
      case 'refresh':
        return this.#refresh(request.items)
      case 'beats':
        return { type: 'page', deltas: beats.page(request) }
      case 'doubts':
        return { type: 'doubted', ...beats.doubts(request) }
      case 'deltas':
        if (!lock.admit(from)) return { type: 'busy' }
        await intake.accept(request.deltas, from)
        return { type: 'deltas', deltas: [] }
      case 'busy':
      case 'page':
      case 'doubted':
        // These are answers, not requests.
        return { type: 'busy' }
    }
  }

  /** Answers with the entries that differ from the listed ones, dormant tombstones included (T5). */
  async #refresh(items: readonly ListedItem[]): Promise<SyncMessage> {
    const { state, dormant } = this.#init
    const ends = await dormant.lookUp(items.flatMap(({ id }) => (state.entities.has(id) ? [] : [id])))
    return firstBatch(
      items.flatMap((item) => {
        const entity = state.shared(item.id)
        if (entity === undefined) return deltasOf(ends.get(item.id))
        return isSameItem(entity.item, item) ? [] : [deltaOf(entity), ...activeBeat(entity)]
      }),
    )
  }

  /** Once a feature is in use, a peer gets entries only after it has reported its own features (V6). */
  #isAdmitted(peer: NodeId): boolean {
    const { state } = this.#init
    return state.members.get(peer)?.supported === undefined ? state.usedFeatures.size === 0 : !isRefused(state, peer)
  }

  #isNew(peer: NodeId): boolean {
    const { report, status } = this.#init.state.members.get(peer) ?? {}
    return (report ?? status)?.ready === false
  }
}

const deltasOf = (tombstone: Tombstone | undefined): Delta[] => (tombstone === undefined ? [] : [entryDelta(tombstone)])

/** Returns the heartbeat that makes an entity active, if any. */
export const activeBeat = ({ entry, live }: EntityState): Delta[] =>
  live.active && live.newest !== undefined ? [{ kind: 'beat', id: entry.id, beat: live.newest }] : []

/** Answers with as many of the deltas as fit, in order. */
const firstBatch = (found: readonly Delta[]): SyncMessage => {
  const [first] = batches(found)
  return { type: 'deltas', deltas: first ?? [] }
}
