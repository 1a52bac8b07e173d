/**
 * Distributes the decisions of the operator to every node (C3). Each status contains a fingerprint of the decisions
 * that its node has. If it differs, each side requests the decisions that it lacks.
 */
import type { Change, Clock, Log, Mesh, RegistryInput, RegistryState } from '@rollcall/core'
import {
  ALL_DECISIONS_MAX,
  base16,
  DECISION_BYTES_MAX,
  decisionCheck,
  decodeDecision,
  decodeWith,
  encode,
  equalBytes,
  type Failure,
  fail,
  fromBase16,
  isUnknownKind,
  mayCarryOver,
  type NodeId,
  ok,
  type Rekey,
  type Result,
  type SignedDecision,
} from '@rollcall/protocol'
import { inTime } from '../engine/in-time.ts'
import type { QueueSelection } from '../engine/inbox.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'

export interface DecisionExchangeInit {
  readonly state: RegistryState
  readonly clusterKey: Uint8Array
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly signatures: SignatureVerifier
  readonly submit: (event: RegistryInput) => boolean
  readonly settled: (queues: QueueSelection) => Promise<void>
}

const TIMEOUT_MS = 5_000
/** Decisions that share a write to the disk. */
const TAKEN_AT_ONCE = 32
/** Time for which further decisions wait for that write. A store that fails must not hold up revocations. */
const WRITE_WAIT_MS = 250
const REPEATS_MAX = 3
const ID_BYTES = 16
const REQUEST_BYTES_MAX: number = 64 + ALL_DECISIONS_MAX * (ID_BYTES + 1)
const ANSWER_BYTES = 256 * 1024
const ANSWER_BYTES_MAX: number = ANSWER_BYTES + DECISION_BYTES_MAX + 1024

const FOREIGN = fail('signature_invalid', 'the decision is not signed with the key of this cluster')

export class DecisionExchange {
  readonly #init: DecisionExchangeInit
  readonly #running = new Map<NodeId, Promise<boolean>>()
  /** Peers that have announced another digest since the last request, which may have come too early. */
  readonly #announcing = new Set<NodeId>()
  /** Ids of the decisions that wait for the engine. It takes no step while the store fails. */
  readonly #queued = new Set<string>()
  /** Tokens that verified decisions revoke, whether or not the engine has applied them. */
  readonly #revoked = new Set<string>()
  /** A verified one, whether or not the engine has applied it. */
  #rekey: Rekey | undefined

  constructor(init: DecisionExchangeInit) {
    this.#init = init
  }

