/** What happened, what was delivered and what is muted. Nodes merge their ledgers row by row, in any order (W3). */

import type { Clock } from '@rollcall/core'
import { compareText } from '@rollcall/protocol'
import { isOpen, KEY_PREFIX, typeOf } from './event-types.ts'
import { type AlertEvent, type Delivery, keyOf, type MutePeriod, type Row, supersedes } from './rows.ts'

/** Time for which an event is retried and its delivery remembered. */
export const RETENTION_MS = 3 * 86_400_000
/** Further time for which a node that left is excused. By then its peers have forgotten it. */
const LEFT_MS = 30 * 86_400_000
/** Events and deliveries within the retention. Beyond it, the older half is forgotten. */
export const RECENT_ROWS_MAX = 200_000

export interface Held {
  readonly row: Row
  /** Increases with each change in this process. */
  readonly number: number
  /** Process of the peer that sent the row. */
  readonly source: string | undefined
}

/** `row` is undefined if it was removed. */
type Listener = (key: string, row: Row | undefined) => void

/** The tools of a subject change independently of its state. */
const chainKey = (subject: string, isTools: boolean): string => (isTools ? `${subject} tools` : subject)
const chainKeyOf = ({ subject, type }: AlertEvent): string => chainKey(subject, type === 'tools.changed')

/** A watcher and a node are muted under their own ids, and with a node the problems that are only about it. */
const mutedAs = ({ serviceId, subject, nodes }: AlertEvent): string =>
  serviceId ?? (nodes?.length === 1 ? nodes[0] : undefined) ?? subject

export const byTime = (a: AlertEvent | Delivery, b: AlertEvent | Delivery): number =>
  a.atMs - b.atMs || compareText(a.id, b.id)

/** Returns the number of events in a chain that are earlier than this one. */
export const placeIn = (chain: readonly AlertEvent[], event: AlertEvent): number => {
  let [low, high] = [0, chain.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (byTime(chain[middle] ?? event, event) < 0) low = middle + 1
    else high = middle
  }
  return low
}

