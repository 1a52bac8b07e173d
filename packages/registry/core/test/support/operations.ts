/** Creates operations of owners, signed as by their clients. */
import {
  developerProofBytes,
  formatKey,
  formatSignature,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  type OperationKind,
  type Signer,
  utf8,
  zyndRegistration,
  zyndRegistrationMessages,
} from '@rollcall/protocol'
import type { Owner } from './keys.ts'

let nonces = 0

/** Creates a native operation. `signer` is the owner's key unless a developer signs. */
export const nativeOperation = (
  kind: OperationKind,
  owner: Owner,
  said: { readonly body: JsonObject; readonly issuedAtMs: number; readonly developer?: Signer },
): Operation => {
  const { body, issuedAtMs, developer } = said
  const text = nativePayload({ body, issuedAtMs, nonce: `nonce ${++nonces}` })
  const signature = (developer ?? owner.signer).sign(nativeOperationBytes(kind, text))
  return { kind, form: 'native', by: developer === undefined ? 'entity' : 'developer', text, signature }
}

/** Creates the developer proof for a registration (zynd-wire S12). */
export const proofJson = (owner: Owner, developer: Signer, entityIndex = 0): JsonObject => ({
  developer_public_key: formatKey(developer.publicKey),
  entity_index: entityIndex,
  developer_signature: formatSignature(developer.sign(developerProofBytes(owner.signer.publicKey, entityIndex))),
})

export interface Registration {
  readonly name?: string
  readonly developer?: Signer
  readonly fields?: JsonObject
}

const registrationBody = (owner: Owner, { name, developer, fields }: Registration): JsonObject => ({
  public_key: formatKey(owner.signer.publicKey),
  ...(owner.type === 'service' ? { entity_type: 'service' } : {}),
  name: name ?? 'an agent',
  entity_url: 'https://agent.example/',
  category: 'test',
  tags: ['a'],
  summary: '',
  ...(developer === undefined ? {} : { developer_proof: proofJson(owner, developer) }),
  ...fields,
})

export const registration = (owner: Owner, issuedAtMs: number, said: Registration = {}): Operation =>
  nativeOperation('register', owner, { body: registrationBody(owner, said), issuedAtMs })

export const update = (
  owner: Owner,
  issuedAtMs: number,
  said: { readonly fields: JsonObject; readonly developer?: Signer },
): Operation =>
  nativeOperation('update', owner, {
    body: { entity_id: owner.id, ...said.fields },
    issuedAtMs,
    ...(said.developer === undefined ? {} : { developer: said.developer }),
  })

export const deregistration = (owner: Owner, issuedAtMs: number, developer?: Signer): Operation =>
  nativeOperation('deregister', owner, {
    body: { entity_id: owner.id },
    issuedAtMs,
    ...(developer === undefined ? {} : { developer }),
  })

// Operations in Zynd's forms, which have no signed time.

export const zyndRegister = (owner: Owner, said: Registration = {}): Operation => {
  const body = registrationBody(owner, said)
  const [message] = zyndRegistrationMessages(body)
  if (message === undefined) throw new Error('the registration has no message to sign')
  const operation = zyndRegistration(
    JSON.stringify({ ...body, signature: formatSignature(owner.signer.sign(message)) }),
  )
  if (!operation.ok) throw new Error(operation.message)
  return operation.value
}

export const zyndUpdate = (owner: Owner, fields: JsonObject): Operation => {
  const text = JSON.stringify(fields)
  return { kind: 'update', form: 'zynd', by: 'entity', text, signature: owner.signer.sign(utf8(text)) }
}

export const zyndDeregister = (owner: Owner): Operation => ({
  kind: 'deregister',
  form: 'zynd',
  by: 'entity',
  text: '',
  signature: owner.signer.sign(utf8(owner.id)),
})
