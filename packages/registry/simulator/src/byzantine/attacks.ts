/** Attacks of a Byzantine peer. Each uses gossip that the peer has seen and its own key, never the key of another party. */
import {
  type Beat,
  type Delta,
  developerProofBytes,
  type EntityId,
  encodeStatus,
  encodeTransitions,
  entryDelta,
  formatKey,
  formatSignature,
  isJsonObject,
  type Json,
  type JsonObject,
  LIMITS,
  type MemberSigner,
  makeRecord,
  makeTombstone,
  type NodeId,
  nativeOperationBytes,
  nativePayload,
  nodeIdOf,
  type Operation,
  operationsOf,
  parseJsonObject,
  type Report,
  sealEnvelope,
  signAuditHead,
  tombstoneFields,
} from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import type { SentMessage } from '../network/sim-network.ts'
import { pick } from '../random.ts'
import { deltasOf, type GossipArchive } from './gossip-archive.ts'
import { falseReport } from './reports.ts'

/** Message of an attack and how it is sent: as gossip, as entries of a sync, as raw bytes, as a report or as an API request. */
export type Attack =
  | {
      readonly way: 'gossip'
      readonly topic: SentMessage['topic']
      readonly bytes: Uint8Array
      readonly about?: EntityId
    }
  | { readonly way: 'push'; readonly deltas: readonly Delta[]; readonly about?: EntityId }
  | { readonly way: 'raw'; readonly body: Uint8Array }
  | { readonly way: 'report'; readonly report: Report }
  /** An API request, which anyone who can reach a node may send. */
  | { readonly way: 'request'; readonly request: SubmittedRequest }

/** Request of an owner to a node. */
export interface SubmittedRequest {
  readonly id: EntityId
  readonly operation: Operation
  readonly atMs: number
}

export interface AttackContext {
  readonly signer: MemberSigner
  readonly nodes: readonly NodeId[]
  readonly gossip: GossipArchive
  readonly sent: readonly SentMessage[]
  /** Earlier requests of entity owners, oldest first. */
  readonly requests: readonly SubmittedRequest[]
  readonly nowMs: number
  readonly random: SeededRandom
  readonly skewMs: number
  readonly thresholdMs: number
  /** Newest accepted beat of each entity. Members of the cluster see every beat. */
  readonly newestBeats: ReadonlyMap<EntityId, Beat>
  readonly trueMs: number
  /** Number of the next message. */
  readonly number: number
}

const RUN = 1
const TRANSITIONS = 'rollcall/transitions/1'

const publish = (attacker: AttackContext, deltas: readonly Delta[]): Attack => {
  const { number, signer } = attacker
  const message = { run: RUN, number, sentAtMs: Math.floor(attacker.trueMs), deltas }
  const payload = encodeTransitions(message, nodeIdOf(signer.publicKey))
  const about = deltas[0]?.id
  const bytes = sealEnvelope('transitions', payload, attacker.signer)
  return { way: 'gossip', topic: TRANSITIONS, bytes, ...(about === undefined ? {} : { about }) }
}

const pickVictim = <T>({ random }: AttackContext, map: ReadonlyMap<EntityId, T>): readonly [EntityId, T] | undefined =>
  map.size === 0 ? undefined : pick(random, [...map])

const flipBit = (random: SeededRandom, bytes: Uint8Array): Uint8Array => {
  const copy = bytes.slice()
  const at = random.below(copy.length)
  copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8))
  return copy
}

const someMessage = ({ sent, random }: AttackContext): SentMessage | undefined =>
  sent.length === 0 ? undefined : pick(random, sent)

/** Creates a deregistration that is signed by the attacker instead of the owner. */
const forgedDeregistration = ({ signer, trueMs }: AttackContext, id: EntityId, by: Operation['by']): Operation => {
  const text = nativePayload({ body: { entity_id: id }, issuedAtMs: Math.floor(trueMs), nonce: 'forged' })
  return {
    kind: 'deregister',
    form: 'native',
    by,
    text,
    signature: signer.sign(nativeOperationBytes('deregister', text)),
  }
}

const forgedTombstone = (attacker: AttackContext): Attack | undefined => {
  const victim = pickVictim(attacker, attacker.gossip.records)
  if (victim === undefined) return undefined
  const [id, { publicKey }] = victim
  const operation = forgedDeregistration(attacker, id, 'entity')
  const tombstone = makeTombstone({ id, publicKey, operation, registration: undefined })
  return tombstone.ok ? publish(attacker, [entryDelta(tombstone.value)]) : undefined
}