export class Ledger {
  /** Number of the latest change. */
  head = 0
  readonly #clock: Clock
  /** In the order of their numbers. */
  readonly #rows = new Map<string, Held>()
  readonly #chains = new Map<string, AlertEvent[]>()
  readonly #deliveries = new Map<string, Delivery>()
  readonly #mutes = new Map<string, MutePeriod>()
  readonly #listeners: Listener[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  subscribe(listener: Listener): void {
    this.#listeners.push(listener)
  }

  merge(row: Row, source?: string): void {
    const key = keyOf(row)
    const held = this.#rows.get(key)?.row
    if (held !== undefined && !supersedes(row, held)) return
    if (held !== undefined) this.#unindex(key, held)
    this.#rows.set(key, { row, number: ++this.head, source })
    if (row.kind === 'event') {
      const chain = this.#chains.get(chainKeyOf(row)) ?? []
      chain.splice(placeIn(chain, row), 0, row)
      this.#chains.set(chainKeyOf(row), chain)
    } else if (row.kind === 'delivery') this.#deliveries.set(key, row)
    else if (row.kind === 'mute') this.#mutes.set(key, row)
    for (const listener of this.#listeners) listener(key, row)
  }

  *changesAfter(number: number): Generator<Held> {
    if (number < this.head) for (const held of this.#rows.values()) if (held.number > number) yield held
  }

  /** Nothing earlier is reported or delivered. */
  get horizonMs(): number {
    const row = this.#rows.get('horizon')?.row
    return Math.max(this.#clock.wallMs() - RETENTION_MS, row?.kind === 'horizon' ? row.atMs : 0)
  }

  /** Returns true if it is too late to deliver an event. The time of one that a mute holds back starts at the end of that. */
  isPast(event: AlertEvent): boolean {
    const { horizonMs } = this
    if (event.atMs >= horizonMs) return false
    if (!isOpen(event) && event.type !== 'tools.changed') return true
    return ![...this.#mutes.values()].some(
      ({ serviceId, fromMs, sinceMs = fromMs, untilMs }) =>
        serviceId === mutedAs(event) && sinceMs <= event.atMs && untilMs >= horizonMs,
    )
  }

  /** Returns the time at which the first node had this receiver. */
  sinceMs(receiver: string): number {
    const row = this.#rows.get(`receiver/${receiver}`)?.row
    return row?.kind === 'receiver' ? row.atMs : Number.POSITIVE_INFINITY
  }

  event(id: string): AlertEvent | undefined {
    const row = this.#rows.get(`event/${id}`)?.row
    return row?.kind === 'event' ? row : undefined
  }

  /** Returns the events about the state of a subject, or about its tools, oldest first. */
  chain(subject: string, about: 'state' | 'tools' = 'state'): readonly AlertEvent[] {
    return this.#chains.get(chainKey(subject, about === 'tools')) ?? []
  }

  chainOf(event: AlertEvent): readonly AlertEvent[] {
    return this.#chains.get(chainKeyOf(event)) ?? []
  }

  /** Returns the event that ends an open one. One of the same type does not: two nodes can report one change. */
  endOf(event: AlertEvent): AlertEvent | undefined {
    const chain = isOpen(event) ? this.chainOf(event) : []
    return chain.slice(placeIn(chain, event) + 1).find((next) => typeOf(next) !== typeOf(event))
  }

  chains(): Iterable<readonly AlertEvent[]> {
    return this.#chains.values()
  }

  latest(subject: string): AlertEvent | undefined {
    return this.chain(subject).at(-1)
  }

  deliveries(): Iterable<Delivery> {
    return this.#deliveries.values()
  }

  /** Returns the mutes that cover a moment. */
  mutesAt(atMs: number): MutePeriod[] {
    return [...this.#mutes.values()].filter(({ fromMs, untilMs }) => fromMs <= atMs && atMs < untilMs)
  }

  hasMute(serviceId: string, fromMs: number): boolean {
    return [...this.#mutes.values()].some((mute) => mute.serviceId === serviceId && mute.fromMs === fromMs)
  }

  isMuted(event: AlertEvent, atMs: number): boolean {
    return this.mutesAt(atMs).some(({ serviceId }) => serviceId === mutedAs(event))
  }

  /** Removes the rows before the horizon, except those that a later event may still end. */
  prune(): void {
    this.#limit()
    const { horizonMs } = this
    const isOver = (event: AlertEvent, next: AlertEvent | undefined): boolean => {
      // Without its event, an old use of the cluster key would be reported again (W8).
      if (event.subject.startsWith(KEY_PREFIX)) return false
      // Of two reports of one failure, only the first is sent.
      if (next !== undefined)
        return isOpen(next) && typeOf(next) === typeOf(event) ? this.isPast(next) : next.atMs < horizonMs
      return event.type === 'left' ? event.atMs < horizonMs - LEFT_MS : !isOpen(event) && this.isPast(event)
    }
    const old: Row[] = [
      ...[...this.#chains.values()].flatMap((chain) => chain.filter((event, at) => isOver(event, chain[at + 1]))),
      ...[...this.#deliveries.values()].filter(({ atMs }) => atMs < horizonMs),
      ...[...this.#mutes.values()].filter(({ untilMs }) => untilMs < horizonMs),
    ]
    for (const row of old) {
      this.#unindex(keyOf(row), row)
      for (const listener of this.#listeners) listener(keyOf(row), undefined)
    }
  }

  #limit(): void {
    if (this.#rows.size <= RECENT_ROWS_MAX) return
    const { horizonMs } = this
    const times = [...[...this.#chains.values()].flat(), ...this.#deliveries.values()].map(({ atMs }) => atMs)
    const recent = Float64Array.from(times.filter((atMs) => atMs >= horizonMs)).sort()
    if (recent.length <= RECENT_ROWS_MAX) return
    const atMs = Math.min(recent.at(-RECENT_ROWS_MAX / 2) ?? 0, Math.floor(this.#clock.wallMs()))
    this.merge({ kind: 'horizon', atMs })
  }

  #unindex(key: string, row: Row): void {
    this.#rows.delete(key)
    this.#deliveries.delete(key)
    this.#mutes.delete(key)
    if (row.kind !== 'event') return
    const chain = this.#chains.get(chainKeyOf(row)) ?? []
    chain.splice(placeIn(chain, row), 1)
    if (chain.length === 0) this.#chains.delete(chainKeyOf(row))
  }
}
