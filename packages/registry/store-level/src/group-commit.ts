/**
 * Group commit: only one write to the disk is in progress, and all batches that arrive meanwhile form the next group.
 *
 * A sync costs the same for one operation as for a thousand. A thousand concurrent callers therefore wait for two
 * syncs, not for a thousand. No delay is needed to collect a group, because the current sync provides it.
 *
 * Invariants:
 * 1. Batches reach the disk in the order of `push`, each within a single commit, and settle in that order.
 * 2. A durable batch resolves after a sync that covers it and all earlier batches.
 * 3. A failed commit rejects only the callers whose batches it contained.
 * 4. `QUEUE_BYTES_MAX` limits the size of the queue.
 *
 * Durable and other batches share groups. The others then wait for an unnecessary sync, which is cheaper than a second
 * write. Alternative considered: separate queues, which would have to preserve the order between them.
 */
import { type Metrics, StoreError } from '@rollcall/core'
import { GROUP_BYTES_MAX, GROUP_OPS_MAX, OVERHEAD_BYTES, QUEUE_BYTES_MAX } from './constants.ts'
import type { LevelOp } from './level-types.ts'

/** Destination of the groups. Calls never overlap. */
export interface CommitTarget {
  /**
   * Applies all operations or none. With `sync`, they survive a power failure once the promise resolves; earlier
   * commits may not.
   */
  commit(ops: readonly LevelOp[], options: { readonly sync: boolean }): Promise<void>
  /** Resolves when all earlier commits survive a power failure. */
  sync(): Promise<void>
}

interface Waiting {
  readonly ops: readonly LevelOp[]
  readonly durable: boolean
  readonly sizeBytes: number
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

export class GroupCommit {
  readonly #target: CommitTarget
  readonly #metrics: Metrics | undefined
  #queue: Waiting[] = []
  #queuedBytes = 0
  #running: Promise<void> | undefined
  /** True if the last successful commit is not covered by a sync. */
  #unsynced = false

  constructor(target: CommitTarget, metrics?: Metrics) {
    this.#target = target
    this.#metrics = metrics
  }

  /**
   * Queues a batch.
   * @throws StoreError `unavailable` if the queue is full or the write fails.
   */
  push(ops: readonly LevelOp[], durable: boolean): Promise<void> {
    const sizeBytes = sizeOf(ops)
    if (this.#queue.length > 0 && this.#queuedBytes + sizeBytes > QUEUE_BYTES_MAX) {
      this.#metrics?.count('dropped_total', { queue: 'store', reason: 'full' })
      const message = `write queue full: ${this.#queuedBytes} of ${QUEUE_BYTES_MAX} bytes in use`
      return Promise.reject(new StoreError('unavailable', message))
    }
    return new Promise((resolve, reject) => {
      this.#queue.push({ ops, durable, sizeBytes, resolve, reject })
      this.#queuedBytes += sizeBytes
      this.#gaugeQueue()
      this.#running ??= this.#run()
    })
  }

  /** Resolves when all queued batches have settled. */
  async idle(): Promise<void> {
    await this.#running
  }

  async #run(): Promise<void> {
    // Waits one microtask, so that all writes issued in the same task join the first group.
    await Promise.resolve()
    while (this.#queue.length > 0) await this.#commit(this.#takeGroup())
    this.#running = undefined
  }

  #takeGroup(): readonly Waiting[] {
    let count = 0
    let ops = 0
    let sizeBytes = 0
    for (const waiting of this.#queue) {
      ops += waiting.ops.length
      sizeBytes += waiting.sizeBytes
      if (count > 0 && (ops > GROUP_OPS_MAX || sizeBytes > GROUP_BYTES_MAX)) break
      this.#queuedBytes -= waiting.sizeBytes
      count++
    }
    const group = this.#queue.splice(0, count)
    this.#gaugeQueue()
    return group
  }

  async #commit(group: readonly Waiting[]): Promise<void> {
    try {
      await this.#writeGroup(
        group.flatMap(({ ops }) => ops),
        group.some(({ durable }) => durable),
      )
      for (const { resolve } of group) resolve()
    } catch (error) {
      for (const { reject } of group) reject(error)
    }
  }

  async #writeGroup(ops: readonly LevelOp[], sync: boolean): Promise<void> {
    // A commit with `sync` covers only itself (see sync-logs.ts), so earlier commits are synced first.
    if (sync && this.#unsynced) {
      await this.#target.sync()
      this.#unsynced = false
    }
    if (ops.length === 0) return
    await this.#target.commit(ops, { sync })
    this.#unsynced = !sync
  }

  #gaugeQueue(): void {
    this.#metrics?.gauge('queue_length', this.#queue.length, { queue: 'store' })
  }
}

function sizeOf(ops: readonly LevelOp[]): number {
  let sizeBytes = OVERHEAD_BYTES
  for (const op of ops) sizeBytes += OVERHEAD_BYTES + op.key.length + (op.type === 'put' ? op.value.length : 0)
  return sizeBytes
}
