/**
 * All services by their health and name, so that a page of the list reads only its own rows. It is built at the first request, and
 * catches up with the changes at each later one. A large registry does both ahead of time, while little changes.
 */
import {
  type CatalogPage,
  type CatalogQuery,
  type Claimant,
  type Clock,
  firstOf,
  impliedKeyOf,
  type RegistryState,
  type ServiceHealth,
} from '@rollcall/core'
import { SERVICE_STATES } from '@rollcall/protocol'
import { inSlices } from '../engine/slices.ts'
import { Ordered } from '../search/ordered.ts'

const RANKS = [...SERVICE_STATES, 'idle'] as const
type Rank = (typeof RANKS)[number]
type Ranks = Readonly<Record<Rank, Ordered<Claimant>>>

/** Changes that wait for a request. Beyond them the ranking is dropped, because building it again is about as fast. */
const CHANGED_MAX = 50_000
/** A stopped service becomes idle without any event. */
const REVIEW_MS = 600_000
const FILTERED_AT_ONCE = 10_000
/** Ranking this many takes about half a second. */
const LARGE_ENTITIES = 20_000
/** Changes that a request may have to wait for. */
const FEW_CHANGES = 500
/** With more changes between two ticks, a burst is under way, and ranking would only slow it down. */
const CALM_CHANGES = 500

const keyOf = (head: Claimant): string => impliedKeyOf(head) + (head.kind === 'service' ? '' : '\n')

export class Ranking {
  readonly #state: RegistryState
  readonly #clock: Clock
  readonly #healthOf: (head: Claimant) => ServiceHealth
  readonly #changed = new Map<string, Claimant>()
  #ranks: Ranks | undefined
  #queue: Promise<unknown> = Promise.resolve()
  #reviewedMs = 0
  /** Entities and waiting changes at the last tick. Registrations raise the first number, and transitions the second. */
  #activity = 0
  #isPreparing = false

  constructor(state: RegistryState, clock: Clock, healthOf: (head: Claimant) => ServiceHealth) {
    this.#state = state
    this.#clock = clock
    this.#healthOf = healthOf
  }

  get isKept(): boolean {
    return this.#ranks !== undefined
  }

  /** Notes that a service may have appeared, changed or disappeared. */
  touch(head: Claimant | undefined): void {
    if (head === undefined || this.#ranks === undefined) return
    if (this.#changed.set(keyOf(head), head).size <= CHANGED_MAX) return
    this.#ranks = undefined
    this.#changed.clear()
  }

  /** Does the work that the next request would otherwise wait for. */
  prepare(): void {
    const { size } = this.#state.entities
    const activity = size + this.#changed.size
    const isCalm = Math.abs(activity - this.#activity) <= CALM_CHANGES
    this.#activity = activity
    const isBehind = this.#ranks === undefined || this.#changed.size > FEW_CHANGES || this.#isReviewDue()
    if (size < LARGE_ENTITIES || !isBehind || !isCalm || this.#isPreparing) return
    this.#isPreparing = true
    this.#current().then(
      () => {
        this.#isPreparing = false
      },
      // It is not tried again here. The next request ranks anew, and reports the error.
      () => {
        this.#ranks = undefined
      },
    )
  }

  #isReviewDue(): boolean {
    return this.#clock.monotonicMs() - this.#reviewedMs > REVIEW_MS
  }

  #current(): Promise<Ranks> {
    const current = this.#queue.then(() => this.#catchUp())
    this.#queue = Promise.allSettled([current])
    return current
  }

  async page(query: CatalogQuery): Promise<Omit<CatalogPage, 'services'> & { readonly heads: readonly Claimant[] }> {
    const ranks = await this.#current()
    const { order, state, isIdle, accepts, offset, limit } = query
    const counts = Object.fromEntries(RANKS.map((rank) => [rank, ranks[rank].size])) as CatalogPage['counts']
    const isWanted = (rank: Rank): boolean =>
      (isIdle ?? rank === 'idle') === (rank === 'idle') && (state ?? stateOf(rank)) === stateOf(rank)
    // Copies, because the ranks change while a filter runs.
    const lists = RANKS.filter(isWanted).map((rank) => ({
      size: ranks[rank].size,
      all: ranks[rank].slice(0, accepts === undefined ? offset + limit : ranks[rank].size),
    }))
    let [heads, total]: [Claimant[], number] = [[], 0]
    for (const { size, all } of lists) {
      const found: Claimant[] = accepts === undefined ? all : []
      if (accepts !== undefined)
        await inSlices(this.#clock, all, (head) => accepts(head) && found.push(head), FILTERED_AT_ONCE)
      total += accepts === undefined ? size : found.length
      heads = heads.concat(found.slice(0, offset + limit))
    }
    return { heads: (order === 'name' ? byName(heads) : heads).slice(offset, offset + limit), total, counts }
  }

  async #catchUp(): Promise<Ranks> {
    const nowMs = this.#clock.monotonicMs()
    const { services } = this.#state
    const isNew = this.#ranks === undefined
    const ranks = this.#ranks ?? (Object.fromEntries(RANKS.map((rank) => [rank, new Ordered(keyOf)])) as Ranks)
    this.#ranks = ranks
    const place = (head: Claimant): void => this.#place(ranks, head)
    if (isNew) {
      this.#reviewedMs = nowMs
      // Only a service that has changed meanwhile can come twice.
      const add = (head: Claimant): void => (this.#changed.has(keyOf(head)) ? undefined : this.#add(ranks, head))
      for (const heads of [services.all(), services.implied.all()]) await inSlices(this.#clock, heads, add)
    }
    const changed = [...this.#changed.values()]
    this.#changed.clear()
    await inSlices(this.#clock, changed, place)
    if (this.#isReviewDue()) {
      this.#reviewedMs = nowMs
      // Its first slice runs at once, and the answer does not wait for the others.
      void inSlices(this.#clock, ranks.stopped.slice(0, ranks.stopped.size), place)
    }
    return ranks
  }

  #place(ranks: Ranks, known: Claimant): void {
    const { services } = this.#state
    const key = keyOf(known)
    for (const rank of RANKS) ranks[rank].delete(key)
    const members = known.kind === 'service' ? undefined : services.implied.of(known)
    const head = known.kind === 'service' ? services.get(known.id) : members && firstOf(members)
    if (head !== undefined) this.#add(ranks, head)
  }

  #add(ranks: Ranks, head: Claimant): void {
    const { is, isIdle } = this.#healthOf(head)
    ranks[isIdle ? 'idle' : is].add(head)
  }
}

const stateOf = (rank: Rank): string => (rank === 'idle' ? 'stopped' : rank)

const byName = (heads: readonly Claimant[]): Claimant[] =>
  heads
    .map((head) => ({ head, key: keyOf(head) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ head }) => head)