/** Deregisters an entity as its developer, with a registration into which the attacker inserted its own developer proof. */
const forgeDeveloperProof = (attacker: AttackContext, form: Operation['form']): Attack | undefined => {
  const victims = [...attacker.gossip.records].filter(([, record]) => record.form === form)
  if (victims.length === 0) return undefined
  const [id, record] = pick(attacker.random, victims)
  const { publicKey } = record
  const [registration] = operationsOf(record)
  const payload = parseJsonObject(registration?.text ?? '')
  if (registration === undefined || payload === undefined) return undefined
  const developer_proof = {
    developer_public_key: formatKey(attacker.signer.publicKey),
    entity_index: 7,
    developer_signature: formatSignature(attacker.signer.sign(developerProofBytes(publicKey, 7))),
  }
  const body =
    form === 'native'
      ? { ...payload, body: { ...objectOf(payload.body), developer_proof } }
      : { ...payload, developer_proof }
  const tombstone = makeTombstone({
    id,
    publicKey,
    operation: forgedDeregistration(attacker, id, 'developer'),
    registration: { ...registration, text: JSON.stringify(body) },
  })
  return tombstone.ok ? publish(attacker, [entryDelta(tombstone.value)]) : undefined
}

const objectOf = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})

/** Returns the operations with the current time of acceptance. Signatures in Zynd's forms do not cover the time. */
const redate = ({ trueMs }: AttackContext, operations: readonly Operation[]): Operation[] =>
  operations.map((operation, i) => ({ ...operation, acceptedAtMs: Math.floor(trueMs) + i }))

/** Attacks that the protocol must resist. */
export const ATTACKS = {
  /** Replays a gossip message. */
  replay: (attacker) => {
    const message = someMessage(attacker)
    return message === undefined ? undefined : { way: 'gossip', topic: message.topic, bytes: message.bytes }
  },
  /** Sends the entries of an old gossip message in a sync. */
  replayInSync: (attacker) => {
    const deltas = deltasOf(someMessage(attacker)?.bytes ?? new Uint8Array())
    return deltas.length === 0 ? undefined : { way: 'push', deltas }
  },
  /**
   * Replays an old native request of an owner. Requests in Zynd's forms contain no time, so a replay is a valid new operation.
   * Within the clock skew, a node cannot distinguish a replay from a retry by the owner.
   */
  oldRequest: ({ requests, random, nowMs, skewMs }) => {
    const old = requests.filter(({ operation, atMs }) => operation.form === 'native' && nowMs - atMs > 3 * skewMs)
    return old.length === 0 ? undefined : { way: 'request', request: pick(random, old) }
  },
  /** Flips one bit of a gossip message. */
  tampered: (attacker) => {
    const message = someMessage(attacker)
    return message === undefined
      ? undefined
      : { way: 'gossip', topic: message.topic, bytes: flipBit(attacker.random, message.bytes) }
  },
  /** Reports a wrong clock (C6). */
  wrongClock: (attacker) => ({
    way: 'gossip',
    topic: 'rollcall/status/1',
    bytes: statusOf(attacker, pick(attacker.random, [-10, 10]) * attacker.skewMs),
  }),
  /** Reports the silence of an entity since a random time. */
  falseSilence: (attacker) => {
    const victim = pickVictim(attacker, attacker.gossip.records)
    if (victim === undefined) return undefined
    const backMs = pick(attacker.random, [0, 0.2, 0.5, 0.8, 0.9, 1, 1.1, 2]) * attacker.thresholdMs
    return publish(attacker, [{ kind: 'silence', id: victim[0], timeMs: Math.floor(attacker.trueMs - backMs) }])
  },
  /** Reports silence since the last gossiped beat, although later beats exist. */
  earlySilence: (attacker) => {
    const victim = pickVictim(attacker, attacker.gossip.beats)
    const timeMs = victim?.[1].at(-1)?.timeMs
    return victim === undefined || timeMs === undefined
      ? undefined
      : publish(attacker, [{ kind: 'silence', id: victim[0], timeMs }])
  },
  /** Reports all entities as suspect at once, naming their newest beats, older ones, or times in the future. */
  falseSuspicion: (attacker) => {
    const { random, trueMs, skewMs, newestBeats } = attacker
    const deltas = [...newestBeats].map(([id, beat]): Delta => {
      const timeMs = Math.floor(pick(random, [beat.timeMs, beat.timeMs - 1, trueMs, trueMs + skewMs]))
      return { kind: 'suspicion', id, timeMs, count: random.below(4), isRefuted: false }
    })
    return deltas.length === 0 ? undefined : publish(attacker, deltas)
  },
  /** Replays an old beat. */
  heldBeat: (attacker) => {
    const victim = pickVictim(attacker, attacker.gossip.beats)
    if (victim === undefined) return undefined
    return publish(attacker, [{ kind: 'beat', id: victim[0], beat: pick(attacker.random, victim[1]) }])
  },
  /** Sends the newest beat of an entity to a single node. */
  beatToOne: (attacker) => {
    const victim = pickVictim(attacker, attacker.newestBeats)
    if (victim === undefined) return undefined
    const [id, beat] = victim
    return { way: 'push', deltas: [{ kind: 'beat', id, beat }], about: id }
  },
  /** Publishes a tombstone signed by the attacker. */
  falseTombstone: (attacker) => forgedTombstone(attacker),
  /** Publishes a tombstone signed by a developer who does not own the entity. */
  foreignDeveloper: (attacker) => forgeDeveloperProof(attacker, 'native'),
  /** Sends a record without one of its updates to a single node. */
  omittedUpdate: (attacker) => {
    const updated = [...attacker.gossip.records].filter(([, record]) => operationsOf(record).length > 1)
    if (updated.length === 0) return undefined
    const [id, record] = pick(attacker.random, updated)
    const all = operationsOf(record)
    const omitted = 1 + attacker.random.below(all.length - 1)
    const operations = all.filter((_, i) => i !== omitted)
    const without = makeRecord({ id, publicKey: record.publicKey, operations })
    if (!without.ok) return undefined
    return { way: 'push', deltas: [entryDelta(without.value)], about: id }
  },
  /** Sends random bytes as gossip. */
  garbage: ({ random }) => ({ way: 'gossip', topic: TRANSITIONS, bytes: random.bytes(1 + random.below(300)) }),
  /** Sends a message above the size limit. */
  oversize: (attacker) => ({
    way: 'gossip',
    topic: TRANSITIONS,
    bytes: sealEnvelope('transitions', new Uint8Array(LIMITS.gossipBytesMax), attacker.signer),
  }),
  /** Sends random bytes as a sync request. */
  badRequest: ({ random }) => ({ way: 'raw', body: random.bytes(1 + random.below(200)) }),
  /** Lies to all nodes about its features, its settings, its purge and the other members. */
  falseReport: ({ random, nodes, trueMs }) => ({ way: 'report', report: falseReport(random, nodes, trueMs) }),
  /** Reports a random digest and message numbers far ahead. */
  falseStatus: (attacker) => ({ way: 'gossip', topic: 'rollcall/status/1', bytes: statusOf(attacker) }),
} as const satisfies Record<string, (attacker: AttackContext) => Attack | undefined>

