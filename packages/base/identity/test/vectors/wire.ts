/**
 * Encodings of stored and exchanged data, built by hand from the layouts in SPEC.md. They detect any change of the wire
 * format.
 */
import { encode, type Encodable as Layout } from '@rollcall/protocol'
import { nativeDevelopers, zyndDevelopers } from './developers.ts'
import {
  certificate,
  developerId,
  developerKey,
  entityId,
  entityKey,
  framed,
  fromHex,
  hex,
  join,
  nodeId,
  nodeKey,
  otherId,
  otherKey,
  sha256,
  text,
  timeMs,
} from './ground.ts'
import { nativeSignatures, zyndOthers, zyndRegistrations } from './signatures.ts'
import type { SignatureVector } from './signing.ts'

export interface WireVector {
  readonly name: string
  /** CBOR in hexadecimal. */
  readonly bytes: string
  /** Expected error code of an invalid encoding. */
  readonly code?: string
}

const sound = (name: string, layout: Layout): WireVector => ({ name, bytes: hex(encode(layout)) })
const broken = (name: string, layout: Layout, code = 'malformed'): WireVector => ({ ...sound(name, layout), code })

const pick = (vectors: readonly SignatureVector[] | undefined, name: string): SignatureVector => {
  const found = vectors?.find((vector) => vector.name === name)
  if (found === undefined) throw new Error(`vector ${name} does not exist`)
  return found
}

// Operations.
const operationOf = (kind: string, form: string, vector: SignatureVector): Layout[] => [
  kind,
  form,
  vector.by,
  vector.input,
  fromHex(vector.signature),
]
/** An operation in Zynd's form with its acceptance time. */
const acceptedOf = (kind: string, vector: SignatureVector, afterMs: number): Layout[] => [
  ...operationOf(kind, 'zynd', vector),
  timeMs + afterMs,
]
const { operation: nativeOperations, beat: nativeBeats } = nativeSignatures()
const { update_S2b: zyndUpdates, deregister_S3: zyndDeregistrations } = zyndOthers()
const registration = operationOf('register', 'native', pick(nativeOperations, 'register by the entity'))
const update = operationOf('update', 'native', pick(nativeOperations, 'update by the entity'))
const zyndRegistration = acceptedOf(
  'register',
  pick(zyndRegistrations(), 'with a developer proof, which the signature does not cover'),
  0,
)
const zyndUpdate = acceptedOf('update', pick(zyndUpdates, 'by the developer'), 1)
const zyndBinding = acceptedOf('bind_name', pick(zyndDevelopers().bind_name_S4, 'with a version'), 2)
const deregistration = operationOf('deregister', 'native', pick(nativeOperations, 'deregister by the entity'))
// Zynd's deregistration has no body, so the operation has an empty text.
const zyndDeregistration = acceptedOf('deregister', pick(zyndDeregistrations, 'by the developer'), 3).with(3, '')

// Operations of a developer on itself.
const developerOperation = (kind: string, handle?: string): Layout[] =>
  operationOf(kind, 'native', pick(nativeDevelopers(handle), kind))
const zyndDeveloper = acceptedOf(
  'register_developer',
  pick(zyndDevelopers().register_developer_S6, 'unset fields are empty'),
  0,
)
const zyndClaim = acceptedOf('claim_handle', pick(zyndDevelopers().claim_handle_S9, 'the claim'), 1)
const developer = (...operations: readonly Layout[]): Layout[] => [developerId, developerKey.publicKey, operations]

const developers = (): WireVector[] => {
  const registered = developer(developerOperation('register_developer'))
  return [
    sound('native, registered with a handle', registered),
    sound('Zynd, with a claim', developer(zyndDeveloper, zyndClaim)),
    sound(
      'native, updated and released',
      developer(
        developerOperation('register_developer'),
        developerOperation('update_developer'),
        developerOperation('release_handle'),
      ),
    ),
    broken('no operations', developer()),
    broken('begins with an update', developer(developerOperation('update_developer'))),
    broken('a claim in another form', developer(developerOperation('register_developer'), zyndClaim)),
    broken('another key', registered.with(1, otherKey.publicKey), 'id_mismatch'),
    broken('another id', registered.with(0, `zns:dev:${otherId.slice('zns:'.length)}`), 'id_mismatch'),
    broken('operation of an entity', developer(registration)),
    broken('one field too few', registered.slice(0, 2)),
    broken('one field too many', [...registered, 1]),
  ]
}

// Records and tombstones.
const record = (...operations: readonly Layout[]): Layout[] => [entityId, entityKey.publicKey, operations]
const tombstone = (operation: Layout, ended: Layout = null): Layout[] => [
  entityId,
  entityKey.publicKey,
  operation,
  ended,
]

