/**
 * Gives every full node all dormant tombstones, slowly and in the background (T6), and keeps them within the disk limit (T7).
 *
 * Two nodes compare the sums of their hashes. If these differ, the requester reads the list of the peer from the newest
 * tombstone to the oldest, and subtracts each page from both sums. It stops when the rests are equal, so a node that was
 * away for a day reads one day.
 */
import {
  compareKeys,
  HASH_BYTES,
  hashValue,
  type ItemKey,
  type Log,
  type Mesh,
  momentKey,
  type OrderedItem,
  PURGED_PER_STEP_MAX,
  type RegistryInput,
  type RegistryState,
  sumBytes,
  wrapped,
} from '@rollcall/core'
import {
  decodeWith,
  type Encodable,
  encode,
  LIMITS,
  type NodeId,
  packEntryId,
  type Reader,
  reject,
  WALL_MS_MAX,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { DormantStore } from '../engine/dormant-store.ts'
import type { QueueSelection } from '../engine/inbox.ts'
import type { Timers } from '../engine/timers.ts'
import type { RuntimeSettings } from '../settings.ts'
import { connectedFullNodes } from './full-nodes.ts'
import type { SyncClient } from './sync/client.ts'
import { readPackedId } from './sync/messages.ts'

export interface DormantSyncInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly mesh: Mesh
  readonly log: Log
  readonly timers: Timers
  readonly dormant: DormantStore
  readonly sync: Pick<SyncClient, 'fetchDormant'>
  readonly submit: (event: RegistryInput) => boolean
  readonly settled: (queues: QueueSelection) => Promise<void>
}

const PAGE_ITEMS = 512
/** Pause after each page. Verifying a page of new tombstones takes about a third of it. */
const PAUSE_MS = 250
const TIMEOUT_MS = 10_000
const REQUEST_TYPES = ['sum', 'page'] as const

export class DormantSync {
  readonly #init: DormantSyncInit
  readonly #running = new Set<NodeId>()
  #isTrimming = false
  /** Peers with which a comparison has been completed since the start. */
  readonly #compared = new Set<NodeId>()
  /** Difference of the sums that remained after the whole list of a peer, for example tombstones that only this node has. */
  readonly #remaining = new LruMap<NodeId, bigint>(LIMITS.membersMax)

  constructor(init: DormantSyncInit) {
    this.#init = init
  }

  /** True until this node has caught up with the peers that have more tombstones. They may hold the only copies. */
  get isBehind(): boolean {
    const { state } = this.#init
    if (state.isEdge()) return false
    return state.members
      .reporting()
      .some(
        ({ id, report }) =>
          report.dormant > state.dormant.total.count && report.purgedMs > 0 && !this.#compared.has(id),
      )
  }