  /** Returns true from the moment at which a revocation is verified, also if it cannot be stored (P4). */
  isRevoked(tokenId: string): boolean {
    const { tokens } = this.#init.state.decisions
    if (this.#revoked.has(tokenId) || tokens.isRevoked(tokenId)) return true
    const parentId = tokens.get(tokenId)?.child?.parentId
    return parentId !== undefined && this.#revoked.has(parentId)
  }

  /**
   * Verifies a decision and queues it for the engine.
   *
   * @param problem rejects the decision. Only the holder of the cluster key learns of it.
   */
  async submit(
    bytes: Uint8Array,
    problem?: Failure,
    changes?: () => readonly Change[],
  ): Promise<Result<SignedDecision>> {
    const decision = decodeDecision(bytes)
    if (!decision.ok) return decision
    if (!(await this.#isSignedBy(this.#init.clusterKey, decision.value))) return FOREIGN
    return problem ?? this.#queue(decision.value, changes)
  }

  /** Only a peer can pass on a restriction that it has carried over from the retired key (C10c). */
  async #submitFetched(bytes: Uint8Array): Promise<Result<SignedDecision>> {
    const taken = await this.submit(bytes)
    const rekey = this.#rekey ?? this.#init.state.decisions.rekey
    const [retired] = rekey?.retiredKeys ?? []
    if (taken !== FOREIGN || rekey === undefined || retired === undefined) return taken
    const decision = decodeDecision(bytes)
    return decision.ok && mayCarryOver(rekey, decision.value) && (await this.#isSignedBy(retired, decision.value))
      ? this.#queue(decision.value)
      : taken
  }

  #isSignedBy(key: Uint8Array, decision: SignedDecision): ReturnType<SignatureVerifier['verify']> {
    return this.#init.signatures.verify(decisionCheck(key, decision))
  }

  #queue(decision: SignedDecision, changes?: () => readonly Change[]): Result<SignedDecision> {
    const { state, submit, settled } = this.#init
    if (state.decisions.size >= ALL_DECISIONS_MAX) {
      return fail('rate_limited', `this cluster has ${ALL_DECISIONS_MAX} decisions, the maximum`)
    }
    const { id, tokenId, rekey } = decision
    this.#rekey ??= rekey
    // Comes first, because a failing store also fills the queue.
    if (tokenId !== undefined) this.#revoked.add(tokenId)
    if (this.#queued.has(id)) return ok(decision)
    if (!submit({ type: 'decision', decision, changes: changes?.() })) {
      return fail('storage_unavailable', 'queue full; the decision was not applied, retry later')
    }
    this.#queued.add(id)
    void settled('clients').then(() => this.#queued.delete(id))
    return ok(decision)
  }

  /**
   * Requests missing decisions from a peer whose fingerprint differs or is unknown, and submits them to the engine. Joins a
   * request under way: a node that catches up must not become ready before it knows of tokens and bans. Never rejects, and
   * resolves with false if decisions are still missing that a later request could bring.
   */
  async compare(peer: NodeId, digest: Uint8Array = new Uint8Array()): Promise<boolean> {
    if (equalBytes(digest, this.#init.state.decisions.digest)) return true
    this.#announcing.add(peer)
    const running = this.#running.get(peer) ?? this.#pullAll(peer).finally(() => this.#running.delete(peer))
    this.#running.set(peer, running)
    return running
  }

  async #pullAll(peer: NodeId): Promise<boolean> {
    try {
      for (let repeats = 0; repeats < REPEATS_MAX && this.#announcing.delete(peer); repeats++)
        while ((await this.#pull(peer)) > 0);
      return true
    } catch (error) {
      this.#init.log.debug('fetching decisions failed', { peer, error })
      // A node that has the maximum can never take the others, so it must not wait for them.
      return this.#init.state.decisions.size >= ALL_DECISIONS_MAX
    }
  }

  /** Answers with as many decisions as fit that the request does not list. */
  answer(body: Uint8Array): Uint8Array {
    const request = decodeWith('decisions request', body, REQUEST_BYTES_MAX, (reader) =>
      reader.list('ids', ALL_DECISIONS_MAX, (items) => base16(items.bytesExactly('id', ID_BYTES))),
    )
    if (!request.ok) throw new Error(request.message)
    const known = new Set(request.value)
    const missing: Uint8Array[] = []
    let bytes = 0
    const { decisions } = this.#init.state
    // The policies that count come first, or a node that catches up would follow each earlier one for a moment.
    // Only the names of the retired keys precede them, because a policy can have been carried over.
    const rankOf = ({ id, issuedAtMs, rekey }: SignedDecision): number => {
      if (rekey !== undefined) return -2
      return decisions.policies.current.some((one) => one.id === id) ? -1 : issuedAtMs
    }
    const unknown = [...decisions.all()].filter(({ id }) => !known.has(id))
    for (const decision of unknown.sort((one, other) => rankOf(one) - rankOf(other))) {
      if (bytes > ANSWER_BYTES) break
      missing.push(decision.bytes)
      bytes += decision.bytes.length
    }
    return encode([missing])
  }

  /** Resolves with the number of new decisions. */
  async #pull(peer: NodeId): Promise<number> {
    const { mesh, clock, settled } = this.#init
    const known = this.#knownIds()
    const ids = [...known].map((id) => fromBase16(id))
    const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: ANSWER_BYTES_MAX }
    const answer = await mesh.request(peer, '/rollcall/decisions/1', encode([ids]), options)
    const found = decodeWith('decisions', answer, ANSWER_BYTES_MAX, (reader) =>
      reader.list('decisions', ALL_DECISIONS_MAX, (items) => items.bytes('decision', DECISION_BYTES_MAX)),
    )
    if (!found.ok) throw new Error(found.message)
    const [first] = found.value
    const leading = first && decodeDecision(first)
    if (leading?.ok && leading.value.rekey !== undefined) await this.submit(leading.value.bytes)
    let isQueueFull = false
    for (let at = 0; at < found.value.length; at += TAKEN_AT_ONCE) {
      const part = found.value.slice(at, at + TAKEN_AT_ONCE)
      // A full queue must not hide the revocations that follow. The next comparison requests the decision again.
      for (const taken of await Promise.all(part.map((bytes) => this.#submitFetched(bytes)))) {
        if (taken.ok || isUnknownKind(taken)) continue
        if (taken.code !== 'storage_unavailable') throw new Error(taken.message)
        isQueueFull = true
      }
      await inTime(clock, WRITE_WAIT_MS, settled('both'))
    }
    const added = this.#knownIds().size - known.size
    if (added === 0 && isQueueFull) throw new Error('the queue of the engine is full')
    return added
  }

  #knownIds(): ReadonlySet<string> {
    return new Set([...[...this.#init.state.decisions.all()].map(({ id }) => id), ...this.#queued])
  }
}
