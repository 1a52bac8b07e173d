/**
 * Runs engine steps one at a time. Events wait in a bounded inbox. A synchronous step processes a batch of them, then
 * its effects are applied in order: persist, publish, reindex, observe, answer. The next step waits for this, so
 * everything that was published or answered is in the store.
 *
 * If a step throws, the state in memory is undefined. The loop then stops, and `onFault` must end the process. A
 * restart restores every acknowledged write from disk.
 *
 * If a store write fails, the loop retries the batch until it succeeds. The decisions of the step are never rolled
 * back. Meanwhile `failing` is set, the API rejects writes, and clients that wait are told why.
 */
import {
  type AuditHead,
  type Clock,
  type DormantLookups,
  dormantIdsFor,
  type Effects,
  type Log,
  type Metrics,
  type RegistryInput,
  type RegistryState,
  type Store,
  step,
} from '@rollcall/core'
import { DormantStore } from './dormant-store.ts'
import { Inbox, type QueueSelection } from './inbox.ts'
import { workOf } from './work-of.ts'

export interface LoopInit {
  readonly state: RegistryState
  readonly store: Store
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly inboxMax: number
  /** Applies all effects after persist, in order. Must not throw. */
  readonly applyEffects: (effects: Effects) => void
  /** Called once if a step throws. The process must then exit. */
  readonly onFault: (error: unknown) => void
}

const RETRY_MS = 1_000
const NO_LOOKUPS: DormantLookups = new Map()

/** The error itself has paths of this machine, so only the log gets it. */
const causeOf = (error: unknown): string =>
  /no space left|quota exceeded/i.test(String(error))
    ? 'the disk of this node is full'
    : 'the disk of this node is full or faulty (its log has the error)'

export class Loop {
  readonly #init: LoopInit
  readonly #inbox: Inbox
  readonly #dormant: DormantStore
  #running: Promise<void> | undefined
  #stopped = false
  /** Callers of `unlessFailing`. Each step replaces the list, because V8 would keep what a set once had (decision 014). */
  #waiting: { isDone: boolean; readonly giveUp: () => void }[] = []
  /** Reason why no writes are accepted; undefined if the engine works. Anonymous callers may read it. */
  failing: string | undefined
  /** Latest audit head that survives a power failure. Only this one may be published to peers (A1). */
  durableAuditHead: AuditHead

  constructor(init: LoopInit) {
    this.#init = init
    this.#inbox = new Inbox(init.inboxMax, (event) => workOf(event, init.state.entities))
    this.#dormant = new DormantStore(init)
    this.durableAuditHead = init.state.auditHead
  }

  /** Queues an event. Returns false and counts a drop if the inbox is full. */
  submit(event: RegistryInput): boolean {
    if (this.#stopped || !this.#inbox.add(event)) {
      this.#init.metrics.count('dropped_total', { queue: 'inbox', reason: this.#stopped ? 'stopped' : 'full' })
      return false
    }
    this.#running ??= this.#run()
    return true
  }

  get length(): number {
    return this.#inbox.length
  }

  /** Resolves when all events submitted to these queues before this call are processed. */
  settled(queues: QueueSelection): Promise<void> {
    return this.#inbox.settled(queues)
  }

  /** Resolves with the result of `work`, or with undefined as soon as the store fails. The work itself continues. */
  unlessFailing<T>(work: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const waiter = { isDone: false, giveUp: () => resolve(undefined) }
      if (this.failing === undefined) this.#waiting.push(waiter)
      else waiter.giveUp()
      work.then(resolve, reject).finally(() => {
        waiter.isDone = true
      })
    })
  }

  /** Rejects further events. Resolves when the queued ones are processed or a store write fails. */
  async stop(): Promise<void> {
    this.#stopped = true
    while (this.#running !== undefined) await this.#running
  }

  async #run(): Promise<void> {
    // Events submitted during the current task share the step and its disk write.
    await Promise.resolve()
    while (this.#inbox.length > 0) {
      const events = this.#inbox.take()
      this.#init.metrics.gauge('queue_length', this.#inbox.length, { queue: 'inbox' })
      // Read between two steps, when memory and store agree. A tombstone could otherwise be missed while it is purged.
      const ids = dormantIdsFor(this.#init.state, events)
      const dormant = ids.length === 0 ? NO_LOOKUPS : await this.#retried('read', () => this.#dormant.lookUp(ids))
      if (dormant === undefined) break
      const effects = this.#decide(events, dormant)
      if (effects === undefined || !(await this.#persist(effects))) break
      this.#init.applyEffects(effects)
      this.#inbox.done(events)
      this.#waiting = this.#waiting.filter(({ isDone }) => !isDone)
    }
    this.#running = undefined
  }

  /** Returns undefined if the step throws; the loop then stops. */
  #decide(events: readonly RegistryInput[], dormant: DormantLookups): Effects | undefined {
    const { state, clock, log, metrics, onFault } = this.#init
    try {
      return step(state, events, { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs(), dormant })
    } catch (error) {
      log.error('engine step failed; the process must restart from the store', {
        error,
        events: events.map((event) => event.type),
      })
      metrics.count('dropped_total', { queue: 'inbox', reason: 'step_failed' }, events.length + this.#inbox.clear())
      this.failing = 'engine step failed; the process must restart'
      this.#stopped = true
      onFault(error)
      return undefined
    }
  }

  async #persist({ store: batch, durable }: Effects): Promise<boolean> {
    if (batch.length === 0) return true
    const isWritten = await this.#retried('write', async () => {
      await this.#init.store.write(batch, { durable })
      // The store keeps the order of batches, so a durable batch makes all earlier links durable.
      if (durable) this.durableAuditHead = this.#init.state.auditHead
      return true
    })
    return isWritten ?? false
  }

  /** Repeats an access to the store until it succeeds. Resolves with undefined if the loop stops before. */
  async #retried<T>(access: 'read' | 'write', work: () => Promise<T>): Promise<T | undefined> {
    const { log, clock } = this.#init
    for (;;) {
      try {
        const result = await work()
        if (this.failing !== undefined) log.info(`store ${access}s succeed again; accepting new writes`)
        this.failing = undefined
        return result
      } catch (error) {
        if (this.failing === undefined) log.error(`store ${access} failed; retrying, rejecting new writes`, { error })
        this.failing = `store ${access} failed: ${causeOf(error)}`
        for (const { giveUp } of this.#waiting.splice(0)) giveUp()
        if (this.#stopped) return undefined
        await new Promise<void>((resolve) => clock.schedule(RETRY_MS, resolve))
      }
    }
  }
}
