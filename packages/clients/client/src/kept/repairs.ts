/** Retries the write of a record until a node has the wanted fields or the entity has ended (M9, O9). */
import type { Entity, EntityFields } from '../answers.ts'
import { backoffMs } from '../backoff.ts'
import type { Ensured } from '../client.ts'
import type { Clock, Random } from '../clock.ts'
import { RollcallError } from '../errors.ts'
import type { Refusal } from '../session/events.ts'
import { isAboutFields } from './about-fields.ts'
import type { KeptRecord } from './kept-record.ts'

export interface RepairsInit {
  readonly record: KeptRecord
  /** Read at each write. */
  readonly fields: () => EntityFields
  readonly clock: Clock
  readonly random: Random
  readonly signal: AbortSignal
  readonly warn: (text: string) => void
  readonly onWritten: (outcome: Ensured) => void
  readonly onEnd: (error: RollcallError) => void
}

export class Repairs {
  readonly #init: RepairsInit
  /** What `update` has set. */
  #changes: EntityFields = {}
  /** Writes run one after the other, each with the fields that are wanted when it starts. */
  #queue: Promise<unknown> = Promise.resolve()
  #isQueued = false
  #at: string | undefined
  #failures = 0
  #cancelRetry: () => void = () => undefined
  /** Codes of the refusals since the last write. */
  readonly #warned = new Set<string>()

  constructor(init: RepairsInit) {
    this.#init = init
    init.signal.addEventListener('abort', () => this.#cancelRetry(), { once: true })
  }

  /** Compares and repairs the record, first at the node `at`. */
  request(at: string | undefined): void {
    this.#at = at
    if (this.#isQueued) return
    this.#isQueued = true
    void this.#enqueue(() => {
      this.#isQueued = false
      return this.#write({})
    })
  }

  /** Rejects if the first attempt fails. The changes stay wanted unless they were the reason. */
  update(changes: EntityFields): Promise<Entity> {
    return this.#enqueue(() => this.#write(changes))
  }

  /** Warns of a refusal that is no end, once until the next write succeeds. */
  warnOnce({ code, message }: Refusal & { readonly message: string }): void {
    if (this.#warned.has(code)) return
    this.#warned.add(code)
    this.#init.warn(`${code}: ${message}; the program keeps running and trying all nodes`)
  }

  #enqueue(write: () => Promise<Entity>): Promise<Entity> {
    const written = this.#queue.then(write)
    this.#queue = Promise.allSettled([written]).then(() => undefined)
    return written
  }

  async #write(changes: EntityFields): Promise<Entity> {
    const { record, fields, signal, onWritten, onEnd } = this.#init
    const before = this.#changes
    this.#cancelRetry()
    this.#changes = { ...before, ...changes }
    try {
      signal.throwIfAborted()
      const wanted = { ...fields(), ...this.#changes }
      const { outcome, entity } = await record.write(wanted, { signal, ...(this.#at && { at: this.#at }) })
      this.#failures = 0
      this.#warned.clear()
      onWritten(outcome)
      return entity
    } catch (error) {
      if (signal.aborted) throw error
      const refusal = error instanceof RollcallError ? error : new RollcallError('internal_error', String(error))
      const isRejectedChange = isAboutFields(refusal) && Object.keys(changes).length > 0
      if (record.isEnd(refusal)) onEnd(refusal)
      else if (isRejectedChange) this.#changes = before
      else this.warnOnce(refusal)
      this.#retryLater(refusal)
      throw error
    }
  }

  #retryLater({ retryAfterMs = 0 }: RollcallError): void {
    const { clock, random, signal } = this.#init
    if (signal.aborted) return
    const delayMs = Math.max(retryAfterMs, backoffMs(this.#failures++, random.next()))
    this.#cancelRetry = clock.schedule(delayMs, () => this.request(this.#at))
  }
}
