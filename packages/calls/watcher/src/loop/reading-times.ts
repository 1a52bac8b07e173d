/** Decides when the description of one endpoint is read. A reading may cost the server a session or a process. */
import { backoffCeilingMs, type Clock } from '@rollcall/client'
import { type Detection, isAlive } from '../probes/types.ts'

export const REFRESH_MS = 300_000
/** A plain server has no tools to read. By default it is detected again after this time, or after a failure. */
const PLAIN_MS = 3_600_000
/** A gateway that has just started may still be collecting its tools, and need not report when it has them all. */
const AFTER_START_MS = 10_000
const WHILE_EMPTY = { baseMs: 2_000, capMs: 60_000 }
const EMPTY_READINGS_MAX = 6
/** Of this many readings in a row without any tool, the last one is believed. */
const EMPTY_READINGS_IN_DOUBT = 3
const AFTER_LOSS = { baseMs: 1_000, capMs: 60_000 }

export class ReadingTimes {
  readonly #clock: Clock
  readonly #refreshMs: number
  readonly #plainMs: number
  #dueAtMs = 0
  /** A reading has found the endpoint alive. */
  #wasRead = false
  /** The endpoint has failed since the last reading, and may have come back with other tools. */
  #mayHaveStarted = false
  #hadTools = false
  #failures = 0
  #emptyReadings = 0
  #losses = 0
  #lostAtMs = 0

  /** @param ownMs the target's time between readings; infinite to read only until that has succeeded once. */
  constructor(clock: Clock, ownMs: number | undefined, defaultMs: number) {
    this.#clock = clock
    this.#refreshMs = ownMs ?? defaultMs
    this.#plainMs = ownMs ?? Math.max(defaultMs, PLAIN_MS)
  }

  get wasRead(): boolean {
    return this.#wasRead
  }

  get readsOnce(): boolean {
    return this.#refreshMs === Number.POSITIVE_INFINITY
  }

  get dueInMs(): number {
    return Math.max(0, this.#dueAtMs - this.#clock.monotonicMs())
  }

  /** A check that passes now is to be followed by a reading. */
  get isOutdated(): boolean {
    return this.#mayHaveStarted && !(this.readsOnce && this.#wasRead)
  }

  /** Readings that have failed in a row. */
  get failures(): number {
    return this.#failures
  }

  onFailure(): void {
    this.#mayHaveStarted = true
  }

  onChange(): void {
    this.#dueAtMs = 0
  }

  /** A connection for reports has ended, and a reading opens the next. */
  onLoss(): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#lostAtMs > 2 * AFTER_LOSS.capMs) this.#losses = 0
    this.#lostAtMs = nowMs
    this.#readWithin(backoffCeilingMs(this.#losses++, AFTER_LOSS))
  }

  /** Call it before a reading, so that a change which is reported during it leads to another. */
  onStart(): void {
    this.#dueAtMs = Number.POSITIVE_INFINITY
  }

  /** Sets the time of the next reading. Returns the detection, without its tools if their absence is in doubt. */
  onResult(detection: Detection): Detection {
    const hasStarted = this.#mayHaveStarted
    this.#mayHaveStarted = false
    if (!isAlive(detection)) {
      const limits = { baseMs: 1_000, capMs: Math.min(this.#refreshMs, REFRESH_MS) }
      if (!(this.readsOnce && this.#wasRead)) this.#readWithin(backoffCeilingMs(this.#failures, limits))
      this.#failures++
      return detection
    }
    this.#wasRead = true
    this.#failures = 0
    const { kind, tools, offersTools, hasPrivateTools } = detection
    if (this.readsOnce) return detection
    // The random part spreads the readings of a fleet.
    this.#readWithin((kind === 'http' ? this.#plainMs : this.#refreshMs) * (1 - Math.random() / 2))
    if (kind !== 'mcp' || tools === undefined || hasPrivateTools) return detection
    if (hasStarted) this.#readWithin(AFTER_START_MS)
    const isEmpty = tools.length === 0 && (offersTools === true || this.#hadTools)
    this.#emptyReadings = isEmpty ? (hasStarted ? 0 : this.#emptyReadings) + 1 : 0
    if (isEmpty && this.#emptyReadings < EMPTY_READINGS_MAX)
      this.#readWithin(backoffCeilingMs(this.#emptyReadings - 1, WHILE_EMPTY))
    if (isEmpty && this.#hadTools && this.#emptyReadings < EMPTY_READINGS_IN_DOUBT)
      return { ...detection, tools: undefined }
    this.#hadTools = tools.length > 0
    return detection
  }

  #readWithin(ms: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, this.#clock.monotonicMs() + ms)
  }
}