/** Attacks that operations in Zynd's forms do not resist (SPEC.md, Zynd's forms). They run only on request. */
export const UNPREVENTED_ATTACKS = {
  /** Exploits that the signature of a registration does not cover the developer proof. */
  adoptedEntity: (attacker) => forgeDeveloperProof(attacker, 'zynd'),
  /** Replays a registration and its updates with a new date. */
  redatedRegistration: (attacker) => {
    const old = [...attacker.gossip.records].filter(([, record]) => record.form === 'zynd')
    if (old.length === 0) return undefined
    const [id, record] = pick(attacker.random, old)
    const again = makeRecord({ id, publicKey: record.publicKey, operations: redate(attacker, operationsOf(record)) })
    return again.ok ? publish(attacker, [entryDelta(again.value)]) : undefined
  },
  redatedDeregistration: (attacker) => {
    const old = [...attacker.gossip.tombstones].filter(([, tombstone]) => tombstone.form === 'zynd')
    if (old.length === 0) return undefined
    const [id, tombstone] = pick(attacker.random, old)
    const { publicKey, operation, registration } = tombstoneFields(tombstone)
    const [again = operation] = redate(attacker, [operation])
    const made = makeTombstone({ id, publicKey, operation: again, registration })
    return made.ok ? publish(attacker, [entryDelta(made.value)]) : undefined
  },
} as const satisfies Record<string, (attacker: AttackContext) => Attack | undefined>

export type AttackKind = keyof typeof ATTACKS | keyof typeof UNPREVENTED_ATTACKS
export const ALL_ATTACKS: Record<AttackKind, (attacker: AttackContext) => Attack | undefined> = {
  ...ATTACKS,
  ...UNPREVENTED_ATTACKS,
}

const statusOf = (attacker: AttackContext, aheadMs = 0): Uint8Array => {
  const { signer, random, trueMs, number } = attacker
  const status = encodeStatus({
    clockMs: Math.max(0, Math.floor(trueMs + aheadMs)),
    run: RUN,
    sequence: number,
    number: number + random.below(5_000),
    name: 'peer',
    url: '',
    mode: 'full',
    version: '0',
    ready: true,
    digest: random.bytes(16),
    counts: { active: 0, inactive: 0, tombstones: 0 },
    addresses: [],
    audit: signAuditHead({ number: 0, hash: new Uint8Array(32) }, signer),
    full: false,
    decisions: new Uint8Array(16),
  })
  return sealEnvelope('status', status, signer)
}
