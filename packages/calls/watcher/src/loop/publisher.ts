/** Keeps the record and the heartbeats of one entry at the registry, whatever the registry forgets or refuses. */
import { backoffMs, pause, type Refusal, RollcallError } from '@rollcall/client'
import {
  type EntityId,
  type GoodbyeReason,
  type JsonObject,
  type Signer,
  type Verdict,
  WATCHER_CATEGORY,
} from '@rollcall/protocol'
import { messageOf } from '../event.ts'
import type { Described } from '../probes/description.ts'
import type { Self, Target } from '../target.ts'
import { type RecordRules, RecordWriter, type Written } from './record-writer.ts'
import type { Registration } from './registry.ts'
import type { Member } from './sessions.ts'
import type { Shared } from './shared.ts'

/** What is to be published, as of now. */
export interface Publication {
  target(): Target
  described(): Described
  /** Undefined while it is not known. */
  isUp(): boolean | undefined
  /** If it is not up, that is planned. */
  isStopped(): boolean
  /** Undefined leaves the field as it is. */
  verdict(): Verdict | null | undefined
  health(): JsonObject | undefined
  onWritten(written: Written): void
  warn(problem: string): void
  /** Its token was refused. Returns the registration to try next. */
  onDenied?(): Registration | undefined
}

/** Longest time for which an entry is left to another process with the same key. */
const YIELD_MS = 300_000
const RETURN_MS = 2_000

export class Publisher implements Member {
  readonly id: EntityId
  readonly signer: Signer
  readonly self: Self | undefined
  readonly outlivesWatcher: boolean
  readonly #shared: Shared
  readonly #of: Publication
  readonly #writer: RecordWriter
  readonly #stop = new AbortController()
  #wake = new AbortController()
  #writing: Promise<void> | undefined
  #after: Promise<void> | undefined
  #isDue = false
  /** The node whose record differs. */
  #at: string | undefined
  #notBeforeMs = 0
  #refusals = 0
  #yieldsUntilMs = 0
  /** The state that the session was last given. */
  #announced: string | undefined
  /** The verdict of the last write, whether or not that succeeded. */
  #tried: Verdict | null | undefined
  #isActive = false
  #isInFlight = false
  #hasWriteFailed = false
  #lastRefusal: string | undefined

  /** @param after the deregistration of an earlier entry with this key. */
  constructor(rules: RecordRules, shared: Shared, of: Publication, after?: Promise<void>) {
    this.#writer = new RecordWriter(shared.registry, rules)
    this.id = this.#writer.record.id
    this.signer = rules.signer
    const { self, fields } = of.target()
    this.self = self
    this.outlivesWatcher = self === undefined && fields.transport !== 'stdio' && fields.category !== WATCHER_CATEGORY
    this.#shared = shared
    this.#of = of
    this.#after = after
  }

  health(): JsonObject | undefined {
    return this.#of.health()
  }

  get isStarting(): boolean {
    return !this.#isActive && this.#tried?.state === 'starting' && !this.#stop.signal.aborted
  }

  get isWriting(): boolean {
    return this.#writing !== undefined
  }

  /** A write will follow the one under way. */
  get isDue(): boolean {
    return this.#isDue
  }

  /** Writes what differs, and tries until that succeeds. */
  write(): void {
    this.#isDue = true
    this.#wake.abort()
    this.#writing ??= this.#writeWhileDue()
  }