  /** Starts the comparisons that are not running. Call it periodically. */
  run(): void {
    const { state, log } = this.#init
    if (!state.ready || state.isEdge()) return
    if (!this.#isTrimming) void this.#trim()
    for (const peer of connectedFullNodes(this.#init)) {
      const report = state.members.get(peer)?.report
      if (this.#running.has(peer) || report === undefined || report.dormant === 0) continue
      this.#running.add(peer)
      void this.#pull(peer, Math.min(state.dormant.purgedMs, report.purgedMs))
        .then((isComplete) => isComplete && this.#compared.add(peer))
        .catch((error: unknown) => log.debug('comparing purged tombstones failed', { peer, error }))
        .finally(() => this.#running.delete(peer))
    }
  }

  /**
   * Fetches the tombstones before `beforeMs` that this node lacks. Later ones may still be in memory on one side. Resolves with
   * false if a purge interfered.
   */
  async #pull(peer: NodeId, beforeMs: number): Promise<boolean> {
    if (beforeMs === 0) return false
    const { dormant } = this.#init
    const theirs = await this.#ask(peer, ['sum', beforeMs, null], (reader) =>
      reader.optional(() => hashValue(reader.viewExactly('sum', HASH_BYTES))),
    )
    const ours = await dormant.sumBefore(beforeMs)
    if (theirs === undefined || ours === undefined) return false
    const floorMs = this.#excess() >= 0 ? ((await dormant.oldest(1))[0]?.timeMs ?? 0) : 0
    let difference = wrapped(ours - theirs)
    let upper: ItemKey = momentKey(beforeMs)
    const whole = difference
    let isUnchanged = true
    while (difference !== 0n && difference !== this.#remaining.get(peer)) {
      const page = (await this.#page(peer, upper)).filter(({ timeMs }) => timeMs >= floorMs)
      const lower = page.at(-1)
      if (lower === undefined) {
        if (isUnchanged) this.#remaining.set(peer, whole)
        break
      }
      const compared = await this.#compare(peer, page, upper)
      difference = wrapped(difference - compared.difference)
      isUnchanged &&= !compared.hasStored
      upper = lower
      await new Promise<void>((resolve) => this.#init.timers.once(`dormant ${peer}`, PAUSE_MS, resolve))
    }
    return true
  }

  /** Fetches the tombstones of a page that this node lacks. Returns the difference of both sums in its range. */
  async #compare(
    peer: NodeId,
    page: readonly OrderedItem[],
    upper: ItemKey,
  ): Promise<{ readonly difference: bigint; readonly hasStored: boolean }> {
    const { dormant, sync } = this.#init
    const lacking = new Map(page.map(({ id, hash }) => [hashValue(hash), id]))
    const sumHere = async (): Promise<bigint> => {
      let sum = 0n
      for await (const { hash } of dormant.items({ lower: page.at(-1), upper })) {
        sum += hashValue(hash)
        lacking.delete(hashValue(hash))
      }
      return sum
    }
    const sumThere = [...lacking.keys()].reduce((sum, value) => sum + value, 0n)
    const sum = await sumHere()
    if (lacking.size > 0) await sync.fetchDormant(peer, [...lacking.values()])
    return { difference: sum - sumThere, hasStored: lacking.size > 0 && (await sumHere()) !== sum }
  }

  #page(peer: NodeId, { timeMs, id }: ItemKey): Promise<readonly OrderedItem[]> {
    let upper: ItemKey = { timeMs, id }
    const readItem = (reader: Reader): OrderedItem => {
      const item = {
        timeMs: reader.uint('time', WALL_MS_MAX),
        id: readPackedId(reader),
        hash: reader.bytesExactly('hash', HASH_BYTES),
      }
      if (compareKeys(item, upper) >= 0) reject('the items are not in descending order')
      upper = item
      return item
    }
    return this.#ask(peer, ['page', timeMs, id === '' ? null : packEntryId(id)], (reader) =>
      reader.list('items', PAGE_ITEMS, (items) => items.nested('item', readItem)),
    )
  }

  async #ask<T>(peer: NodeId, request: Encodable, read: (reader: Reader) => T): Promise<T> {
    const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: LIMITS.requestBytesMax }
    const body = await this.#init.mesh.request(peer, '/rollcall/dormant/1', encode(request), options)
    const answer = decodeWith('purged tombstones', body, options.maxResponseBytes, read)
    if (!answer.ok) throw new Error(answer.message)
    return answer.value
  }

  /** Answers with the sum, or the next page, of the tombstones before a key. Throws if the request is malformed. */
  async answer(body: Uint8Array): Promise<Uint8Array> {
    const request = decodeWith('request for purged tombstones', body, 64, (reader) => ({
      type: reader.oneOf('type', REQUEST_TYPES),
      upper: {
        timeMs: reader.uint('time', WALL_MS_MAX),
        id: reader.optional(() => readPackedId(reader)) ?? ('' as const),
      },
    }))
    if (!request.ok) throw new Error(request.message)
    const { dormant } = this.#init
    const { type, upper } = request.value
    if (type === 'sum') {
      const sum = await dormant.sumBefore(upper.timeMs)
      return encode([sum === undefined ? null : sumBytes(sum)])
    }
    const page: Encodable[] = []
    for await (const { timeMs, id, hash } of dormant.items(
      { lower: undefined, upper },
      { reverse: true, limit: PAGE_ITEMS },
    ))
      page.push([timeMs, packEntryId(id), hash])
    return encode([page])
  }

  /** Deletes the oldest tombstones beyond the limit. */
  async #trim(): Promise<void> {
    const { dormant, submit, settled, log } = this.#init
    this.#isTrimming = true
    try {
      for (let excess = this.#excess(); excess > 0; excess = this.#excess() < excess ? this.#excess() : 0) {
        const oldest = await dormant.oldest(Math.min(excess, PURGED_PER_STEP_MAX))
        if (submit({ type: 'drop_dormant', ids: oldest.map(({ id }) => id) })) await settled('both')
      }
    } catch (error) {
      log.warn('cannot delete the oldest purged tombstones', { error })
    } finally {
      this.#isTrimming = false
    }
  }

  #excess(): number {
    const { state, settings } = this.#init
    return state.dormant.total.count - (settings.dormantMax ?? Number.POSITIVE_INFINITY)
  }
}
