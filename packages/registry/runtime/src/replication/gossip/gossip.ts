/**
 * Publishes and receives transitions (G1–G4). Batches, signs and numbers outgoing messages, and verifies incoming ones
 * before they are forwarded.
 */
import type { Clock, Log, Mesh, Metrics, RegistryInput, RegistryState, ValidationResult } from '@rollcall/core'
import {
  type Delta,
  decodeTransitions,
  type Envelope,
  encodeTransitions,
  envelopeCheck,
  isServiceId,
  LIMITS,
  type MemberSigner,
  type NodeId,
  openEnvelope,
  sealEnvelope,
  type Transitions,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { FairQueue } from '../../engine/fair-queue.ts'
import { keysIn, type SignatureVerifier, type Verification } from '../../engine/signature-verifier.ts'
import type { ContentExchange } from '../content-exchange.ts'
import type { Membership } from '../membership.ts'
import { slices } from '../sync/batches.ts'
import type { EarlyBeats } from './early-beats.ts'
import type { GapDetector } from './gap-detector.ts'
import { Outbox } from './outbox.ts'

export interface GossipInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly signer: MemberSigner
  readonly membership: Membership
  readonly signatures: SignatureVerifier
  readonly fairQueue: FairQueue
  readonly gaps: GapDetector
  readonly earlyBeats: Pick<EarlyBeats, 'add'>
  readonly contents: Pick<ContentExchange, 'complete' | 'missingFor'>
  readonly batchWindowMs: number
  readonly bytesMax: number
  readonly submit: (event: RegistryInput) => boolean
  readonly fetch: (id: Delta['id'], from: NodeId) => void
}

/** Sent messages kept for retransmission. */
const KEPT_MESSAGES_MAX = 512
/** Deltas that wait for a download. Sync repairs what is dropped beyond that. */
const WAITING_FOR_CONTENTS_MAX = 20_000
/** Bytes reserved in a message for run, number, time, origin, signature and certificate. */
const HEAD_BYTES = 512

export class Gossip {
  readonly #init: GossipInit
  readonly #outbox: Outbox
  readonly #sent = new LruMap<number, Uint8Array>(KEPT_MESSAGES_MAX)
  #cancelWindow: (() => void) | undefined
  #waitingForContents = 0
  /** Number of the last message sent in this run. */
  number = 0
  readonly run: number

  constructor(init: GossipInit) {
    this.#init = init
    this.#outbox = new Outbox({ bytesMax: init.bytesMax - HEAD_BYTES, countMax: LIMITS.gossipEntriesMax })
    this.run = init.state.run
  }

  /**
   * Publishes deltas. The first is sent at once and opens a batch window; those that follow within it share messages.
   * Set `more` if further deltas follow immediately, so that messages are filled first.
   */
  announce(deltas: readonly Delta[], { more }: { readonly more: boolean } = { more: false }): void {
    for (const delta of deltas) {
      this.#outbox.add(delta)
      if (this.#outbox.exceedsGroup) this.#send(this.#outbox.takeGroup())
    }
    if (this.#cancelWindow !== undefined || this.#outbox.size === 0) return
    if (more) this.#openWindow()
    else this.#sendWaiting()
  }

  /** Sends all deltas that wait for the end of the window. */
  flush(): void {
    this.#cancelWindow?.()
    this.#cancelWindow = undefined
    while (this.#outbox.size > 0) this.#send(this.#outbox.takeGroup())
  }

  #sendWaiting(): void {
    if (this.#outbox.size === 0) return
    this.flush()
    this.#openWindow()
  }

  #openWindow(): void {
    this.#cancelWindow = this.#init.clock.schedule(this.#init.batchWindowMs, () => {
      this.#cancelWindow = undefined
      this.#sendWaiting()
    })
  }