  /** Starts or ends the heartbeats if the state has changed. */
  announce(): void {
    const isUp = this.#of.isUp()
    const isHeldBack = this.#stop.signal.aborted || this.#shared.clock.monotonicMs() < this.#notBeforeMs
    if (isUp === undefined || !this.#writer.record.isAdmitted || isHeldBack) return
    // It would be active with the address and the tools of the program before it.
    if (isUp && !this.#isActive && (this.#isDue || this.#isInFlight) && !this.#hasWriteFailed) return
    const goodbye = isUp ? undefined : this.#goodbye()
    const state = JSON.stringify([goodbye, this.health()])
    if (state === this.#announced || (goodbye === 'untold' && !this.#isActive)) return
    this.#announced = state
    this.#isActive = isUp
    this.#shared.sessions.set(this, goodbye === 'untold' ? 'stopped' : goodbye)
  }

  /** `untold`: nodes would take the failed check of a start for a failure, because they lack its verdict yet. */
  #goodbye(): GoodbyeReason | 'untold' {
    const verdict = this.#of.verdict()
    if (this.#of.isStopped()) return 'stopped'
    const isTold = this.#tried?.state === 'starting' && this.#tried.started_ms === verdict?.started_ms
    return verdict?.state === 'starting' && !isTold ? 'untold' : 'check_failed'
  }

  /** An entry that is down has left its session, and would not learn that the registry has lost something. */
  onReconnect(): void {
    if (this.#of.isUp() !== false) return
    this.#announced = undefined
    this.announce()
  }

  onTokenChange(): void {
    if (this.#writer.record.isAdmitted || this.isWriting) this.write()
  }

  /** Another process has taken the entry over. */
  get isYielding(): boolean {
    return this.#shared.clock.monotonicMs() < this.#yieldsUntilMs
  }

  /** Nobody sends heartbeats for the entry, so the other process has ended. */
  onAbandoned(): void {
    if (this.isYielding && this.#of.isUp() === true) this.#takeBack()
  }

  /** An entry that is down has no session, and would not learn that the other process has rewritten its record. */
  onOtherEnded(): void {
    if (this.#of.isUp() !== false) return
    this.#writer.reset()
    this.#takeBack()
  }

  #takeBack(): void {
    this.#yieldsUntilMs = 0
    this.#holdBack(0)
    this.write()
  }

  onServed(updatedAtMs: number | undefined, url: string): void {
    this.#refusals = 0
    if (this.#writer.record.isCurrent(updatedAtMs)) return
    this.#at = url
    this.write()
  }

  onRefused(refusal: Refusal): void {
    if (this.#stop.signal.aborted) return
    this.#announced = undefined
    if (this.#writer.record.isEnd(refusal)) this.#onEnd(refusal)
    else if (this.#writing === undefined) this.#holdBack(backoffMs(this.#refusals++, Math.random()))
    // A write that keeps failing has its own pace, which further refusals do not speed up.
    this.#isDue = true
    this.#writing ??= this.#writeWhileDue()
  }

  /** Resolves when no request is under way. */
  async stop(): Promise<void> {
    this.#stop.abort()
    this.#wake.abort()
    await this.#writing
  }

  #holdBack(ms: number): void {
    this.#notBeforeMs = this.#shared.clock.monotonicMs() + ms
  }

  /** An entity that reports on itself ends. The entry of a fleet comes back, because its source still wants it. */
  #onEnd(refusal: Refusal): void {
    if (this.self !== undefined) {
      this.#stop.abort()
      return this.self.listener.onEnd({ refusal })
    }
    const isTaken = refusal.code === 'superseded'
    this.#writer.reset()
    this.#announced = undefined
    this.#holdBack(isTaken ? YIELD_MS : RETURN_MS * (0.5 + Math.random()))
    if (!isTaken) return
    this.#yieldsUntilMs = this.#notBeforeMs
    this.#of.warn('another watcher has this key and name; give each its own --watcher')
    this.#shared.logins?.warnOfCopy()
    this.#shared.onYield()
  }

  async #writeWhileDue(): Promise<void> {
    const { signal } = this.#stop
    const { clock } = this.#shared
    await this.#after
    for (let failures = 0; this.#isDue && !signal.aborted;) {
      this.#wake = new AbortController()
      const heldMs = this.#notBeforeMs - clock.monotonicMs()
      if (heldMs > 0) {
        await pause(clock, heldMs, this.#wake.signal)
        continue
      }
      this.#isInFlight = true
      const error = await this.#writeOnce(signal)
      this.#isInFlight = false
      this.#hasWriteFailed = error !== undefined
      const retryInMs = error === undefined || signal.aborted ? undefined : this.#onFailure(error, failures)
      failures = error === undefined ? 0 : failures + 1
      // Heartbeats need no token, so a node may accept them although it refuses a write.
      this.announce()
      if (retryInMs !== undefined) await pause(clock, retryInMs, this.#wake.signal)
    }
    this.#writing = undefined
  }

  /** Returns the error of a write that failed. */
  async #writeOnce(signal: AbortSignal): Promise<unknown> {
    const wasAdmitted = this.#writer.record.isAdmitted
    const [at, verdict] = [this.#at, this.#of.verdict()]
    this.#isDue = false
    this.#at = undefined
    try {
      const written = await this.#writer.write(this.#of.target(), () => this.#of.described(), {
        signal,
        verdict,
        ...(at && { at }),
      })
      this.#lastRefusal = undefined
      this.#of.onWritten(written)
      if (!wasAdmitted) this.self?.listener.onAdmitted()
      if (written.outcome === 'registered') this.#shared.sessions.hurry(this)
      return undefined
    } catch (error) {
      this.#isDue = true
      this.#at ??= at
      return error
    } finally {
      this.#tried = verdict
    }
  }

  /** Returns the time until the next try. */
  #onFailure(error: unknown, failures: number): number {
    const known = error instanceof RollcallError ? error : undefined
    const { record } = this.#writer
    const retryInMs = Math.max(backoffMs(failures, Math.random()), known?.retryAfterMs ?? 0)
    if (this.self !== undefined && !record.isAdmitted) {
      if (known?.retryable) {
        this.self.listener.onRetry(known, retryInMs)
        return retryInMs
      }
      this.#stop.abort()
      this.self.listener.onEnd({ error })
      return 0
    }
    if (known !== undefined && record.isAdmitted && record.isEnd(known)) {
      this.#onEnd(known)
      return 0
    }
    const next = known?.code === 'unauthenticated' || known?.code === 'forbidden' ? this.#of.onDenied?.() : undefined
    if (next !== undefined) this.#writer.reset(next)
    const code = known === undefined || known.retryable ? '' : ` (${known.code})`
    const detail = `not written to the registry: ${messageOf(error)}${code}`
    // What may pass concerns all entries alike, and is reported once.
    if (known?.retryable) this.#shared.emit({ kind: 'problem', detail })
    else if (this.#lastRefusal !== (known?.code ?? detail))
      this.#of.warn(
        `${detail}; ${known?.code === 'service_not_found' ? 'a restart of the watcher creates it again' : 'it is tried again'}`,
      )
    if (!known?.retryable) this.#lastRefusal = known?.code ?? detail
    return retryInMs
  }
}
