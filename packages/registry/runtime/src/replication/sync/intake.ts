/** Verifies entries and beats that a sync or a look-up brought, and submits the valid ones to the engine. */
import type { Log, Metrics, RegistryInput } from '@rollcall/core'
import type { Delta, NodeId } from '@rollcall/protocol'
import type { FairQueue } from '../../engine/fair-queue.ts'
import type { QueueSelection } from '../../engine/inbox.ts'
import { keysIn, type SignatureVerifier } from '../../engine/signature-verifier.ts'
import { type ContentExchange, namesContents } from '../content-exchange.ts'
import { slices } from './batches.ts'

export interface IntakeInit {
  readonly signatures: SignatureVerifier
  readonly fairQueue: FairQueue
  readonly contents: Pick<ContentExchange, 'complete'>
  readonly log: Log
  readonly metrics: Metrics
  readonly submit: (event: RegistryInput) => boolean
  /** Resolves when everything submitted to these queues has been carried out. */
  readonly settled: (queues: QueueSelection) => Promise<void>
}

type Source = 'sync' | 'fetch' | 'doubts'
type Keys = ReturnType<typeof keysIn> | undefined

/** Entries verified and submitted at a time: verification takes milliseconds. */
const SLICE = 16

export class Intake {
  readonly #init: IntakeInit

  constructor(init: IntakeInit) {
    this.#init = init
  }

  /**
   * Resolves with the valid deltas when they are stored. An invalid one is dropped and logged; it does not affect the others.
   * Clients wait for a `fetch`, so it does not queue behind a sync.
   */
  async accept(deltas: readonly Delta[], from: NodeId, source: Source = 'sync'): Promise<readonly Delta[]> {
    if (deltas.length === 0) return []
    // A fetched heartbeat follows its record, which is not stored yet.
    const keys = source === 'fetch' ? keysIn(deltas) : undefined
    const valid: Delta[] = []
    for (const slice of slices(deltas, SLICE)) {
      await this.#init.fairQueue.next(from)
      valid.push(...(await this.#submit(slice, { from, source, keys })))
    }
    await this.#init.settled(source === 'fetch' ? 'clients' : 'both')
    return valid
  }

  async #submit(
    deltas: readonly Delta[],
    { from, source, keys }: { readonly from: NodeId; readonly source: Source; readonly keys: Keys },
  ): Promise<readonly Delta[]> {
    const { signatures, submit, metrics, log } = this.#init
    const verifications = await Promise.all(deltas.map((delta) => signatures.verifyDelta(delta, keys)))
    const valid = deltas.filter((_, i) => verifications[i] === 'valid')
    const invalid = deltas.find((_, i) => verifications[i] === 'invalid')
    if (invalid !== undefined) log.warn('dropped an entry with an invalid signature', { from, id: invalid.id })
    if (valid.length === 0) return valid
    if (valid.some(namesContents)) await this.#init.contents.complete(valid, from)
    if (!submit({ type: 'deltas', deltas: valid, from, source })) throw new Error('the inbox is full')
    metrics.count('sync_repairs_total', {}, valid.length)
    return valid
  }
}