const records = (): WireVector[] => [
  sound('native, registered', record(registration)),
  sound('native, updated', record(registration, update)),
  sound('Zynd, with a developer who updated it', record(zyndRegistration, zyndUpdate)),
  sound('named by its developer', record(zyndRegistration, zyndBinding)),
  broken('no operations', record()),
  broken('begins with an update', record(update)),
  broken('two registrations', record(registration, registration)),
  broken('registered by a developer', record(registration.with(2, 'developer'))),
  broken('registration that is not JSON', record(registration.with(3, '{'))),
  broken('an update in another form than the registration', record(registration, zyndUpdate)),
  broken('an update that is not later than the registration', record(zyndRegistration, zyndUpdate.with(5, timeMs - 1))),
  broken('the same update twice', record(registration, update, update)),
  broken("Zynd's form without the time of acceptance", record(zyndRegistration.slice(0, 5))),
  broken('native form with an acceptance time', record([...registration, timeMs])),
  broken('another key', record(registration).with(1, otherKey.publicKey), 'id_mismatch'),
  broken('another id', record(registration).with(0, otherId), 'id_mismatch'),
  broken(
    'update that says who the entity is',
    record(zyndRegistration, acceptedOf('update', pick(zyndRegistrations(), 'tags empty'), 1)),
    'validation_failed',
  ),
  broken('one field too few', record(registration).slice(0, 2)),
  broken('one field too many', [...record(registration), null]),
  broken('not an array', 'record'),
]

const tombstones = (): WireVector[] => [
  sound('native, by the entity', tombstone(deregistration)),
  sound('Zynd, by the developer', tombstone(zyndDeregistration, zyndRegistration)),
  sound('of a developer', [developerId, developerKey.publicKey, developerOperation('deregister_developer'), null]),
  broken('by the developer without the registration', tombstone(zyndDeregistration)),
  broken(
    'by the developer, before the registration',
    tombstone(zyndDeregistration.with(5, timeMs - 1), zyndRegistration),
  ),
  broken('another key', tombstone(deregistration).with(1, otherKey.publicKey), 'id_mismatch'),
  broken(
    'deregistration of another',
    [otherId, otherKey.publicKey, ...tombstone(deregistration).slice(2)],
    'id_mismatch',
  ),
  broken('operation that is not a deregistration', tombstone(update)),
]

// Beats.
const packedId = fromHex(entityId.slice(-32))
const nativeBeat = (kind: number, status: string): Layout[] => [
  kind,
  timeMs,
  'nonce-1',
  nodeKey.publicKey,
  fromHex(pick(nativeBeats, status).signature),
]
const zyndTimestamp = '2026-11-22T00:00:00Z'
const zyndBeat: Layout[] = [2, zyndTimestamp, entityKey.sign(text(zyndTimestamp))]

const entries = (): WireVector[] => {
  const recordBytes = encode(record(registration, update))
  const developerBytes = encode(developer(developerOperation('register_developer')))
  return [
    sound('record', [1, entityId, recordBytes]),
    sound('tombstone', [2, entityId, encode(tombstone(deregistration))]),
    sound('beat', [4, packedId, nativeBeat(0, 'active')]),
    sound('goodbye', [4, packedId, nativeBeat(1, 'inactive')]),
    sound('beat in Zynd’s form', [4, packedId, zyndBeat]),
    sound('silence', [6, packedId, timeMs]),
    sound('developer', [5, developerId, developerBytes]),
    broken('developer with another id', [5, entityId, developerBytes]),
    broken('unknown kind', [7, entityId, recordBytes]),
    broken('record with another id', [1, otherId, recordBytes]),
    broken('one field too few', [2, entityId]),
    broken('one field too many', [2, entityId, encode(tombstone(deregistration)), null]),
    broken('beat of an unknown kind', [4, packedId, nativeBeat(4, 'active')]),
    broken('beat of a developer', [4, join(packedId, Uint8Array.of(2)), nativeBeat(0, 'active')]),
    broken('beat with an invalid timestamp', [4, packedId, zyndBeat.with(1, 'yesterday')]),
    broken('silence without a time', [6, packedId]),
  ]
}

// Messages of a node.
const transitions: Layout = [timeMs, 1, timeMs + 6, [[2, entityId, encode(tombstone(deregistration))]]]
const auditHash = sha256(text('audit head'))
const status: Layout = [
  timeMs + 7,
  timeMs,
  2,
  1,
  'node-a',
  'https://a.example',
  'full',
  '0.1.0',
  1,
  sha256(text('digest')).slice(0, 16),
  [3, 2, 1],
  [`/ip4/127.0.0.1/tcp/9001/ws/p2p/${nodeId}`],
  [5, auditHash, nodeKey.sign(framed('rollcall/audit-head/1', '5', auditHash))],
  0,
  sha256(text('decisions')).slice(0, 16),
]
const envelope = (type: string, payload: Uint8Array): Layout[] => [
  nodeId,
  type,
  payload,
  nodeKey.sign(framed(`rollcall/${type}/1`, payload)),
  certificate,
]

const envelopes = (): WireVector[] => {
  const payload = encode(transitions)
  return [
    sound('transitions', envelope('transitions', payload)),
    sound('status', envelope('status', encode(status))),
    broken('unknown type', envelope('gossip', payload)),
    broken('short signature', envelope('transitions', payload).with(3, new Uint8Array(63))),
    broken('origin that is not a node id', envelope('transitions', payload).with(0, entityId)),
    broken('short certificate', envelope('transitions', payload).with(4, certificate.slice(1))),
    broken('without a certificate', envelope('transitions', payload).slice(0, 4)),
  ]
}

export const wireVectors = () => ({
  entity_id: entityId,
  node_id: nodeId,
  time_ms: timeMs,
  records: records(),
  developers: developers(),
  tombstones: tombstones(),
  entries: entries(),
  transitions: [sound('one tombstone', transitions)],
  status: [sound('full node', status)],
  envelopes: envelopes(),
})
