/** Keeps the latest transitions for subscribers. Each has a cursor from which a subscriber can resume. */
import type { Clock, RegistryEvent } from '@rollcall/core'

type Listener = (event: RegistryEvent) => void

/** Past events delivered between two iterations of the event loop. */
const REPLAY_PAGE = 200

export class EventFeed {
  readonly #clock: Clock
  readonly #ring: RegistryEvent[] = []
  readonly #max: number
  readonly #run: string
  readonly #listeners = new Set<Listener>()
  #next = 1

  /** `run` distinguishes the cursors of this process from those of earlier ones and of other nodes. It contains no hyphen. */
  constructor(init: { readonly clock: Clock; readonly max: number; readonly run: string }) {
    this.#clock = init.clock
    this.#max = init.max
    this.#run = init.run
  }

  /** Returns the cursor of the newest event. Before the first event, all events follow it. */
  get cursor(): string {
    return `${this.#run}-${this.#next - 1}`
  }

  publish(event: Omit<RegistryEvent, 'cursor'>): void {
    // With the cursor last, V8 creates a hidden class per event, which takes more memory than the event itself.
    // `join` makes one string. A template keeps its parts, which take three times the memory.
    const full = { cursor: [this.#run, this.#next++].join('-'), ...event }
    this.#ring.push(full)
    // Trims a tenth of the buffer at once, which is cheaper than a shift per event.
    if (this.#ring.length >= 1.1 * this.#max) this.#ring.splice(0, this.#ring.length - this.#max)
    for (const listener of this.#listeners) listener(full)
  }

  /** Delivers the events after `since`, page by page, and then each new one. */
  subscribe({ since, listener }: { readonly since?: string; readonly listener: Listener }): () => void {
    let isActive = true
    let cancel = (): void => {}
    const replay = (first: number): void => {
      const oldest = this.#next - this.#ring.length
      if (first < oldest) listener(this.#gap(oldest, this.#ring[0]?.atMs ?? 0))
      const from = Math.max(first, oldest)
      for (const event of this.#ring.slice(from - oldest, from - oldest + REPLAY_PAGE)) if (isActive) listener(event)
      if (!isActive) return
      if (from + REPLAY_PAGE < this.#next) cancel = this.#clock.schedule(0, () => replay(from + REPLAY_PAGE))
      else this.#listeners.add(listener)
    }
    const first = since === undefined ? this.#next : this.#after(since)
    // Nobody can tell which of the past events are news to that subscriber, and old ones would undo what it reads after the gap.
    if (first === undefined) listener(this.#gap(this.#next, this.#clock.wallMs()))
    replay(first ?? this.#next)
    return () => {
      isActive = false
      cancel()
      this.#listeners.delete(listener)
    }
  }

  /** Returns the number of the event after a cursor, or undefined for a cursor of another process. `0-0` and any other text precede all events. */
  #after(cursor: string): number | undefined {
    const [run, digits] = cursor.split('-')
    const number = Number(digits)
    if (!Number.isInteger(number) || cursor === '0-0') return 0
    return run === this.#run && number < this.#next ? number + 1 : undefined
  }

  #gap(next: number, atMs: number): RegistryEvent {
    return { cursor: `${this.#run}-${next - 1}`, type: 'gap', atMs }
  }
}