  #send(deltas: readonly Delta[]): void {
    const { clock, mesh, metrics, signer } = this.#init
    this.number++
    const sentAtMs = Math.floor(clock.wallMs())
    const payload = encodeTransitions({ run: this.run, number: this.number, sentAtMs, deltas }, mesh.nodeId)
    const message = sealEnvelope('transitions', payload, signer)
    // A copy, because the encoder returns a part of a larger buffer.
    this.#sent.set(this.number, message.slice())
    mesh.publish('rollcall/transitions/1', message)
    metrics.count('gossip_messages_total', { direction: 'out', outcome: 'sent' })
  }

  /** Yields the messages of `run` with numbers `from` to `to`. Stops at the first that is no longer kept. */
  *sealed(run: number, from: number, to: number): Generator<Uint8Array> {
    if (run !== this.run) return
    for (let number = from; number <= to; number++) {
      const message = this.#sent.peek(number)
      if (message === undefined) return
      yield message
    }
  }

  /** Validates a message and submits its deltas (G3). Returns `reject` only for provably invalid messages. */
  async receive(message: Uint8Array): Promise<ValidationResult> {
    const verdict = await this.#validate(message)
    this.#init.metrics.count('gossip_messages_total', { direction: 'in', outcome: verdict })
    return verdict
  }

  async #validate(message: Uint8Array): Promise<ValidationResult> {
    const { mesh, signatures, membership } = this.#init
    const envelope = openEnvelope(message)
    if (!envelope.ok || envelope.value.type !== 'transitions') return 'reject'
    if (envelope.value.origin === mesh.nodeId) return 'ignore'
    if (!(await membership.admits(envelope.value.origin, envelope.value.certificate))) return 'reject'
    if (!(await signatures.verify(envelopeCheck(envelope.value)))) return 'reject'
    const transitions = decodeTransitions(envelope.value.payload, envelope.value.origin)
    if (!transitions.ok) return 'reject'
    const { origin } = envelope.value
    const { skipped } = transitions.value
    if (skipped > 0) this.#init.metrics.count('dropped_total', { queue: 'deltas', reason: 'unknown_kind' }, skipped)
    this.#init.gaps.arrived(origin, transitions.value.run, transitions.value.number)
    if (!this.#init.state.isEdge()) return this.#submitDeltas(envelope.value, transitions.value)
    // An edge node verifies only the entities that it holds, so it must not forward the message (F3).
    const { entities, services } = this.#init.state
    const deltas = transitions.value.deltas.filter(
      ({ id }) => entities.has(id) || (isServiceId(id) && services.instances(id).size > 0),
    )
    const verdict = await this.#submitDeltas(envelope.value, { ...transitions.value, deltas })
    return verdict === 'accept' ? 'ignore' : verdict
  }

  async #submitDeltas({ origin }: Envelope, { deltas, sentAtMs }: Transitions): Promise<ValidationResult> {
    const { state, clock, metrics, signatures, fairQueue, fetch, log, earlyBeats } = this.#init
    const verifications: Verification[] = []
    const keys = keysIn(deltas)
    for (const slice of slices(deltas, SLICE)) {
      // A single delta skips the queue to keep its latency low.
      if (deltas.length > 1) await fairQueue.next(origin)
      verifications.push(...(await Promise.all(slice.map((delta) => signatures.verifyDelta(delta, keys)))))
    }
    const invalid = verifications.indexOf('invalid')
    if (invalid >= 0) {
      log.warn('rejected a gossip message: an entry has an invalid signature', { origin, id: deltas[invalid]?.id })
      return 'reject'
    }
    for (const [i, delta] of deltas.entries()) {
      if (verifications[i] !== 'unknown' || delta.kind !== 'beat') continue
      earlyBeats.add(delta, origin)
      const held = state.entities.get(delta.id)?.entry
      // A node that is full could not store the fetched entry (B3).
      if (held === undefined ? !state.isFull : held.kind === 'tombstone') fetch(delta.id, origin)
    }
    const valid = deltas.filter((_, i) => verifications[i] === 'valid')
    if (valid.length === 0) return 'ignore'
    const ageMs = clock.wallMs() - sentAtMs
    metrics.observe('gossip_propagation_seconds', Math.max(0, ageMs) / 1000)
    const { contents } = this.#init
    const incomplete = new Set(valid.flatMap((delta) => (contents.missingFor(delta).length > 0 ? [delta.id] : [])))
    if (incomplete.size === 0) return this.#submit(valid, origin) ? 'accept' : 'ignore'
    // The message is forwarded meanwhile. The beats of these entities wait for their records.
    const waiting = valid.filter(({ id }) => incomplete.has(id))
    this.#submitWithContents(waiting, origin)
    this.#submit(
      valid.filter(({ id }) => !incomplete.has(id)),
      origin,
    )
    return 'accept'
  }

  /** Returns false if the inbox took nothing. */
  #submitWithContents(deltas: readonly Delta[], origin: NodeId): void {
    const { contents, metrics } = this.#init
    if (this.#waitingForContents + deltas.length > WAITING_FOR_CONTENTS_MAX) {
      metrics.count('dropped_total', { queue: 'contents', reason: 'full' }, deltas.length)
      return
    }
    this.#waitingForContents += deltas.length
    void contents.complete(deltas, origin).then(() => {
      this.#waitingForContents -= deltas.length
      this.#submit(deltas, origin)
    })
  }

  #submit(deltas: readonly Delta[], from: NodeId): boolean {
    const taken = Array.from(slices(deltas, SLICE), (slice) =>
      this.#init.submit({ type: 'deltas', deltas: slice, from, source: 'gossip' }),
    )
    return taken.includes(true)
  }
}

/** Deltas verified and submitted at a time. Processing a full message at once would block the event loop too long. */
const SLICE = 16
