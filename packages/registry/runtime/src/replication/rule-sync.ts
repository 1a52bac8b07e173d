/**
 * Gives every node all rules (Q3). Each report has their fingerprint. A node that sees another one finds the changes that it lacks
 * with the reconciliation of the entries (S1), and fetches them. Nothing is pushed, so a new rule and a missed one take the same way.
 */
import {
  answerMessage,
  type Clock,
  compareKeys,
  differencesIn,
  type InPieces,
  type ListedItem,
  type Log,
  type Mesh,
  nextMessage,
  openingMessage,
  type Range,
  type RegistryInput,
  type RegistryState,
} from '@rollcall/core'
import {
  CHILD_LIMITS,
  decodeRule,
  decodeWith,
  type EntityId,
  encode,
  equalBytes,
  LIMITS,
  type NodeId,
  type Result,
  RULE_LIMITS,
  ruleChecks,
  type SignedRule,
} from '@rollcall/protocol'
import type { QueueSelection } from '../engine/inbox.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import { CONFIRM_MS } from './confirmations.ts'
import { decodeSync, encodeSync, type SyncMessage } from './sync/messages.ts'

export interface RuleSyncInit {
  readonly state: RegistryState
  readonly clusterKey: Uint8Array
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly signatures: SignatureVerifier
  readonly submit: (event: RegistryInput) => boolean
  readonly settled: (queues: QueueSelection) => Promise<void>
  readonly unlessFailing: <T>(work: Promise<T>) => Promise<T | undefined>
}

const TIMEOUT_MS = 5_000
const ANSWER_BYTES = 256 * 1024
const ANSWER_BYTES_MAX: number = ANSWER_BYTES + LIMITS.gossipBytesMax + 1024
/** Both sides of a partition can reach the limit, so a node takes more from peers than from callers. */
const CHANGES_MAX: number =
  4 *
  (RULE_LIMITS.rulesMax +
    RULE_LIMITS.reserve +
    RULE_LIMITS.accountsMax +
    RULE_LIMITS.recordsMax +
    2 * CHILD_LIMITS.placesMax)
const ROUNDS_MAX = 2_000

/** Empty without rules, so that it equals that of a node which knows none. */
export const digestOfRules = ({ rules }: RegistryState): Uint8Array =>
  rules.items.count === 0 ? new Uint8Array() : rules.items.fingerprint()

export class RuleSync {
  readonly #init: RuleSyncInit
  readonly #running = new Map<NodeId, Promise<boolean>>()
  readonly #queued = new Map<NodeId, Promise<boolean>>()

  constructor(init: RuleSyncInit) {
    this.#init = init
  }

  /** Resolves with false if this node may still lack rules of the peer. Never rejects. */
  async compare(peer: NodeId, digest: Uint8Array): Promise<boolean> {
    const { state } = this.#init
    return digest.length === 0 || state.isEdge(peer) || equalBytes(digest, digestOfRules(state)) || this.#pull(peer)
  }

