/** Verifies signatures of clients and peers before their events enter the inbox (I3, G3). */
import type { RegistryState } from '@rollcall/core'
import {
  type BeatDelta,
  beatCheck,
  type Delta,
  type EntityId,
  type Entry,
  entryBytes,
  equalBeats,
  equalBytes,
  formatOf,
  ok,
  type Result,
  recordIn,
  type SignatureCheck,
  type Verifier,
} from '@rollcall/protocol'

/** `unknown`: a beat of an entity whose record, and therefore whose key, this node does not hold. */
export type Verification = 'valid' | 'invalid' | 'unknown'

export class SignatureVerifier {
  readonly #verifier: Verifier
  readonly #state: RegistryState

  constructor(verifier: Verifier, state: RegistryState) {
    this.#verifier = verifier
    this.#state = state
  }

  /** Returns true if the signature covers one of the messages: clients sign more than one form. */
  async verify({ publicKey, messages, signature }: SignatureCheck): Promise<boolean> {
    for (const message of messages) {
      if (await this.#verifier.verify(publicKey, message, signature)) return true
    }
    return false
  }

  async verifyAll(checks: Result<readonly SignatureCheck[]>): Promise<boolean> {
    if (!checks.ok) return false
    const answers = await Promise.all(checks.value.map((check) => this.verify(check)))
    return answers.every(Boolean)
  }

  /**
   * Verifies a delta of a peer. Skips signatures that this node already verified. `keys`: public keys of records in the
   * same message.
   */
  async verifyDelta(delta: Delta, keys: ReadonlyMap<EntityId, Uint8Array> = NO_KEYS): Promise<Verification> {
    // The signature of the gossip message covers these, and their time decides whether they apply (L6, U3).
    if (delta.kind === 'silence' || delta.kind === 'suspicion') return 'valid'
    const held = this.#state.entities.get(delta.id)?.entry
    if (delta.kind === 'beat') return this.#verifyBeat(delta, recordIn(held)?.publicKey ?? keys.get(delta.id))
    const { id, entry, beat } = delta
    if (beat !== undefined && (await this.#verifyBeat({ id, beat }, recordIn(entry)?.publicKey)) === 'invalid')
      return 'invalid'
    return (await this.verifyAll(checksBeyond(entry, held))) ? 'valid' : 'invalid'
  }

  async #verifyBeat(
    { id, beat }: Pick<BeatDelta, 'id' | 'beat'>,
    publicKey: Uint8Array | undefined,
  ): Promise<Verification> {
    if (publicKey === undefined) return 'unknown'
    const newest = this.#state.entities.get(id)?.live.newest
    if (newest !== undefined && equalBeats(newest, beat)) return 'valid'
    return (await this.verify(beatCheck(beat, id, publicKey))) ? 'valid' : 'invalid'
  }
}

/** Returns the public keys of the records in a message, to verify beats in the same message. */
export const keysIn = (deltas: readonly Delta[]): ReadonlyMap<EntityId, Uint8Array> => {
  const keys = new Map<EntityId, Uint8Array>()
  for (const delta of deltas) {
    const record = delta.kind === 'entry' ? recordIn(delta.entry) : undefined
    if (record !== undefined) keys.set(record.id, record.publicKey)
  }
  return keys
}

/** Returns the signatures of `entry` that were not already verified as part of `held`. */
const checksBeyond = (entry: Entry, held: Entry | undefined): Result<readonly SignatureCheck[]> => {
  if (held !== undefined && equalBytes(entryBytes(held), entryBytes(entry))) return ok([])
  const checks = formatOf(entry).checks(entry)
  if (!checks.ok || held === undefined) return checks
  const verified = formatOf(held).checks(held)
  if (!verified.ok) return checks
  return ok(checks.value.filter((check) => !verified.value.some((one) => isSame(one, check))))
}

const isSame = (one: SignatureCheck, other: SignatureCheck): boolean =>
  equalBytes(one.signature, other.signature) &&
  equalBytes(one.publicKey, other.publicKey) &&
  one.messages.length === other.messages.length &&
  one.messages.every((message, at) => equalBytes(message, other.messages[at] ?? NOTHING))

const NOTHING = new Uint8Array()
const NO_KEYS: ReadonlyMap<EntityId, Uint8Array> = new Map()
