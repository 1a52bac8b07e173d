/**
 * Fetches entries that this node lacks, before it tells a client that an entity is unknown (G3b). Thousands of agents can
 * connect at once after a failure, and strangers can ask for any id, so ids that arrive during a request share the next one.
 */
import type { Clock, Mesh, RegistryState } from '@rollcall/core'
import { type EntityId, type NodeId, tombstoneIn } from '@rollcall/protocol'
import { inTime } from '../engine/in-time.ts'
import { connectedFullNodes } from './full-nodes.ts'
import type { SyncClient } from './sync/client.ts'

export interface EntryBatchesInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
  readonly sync: Pick<SyncClient, 'fetch'>
  /** Resolves when this node is connected to a peer and ready for the first time after its start. */
  readonly firstConnection: Promise<void>
  /** Maximum time for a batch. A failing store would otherwise block all clients that wait. */
  readonly answerTimeoutMs: number
  /** Resolves with undefined as soon as the store fails, for which a fetched entry would wait. */
  readonly unlessFailing: <T>(work: Promise<T>) => Promise<T | undefined>
}

const BATCH_MAX = 256
const WAITING_MAX = 10_000
/** A node that needs longer to answer that it lacks all entries is overloaded, suspended or malicious. */
const SLOW_MS = 1_000
const AVOIDED_MS = 10_000
/** Time after a start in which look-ups wait for the first peer. Clients give up after five seconds. */
const CONNECTING_MS = 4_000

type Resolve = (isCertain: boolean) => void

export class EntryBatches {
  readonly #init: EntryBatchesInit
  readonly #waiting = new Map<EntityId, Resolve[]>()
  #isRunning = false
  /** True while a batch takes too long. Further ones would wait for the same store, and block all clients in turn. */
  #isBlocked = false
  /** Distributes the requests over the full nodes. */
  #turn = 0
  /** Slow nodes, and the time until which only others are asked. */
  readonly #avoidedUntilMs = new Map<NodeId, number>()
  readonly #connectingUntilMs: number

  constructor(init: EntryBatchesInit) {
    this.#init = init
    this.#connectingUntilMs = init.clock.monotonicMs() + CONNECTING_MS
  }

  /**
   * Fetches an entry if it is unknown or deregistered here. Its owner may just have registered it at another node. Resolves
   * with true if it is stored now or no full node has it, and with false if it may exist all the same.
   */
  fetch(id: EntityId): Promise<boolean> {
    if (this.#isLive(id)) return Promise.resolve(true)
    if (this.#isBlocked || this.#waiting.size >= WAITING_MAX) return Promise.resolve(false)
    return new Promise((resolve) => {
      const resolves = this.#waiting.get(id)
      if (resolves === undefined) this.#waiting.set(id, [resolve])
      else resolves.push(resolve)
      if (!this.#isRunning) void this.#run()
    })
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    if (this.#isAlone || !this.#init.state.ready) await this.#awaitFirstPeer()
    while (this.#waiting.size > 0) {
      const batch = new Map<EntityId, readonly Resolve[]>()
      for (const [id, resolves] of this.#waiting) {
        if (batch.size === BATCH_MAX) break
        batch.set(id, resolves)
        this.#waiting.delete(id)
      }
      const work = this.#fetchAll([...batch.keys()])
      const certain = await inTime(this.#init.clock, this.#init.answerTimeoutMs, this.#init.unlessFailing(work))
      for (const [id, resolves] of batch) for (const resolve of resolves) resolve(certain?.has(id) === true)
      if (certain === undefined) await this.#blockUntil(work)
    }
    this.#isRunning = false
  }

  /** A restarted node needs a moment to catch up. Without this wait, new agents would fail during that time (G3c). */
  async #awaitFirstPeer(): Promise<void> {
    const { clock, firstConnection } = this.#init
    const leftMs = this.#connectingUntilMs - clock.monotonicMs()
    if (leftMs > 0) await inTime(clock, leftMs, firstConnection)
  }

  /** Answers all look-ups without a request until `work` ends. */
  async #blockUntil(work: Promise<unknown>): Promise<void> {
    this.#isBlocked = true
    for (const resolve of [...this.#waiting.values()].flat()) resolve(false)
    this.#waiting.clear()
    await work
    this.#isBlocked = false
  }

  /** Asks one full node, and the others only for what it lacks. Returns the ids that are stored now or that no node has. */
  async #fetchAll(ids: readonly EntityId[]): Promise<ReadonlySet<EntityId>> {
    const { state, sync, clock } = this.#init
    const peers = this.#promptNodes()
    const first = this.#turn++ % Math.max(1, peers.length)
    const existing = new Set<EntityId>()
    let isAnswered = peers.length === 0 && !this.#isAlone
    for (const peer of [...peers.slice(first), ...peers.slice(0, first)]) {
      const wanted = ids.filter((id) => !this.#isLive(id))
      if (wanted.length === 0) break
      const askedMs = clock.monotonicMs()
      const found = await sync.fetch(peer, wanted)
      isAnswered ||= found !== undefined
      for (const id of found ?? []) existing.add(id)
      const nowMs = clock.monotonicMs()
      if ((found ?? []).length === 0 && nowMs - askedMs > SLOW_MS) this.#avoidedUntilMs.set(peer, nowMs + AVOIDED_MS)
    }
    const isCertain = (id: EntityId): boolean =>
      isAnswered ? !existing.has(id) || state.entities.has(id) : this.#isLive(id)
    return new Set(ids.filter(isCertain))
  }

  /** Returns the connected full nodes without slow ones, each of which would delay all look-ups, unless all are slow. */
  #promptNodes(): readonly NodeId[] {
    const nowMs = this.#init.clock.monotonicMs()
    const peers = connectedFullNodes(this.#init)
    const prompt = peers.filter((peer) => (this.#avoidedUntilMs.get(peer) ?? 0) <= nowMs)
    return prompt.length === 0 ? peers : prompt
  }

  /** True if other full nodes may exist, although none is connected: on an edge node, or just after a start. */
  get #isAlone(): boolean {
    const { state, clock } = this.#init
    if (state.isEdge()) return true
    // Not for longer than leases are held: all others may be gone.
    if (connectedFullNodes(this.#init).length > 0 || clock.monotonicMs() >= state.leasesHeldUntilMs) return false
    return [...state.members.all()].some(({ id }) => id !== state.self && !state.isEdge(id))
  }

  /** Returns true if this node has a record with the id. */
  #isLive(id: EntityId): boolean {
    const entry = this.#init.state.entities.get(id)?.entry
    return entry !== undefined && tombstoneIn(entry) === undefined
  }
}
