/**
 * Keeps the latest transitions in pages, with one array per member. One object per transition would take three times the
 * memory: a node that replaces its entities would need as much for their transitions as for their tombstones.
 */
import type { HistoryFilter, Transition } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'

/** Members with few different values. Equal changes share an object. */
type Change = Pick<Transition, 'kind' | 'from' | 'to' | 'reason' | 'goodbyeReason' | 'homeNode'>

interface Page {
  readonly ids: EntityId[]
  readonly names: string[]
  readonly changes: Change[]
  readonly atMs: Float64Array
  readonly changedAtMs: Float64Array
}

export class RecentTransitions {
  readonly #pageSize: number
  readonly #max: number
  #count = 0
  /** Oldest first. */
  readonly #pages: Page[] = []
  readonly #changes = new Map<string, Change>()

  /** Keeps the latest `max` transitions, and up to a page of older ones. */
  constructor(max: number, pageSize = 1_000) {
    this.#pageSize = pageSize
    this.#max = max
  }

  /** Adds the newest transition. Returns the time of the oldest one if earlier ones were removed for it. */
  add({
    id,
    name,
    atMs,
    changedAtMs,
    kind,
    from,
    to,
    reason,
    goodbyeReason,
    homeNode,
  }: Transition): number | undefined {
    const last = this.#pages.at(-1)
    const page = last === undefined || last.ids.length === this.#pageSize ? this.#newPage() : last
    page.atMs[page.ids.length] = atMs
    page.changedAtMs[page.ids.length] = changedAtMs
    page.ids.push(id)
    page.names.push(name)
    const change = { kind, from, to, reason, homeNode }
    page.changes.push(this.#share(goodbyeReason === undefined ? change : { ...change, goodbyeReason }))
    this.#count++
    return this.#trim()
  }

  /** Takes over the transitions of `earlier` as the oldest ones. Returns the same as `add`. */
  prepend(earlier: RecentTransitions): number | undefined {
    this.#pages.unshift(...earlier.#pages)
    this.#count += earlier.#count
    return this.#trim()
  }

  #trim(): number | undefined {
    const before = this.#count
    while (this.#count - (this.#pages[0]?.ids.length ?? 0) > this.#max)
      this.#count -= this.#pages.shift()?.ids.length ?? 0
    if (this.#count === before) return undefined
    // Otherwise the changes of nodes that left the cluster would stay.
    this.#changes.clear()
    return this.#pages[0]?.atMs[0]
  }

  /** Returns the transitions that match, newest first. */
  find({ ids, kinds, sinceMs = 0, limit }: HistoryFilter): Transition[] {
    const found: Transition[] = []
    for (const page of this.#pages.toReversed()) {
      for (let at = page.ids.length - 1; at >= 0 && found.length < limit; at--) {
        const [id, change, atMs = 0] = [page.ids[at], page.changes[at], page.atMs[at]]
        // After a step of the clock, an earlier transition can have a later time.
        if (id === undefined || change === undefined || atMs < sinceMs) continue
        if (ids?.has(id) === false || kinds?.has(change.kind) === false) continue
        found.push({ ...change, id, name: page.names[at] ?? '', atMs, changedAtMs: page.changedAtMs[at] ?? 0 })
      }
    }
    return found
  }

  #newPage(): Page {
    const times = (): Float64Array => new Float64Array(this.#pageSize)
    const page = { ids: [], names: [], changes: [], atMs: times(), changedAtMs: times() }
    this.#pages.push(page)
    return page
  }

  #share(change: Change): Change {
    const key = JSON.stringify(change)
    const known = this.#changes.get(key)
    if (known === undefined) this.#changes.set(key, change)
    return known ?? change
  }
}
