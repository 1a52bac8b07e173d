/** The events that one receiver has not accepted yet, and which of them belong in its next message (W5). */

import type { Clock } from '@rollcall/core'
import { FORMATS } from '../formats/formats.ts'
import { ALERT_TYPES, isEnd, isOpen, typeOf } from '../ledger/event-types.ts'
import { byTime, type Ledger, placeIn } from '../ledger/ledger.ts'
import { type AlertEvent, type Delivery, isSettled, keyOf, MESSAGE_EVENTS_MAX, type Row } from '../ledger/rows.ts'
import { type Receiver, wants } from './receiver.ts'

/** A message waits until no event has arrived for the first time, and at most for the second. */
const QUIET_MS = 1_500
export const GROUP_MS = 4_000
/** Time for which a repeat waits for another message to join. */
export const REPEAT_MS = 900_000

const SENT_TYPES: ReadonlySet<string> = new Set(ALERT_TYPES)

export class Backlog {
  readonly #receiver: () => Receiver
  readonly #ledger: Ledger
  readonly #clock: Clock
  readonly #hasOutdatedSender: () => boolean
  /** Ids of events, with the monotonic time since which each may be sent. */
  readonly #waiting = new Map<string, number | undefined>()
  /** Waiting events that no filter has seen yet. */
  readonly #fresh = new Set<AlertEvent>()
  /** Ids of the events that need no further attempt, each with the key of its delivery. */
  readonly #settled = new Map<string, string>()
  readonly #deliveries = new Map<string, Delivery>()
  readonly #unsettled = new Map<string, Delivery>()

  constructor(receiver: () => Receiver, ledger: Ledger, clock: Clock, hasOutdatedSender: () => boolean) {
    this.#hasOutdatedSender = hasOutdatedSender
    this.#receiver = receiver
    this.#ledger = ledger
    this.#clock = clock
    for (const { row } of ledger.changesAfter(0)) this.#onRow(keyOf(row), row)
    ledger.subscribe((key, row) => (row === undefined ? this.#onRemoved(key) : this.#onRow(key, row)))
  }

  get size(): number {
    return this.#waiting.size
  }

  /** Drops the new events that are not for this receiver, so that they do not pile up behind a retry. */
  sift(): void {
    for (const { id } of this.#fresh) {
      const event = this.#ledger.event(id)
      if (event === undefined || this.#fateOf(event) === 'skip') this.#waiting.delete(id)
    }
    this.#fresh.clear()
  }

  /** Returns the oldest message that needs another attempt. Later events wait behind it, so that they arrive in order. */
  unsettled(): Delivery | undefined {
    const isOwed = (id: string): boolean => {
      const event = this.#ledger.event(id)
      return event !== undefined && !this.#settled.has(id) && !this.#ledger.isPast(event)
    }
    return [...this.#unsettled.values()].sort(byTime).find(({ eventIds }) => eventIds.some(isOwed))
  }

  /** Returns the events of a new message, oldest first. Empty if none is due. */
  due(): AlertEvent[] {
    const [nowMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()]
    const events: AlertEvent[] = []
    let [firstMs, lastMs] = [Infinity, -Infinity]
    for (const [id, readyMs = nowMs] of this.#waiting) {
      const event = this.#ledger.event(id)
      const fate = event === undefined ? 'skip' : this.#fateOf(event)
      if (fate === 'skip') this.#waiting.delete(id)
      if (fate !== 'send' || event === undefined) continue
      events.push(event)
      if (event.isRepeat === true && wallMs < event.atMs + REPEAT_MS) continue
      this.#waiting.set(id, readyMs)
      firstMs = Math.min(firstMs, readyMs)
      lastMs = Math.max(lastMs, readyMs)
    }
    const isDue = firstMs <= nowMs && (nowMs - lastMs >= QUIET_MS || nowMs - firstMs >= GROUP_MS)
    return isDue ? events.sort(byTime).slice(0, MESSAGE_EVENTS_MAX) : []
  }

  /** Returns true if the receiver has got this event, or would have before the ledger forgot. */
  hasSent(event: AlertEvent): boolean {
    const ledger = this.#ledger
    return this.#settled.has(event.id) || (ledger.isPast(event) && event.atMs >= ledger.sinceMs(this.#receiver().id))
  }

  #fateOf(event: AlertEvent): 'send' | 'hold' | 'skip' {
    const [ledger, receiver] = [this.#ledger, this.#receiver()]
    if (ledger.isPast(event)) return 'skip'
    const chain = ledger.chainOf(event)
    const at = placeIn(chain, event)
    let start = at
    while (isOpen(chain[start - 1])) start--
    const outage = chain.slice(start, at)
    const told = outage.filter((one) => this.hasSent(one))
    const isMuted = ledger.isMuted(event, this.#clock.wallMs())
    // A receiver that keeps states needs the end of each alert that it has, whatever the filter says.
    const endsState =
      FORMATS[receiver.format].firingIn !== undefined && told.some((one) => wants(receiver, typeOf(one), one))
    if (endsState && !(isOpen(event) && (isMuted || !this.#isNews(event)))) return 'send'
    const type = typeOf(event)
    if (!SENT_TYPES.has(type)) return 'skip'
    if (isEnd(event)) {
      if (type === 'alert.ended' && this.#hasOutdatedSender()) return 'skip'
      // A node of an earlier release sends no `alert.ended`, and may since have sent the next outage.
      if (type === 'alert.ended' && chain.slice(at + 1).some((later) => this.hasSent(later))) return 'skip'
      const isKnown = (one: AlertEvent): boolean => told.includes(one) || this.#isNews(one)
      if (!outage.some((one) => isKnown(one) && wants(receiver, type, one))) return 'skip'
      return isMuted && told.length === 0 ? 'hold' : 'send'
    }
    // Two nodes can report one change with different evidence.
    const previous = chain[at - 1]
    const isTwin = previous !== undefined && typeOf(previous) === type && previous.toolsHash === event.toolsHash
    if (isTwin || !this.#isNews(event) || !wants(receiver, type, event)) return 'skip'
    return isMuted ? 'hold' : 'send'
  }

  /** Returns false for an event from before the receiver, and for a state that ended during a mute. */
  #isNews(event: AlertEvent): boolean {
    const next = this.#ledger.endOf(event)
    return event.atMs >= this.#ledger.sinceMs(this.#receiver().id) && !(next && this.#ledger.isMuted(event, next.atMs))
  }

  #onRow(key: string, row: Row): void {
    if (row.kind === 'event' && !this.#settled.has(row.id)) {
      this.#waiting.set(row.id, this.#waiting.get(row.id))
      this.#fresh.add(row)
    }
    // Another node had the receiver earlier, and may have left events undelivered.
    if (row.kind === 'receiver' && row.id === this.#receiver().id)
      for (const chain of this.#ledger.chains()) for (const event of chain) this.#onRow(key, event)
    if (row.kind !== 'delivery' || row.receiver !== this.#receiver().id) return
    this.#deliveries.set(key, row)
    if (!isSettled(row)) return void this.#unsettled.set(key, row)
    this.#unsettled.delete(key)
    for (const id of row.eventIds) {
      this.#settled.set(id, key)
      this.#waiting.delete(id)
    }
  }

  #onRemoved(key: string): void {
    this.#waiting.delete(key.replace('event/', ''))
    for (const id of this.#deliveries.get(key)?.eventIds ?? [])
      if (this.#settled.get(id) === key) this.#settled.delete(id)
    this.#deliveries.delete(key)
    this.#unsettled.delete(key)
  }
}
