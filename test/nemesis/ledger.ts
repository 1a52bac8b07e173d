/** Decides which acknowledged writes a reading lacks, and which of those losses the guide for clients allows. */
import { allOf, type History, type Kill, type Reading, type Write } from './history.ts'

export interface Gap {
  readonly write: Write
  /** Present if the loss is allowed. */
  readonly excuse: 'only copy erased' | 'update of a replaced registration' | undefined
}

export class Ledger {
  readonly #acknowledged: readonly Write[]
  /** Deregistrations that may have taken effect, by entity. */
  readonly #ends = new Map<string, Write[]>()
  readonly #readings: readonly Reading[]
  readonly #kills: readonly Kill[]
  readonly #erasedAtMs = new Map<Write, number>()

  constructor(history: History) {
    const writes = allOf(history, 'write')
    this.#acknowledged = writes.filter(({ outcome }) => outcome === 'acknowledged')
    for (const write of writes) {
      if (write.action !== 'deregister' || write.outcome === 'refused') continue
      this.#ends.set(write.id, [...(this.#ends.get(write.id) ?? []), write])
    }
    this.#readings = allOf(history, 'reading')
    this.#kills = allOf(history, 'kill')
  }

  /** Returns the writes that were acknowledged up to `untilMs` and are missing in `reading`. */
  gaps(reading: Reading, untilMs: number): Gap[] {
    return this.#acknowledged
      .filter((write) => write.endMs <= untilMs && this.#lacks(reading, write))
      .map((write) => ({ write, excuse: this.#excuse(reading, write) }))
  }

  /** Returns true if the reading shows neither the write nor a later one that overwrites it. */
  #lacks(reading: Reading, write: Write): boolean {
    const shown = reading.entities[write.id]
    if (shown !== undefined) return shown[write.field ?? 'registration'] < write.number
    return write.action !== 'deregister' && !this.#mayHaveEnded(reading, write.id, write.number)
  }

  #mayHaveEnded(reading: Reading, id: string, afterNumber: number): boolean {
    return this.#ends.get(id)?.some((end) => end.number > afterNumber && end.startMs <= reading.endMs) ?? false
  }

  #excuse(reading: Reading, write: Write): Gap['excuse'] {
    if (write.registration !== undefined) {
      const shown = reading.entities[write.id]
      const isReplaced =
        shown === undefined
          ? this.#mayHaveEnded(reading, write.id, write.registration)
          : shown.registration > write.registration
      if (isReplaced) return 'update of a replaced registration'
    }
    const erasedAtMs = this.#erasedAtMs.get(write) ?? this.#findErasure(write)
    this.#erasedAtMs.set(write, erasedAtMs)
    return erasedAtMs <= reading.endMs ? 'only copy erased' : undefined
  }

  /** Returns the time at which the only copy of a write was erased, or infinity. */
  #findErasure(write: Write): number {
    const erasure = this.#kills.find(
      ({ node, atMs, keptUntilMs }) =>
        node === write.node && keptUntilMs !== undefined && keptUntilMs < write.endMs && write.startMs < atMs,
    )
    if (erasure === undefined) return Number.POSITIVE_INFINITY
    const before = this.#readings.filter(({ endMs }) => endMs <= erasure.atMs)
    const wasLostBefore = before.some(
      (reading) => reading.node === write.node && reading.startMs > write.endMs && this.#lacks(reading, write),
    )
    const others = before.filter(({ node }) => node !== write.node)
    return wasLostBefore || hasCopy(others, write) ? Number.POSITIVE_INFINITY : erasure.atMs
  }
}

/** Returns true if the readings prove that a node held the write. A deregistration shows as an entity that vanishes. */
const hasCopy = (readings: readonly Reading[], write: Write): boolean => {
  const holders = new Set<string>()
  return readings.some(({ node, endMs, entities }) => {
    const shown = entities[write.id]
    if (write.action !== 'deregister') return shown?.[write.field ?? 'registration'] === write.number
    if (shown === undefined) return holders.delete(node) && endMs >= write.startMs
    holders.add(node)
    return false
  })
}