  /** Asks the connected peers to fetch the rules of this node now. Resolves with those that have done so. */
  async spread(): Promise<readonly NodeId[]> {
    const peers = this.#init.mesh.connectedPeers()
    const asked = await Promise.allSettled(
      peers.map((peer) => this.#ask(peer, { type: 'hello', ranges: [] }, CONFIRM_MS)),
    )
    return peers.filter((_, at) => asked[at]?.status === 'fulfilled')
  }

  /** Rejects if the request is malformed, or if it asks for a fetch that fails. */
  async answer(body: Uint8Array, from: NodeId): Promise<Uint8Array> {
    const { state } = this.#init
    const request = orThrow(decodeSync(body))
    if (request.type === 'ranges')
      return encodeSync({ type: 'ranges', ranges: whole(answerMessage(state.rules.items, request.ranges)) })
    if (request.type === 'get') return this.#changesFor(request.wanted)
    if (request.type === 'hello' && !state.isEdge(from) && (await this.#pull(from)) && (await this.#isStored()))
      return body
    throw new Error('the rules were not fetched')
  }

  /** Answers the first ids in order, with null for a change that was replaced meanwhile. */
  #changesFor(wanted: readonly EntityId[]): Uint8Array {
    const changes: (Uint8Array | null)[] = []
    for (let [at, bytes] = [0, 0]; at < wanted.length && bytes < ANSWER_BYTES; at++) {
      const change = this.#init.state.rules.change(wanted[at] as EntityId)
      changes.push(change?.bytes ?? null)
      bytes += change?.bytes.length ?? 0
    }
    return encode([changes])
  }

  /** A fetch that is under way may be past the newest change, so all who ask meanwhile share the next one. */
  #pull(peer: NodeId): Promise<boolean> {
    const running = this.#running.get(peer)
    if (running !== undefined) {
      const next = this.#queued.get(peer) ?? running.then(() => this.#queued.delete(peer)).then(() => this.#pull(peer))
      this.#queued.set(peer, next)
      return next
    }
    const pulled = this.#fetchAll(peer)
      .then(
        () => true,
        (error: unknown) => this.#init.log.debug('fetching rules failed', { peer, error }) ?? false,
      )
      .finally(() => this.#running.delete(peer))
    this.#running.set(peer, pulled)
    return pulled
  }

  /** The oldest come first: approval is turned on after the approvals of what runs. */
  async #fetchAll(peer: NodeId): Promise<void> {
    for (let isComplete = false, tries = 0; !isComplete; tries++) {
      if (tries === 3) throw new Error('the rules of the peer keep changing')
      const wanted = (await this.#missing(peer)).sort(compareKeys).map(({ id }) => id)
      isComplete = true
      while (wanted.length > 0) {
        const answer = await this.#ask(peer, { type: 'get', wanted: wanted.slice(0, LIMITS.syncEntriesMax) })
        const changes = orThrow(readChanges(answer))
        if (changes.length === 0) throw new Error('the peer has answered with no rule')
        wanted.splice(0, changes.length)
        isComplete &&= !changes.includes(undefined)
        await this.#take(changes.flatMap((bytes) => (bytes ? orThrow(decodeRule(bytes)) : [])))
      }
    }
  }

  async #missing(peer: NodeId): Promise<ListedItem[]> {
    const { items } = this.#init.state.rules
    const missing: ListedItem[] = []
    let ranges: readonly Range[] | undefined = openingMessage(items)
    for (let rounds = 0; ranges !== undefined; rounds++) {
      if (rounds === ROUNDS_MAX || missing.length > CHANGES_MAX) throw new Error('the peer has too many rules')
      const answer: SyncMessage = orThrow(decodeSync(await this.#ask(peer, { type: 'ranges', ranges })))
      if (answer.type !== 'ranges') throw new Error(`unexpected answer ${answer.type}`)
      missing.push(...whole(differencesIn(items, answer.ranges)).theirs)
      ranges = whole(nextMessage(items, answer.ranges))
    }
    return missing
  }

  async #take(rules: readonly SignedRule[]): Promise<void> {
    const { state, clusterKey, signatures, submit } = this.#init
    if (state.rules.items.count >= CHANGES_MAX) throw new Error('this node has too many rules')
    const verified = await Promise.all(rules.map((rule) => signatures.verifyAll(ruleChecks(clusterKey, rule))))
    if (verified.includes(false))
      throw new Error('a rule is not signed by a node of this cluster, or a child not by its parent')
    if (!submit({ type: 'rules', rules }) || !(await this.#isStored())) throw new Error('the rules were not stored')
  }

  /** While the disk fails, the rules of the last step are only in memory. */
  async #isStored(): Promise<boolean> {
    const { settled, unlessFailing } = this.#init
    return (await unlessFailing(settled('clients').then(() => true))) ?? false
  }

  #ask(peer: NodeId, message: SyncMessage, timeoutMs = TIMEOUT_MS): Promise<Uint8Array> {
    const options = { timeoutMs, maxResponseBytes: ANSWER_BYTES_MAX }
    return this.#init.mesh.request(peer, '/rollcall/rules/1', encodeSync(message), options)
  }
}

const readChanges = (answer: Uint8Array): Result<readonly (Uint8Array | undefined)[]> =>
  decodeWith('rules', answer, ANSWER_BYTES_MAX, (reader) =>
    reader.list('rules', LIMITS.syncEntriesMax, (items) =>
      items.optional(() => items.bytes('rule', LIMITS.gossipBytesMax)),
    ),
  )

const orThrow = <T>(result: Result<T>): T => {
  if (!result.ok) throw new Error(result.message)
  return result.value
}

/** One message takes a few milliseconds, and rules change rarely, so it needs no pauses. */
const whole = <T>(pieces: InPieces<T>): T => {
  for (let next = pieces.next(); ; next = pieces.next()) if (next.done) return next.value
}
