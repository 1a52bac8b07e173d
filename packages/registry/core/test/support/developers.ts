/** Creates operations of developers, and entries with chosen times. */
import {
  type DeveloperId,
  type DeveloperRecord,
  developerIdOf,
  type EntityId,
  type Entry,
  formatKey,
  type JsonObject,
  makeDeveloperRecord,
  makeTombstone,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  type OperationKind,
  type Signer,
} from '@rollcall/protocol'
import { signerOf } from './keys.ts'
import { unwrap } from './unwrap.ts'

export interface Developer {
  readonly id: DeveloperId
  readonly signer: Signer
}

/** Returns the developer with the key of `signerOf(label)`. */
export const developerNamed = (label: string): Developer => {
  const signer = signerOf(label)
  return { id: developerIdOf(signer.publicKey), signer }
}

let nonces = 0

/** Creates a native operation of a developer on itself or on the name of an entity. */
export const developersAct = (
  { signer }: Developer,
  kind: OperationKind,
  said: { readonly body: JsonObject; readonly issuedAtMs: number },
): Operation => {
  const text = nativePayload({ ...said, nonce: `developer ${++nonces}` })
  return { kind, form: 'native', by: 'developer', text, signature: signer.sign(nativeOperationBytes(kind, text)) }
}

export const developerRegistration = (developer: Developer, issuedAtMs: number, fields: JsonObject = {}): Operation =>
  developersAct(developer, 'register_developer', {
    body: { public_key: formatKey(developer.signer.publicKey), ...fields },
    issuedAtMs,
  })

/** Creates an operation of the developer on itself, which contains its id. */
export const aboutItself = (
  developer: Developer,
  kind: OperationKind,
  issuedAtMs: number,
  fields: JsonObject = {},
): Operation => developersAct(developer, kind, { body: { developer_id: developer.id, ...fields }, issuedAtMs })

export const binding = (
  developer: Developer,
  entity: EntityId,
  issuedAtMs: number,
  fields: { readonly entity_name: string; readonly version?: string },
): Operation => developersAct(developer, 'bind_name', { body: { entity_id: entity, ...fields }, issuedAtMs })

export const developerRecordOf = (
  developer: Developer,
  said: { readonly registeredAtMs: number; readonly name?: string; readonly handle?: string },
): DeveloperRecord => {
  const { registeredAtMs, name = 'a developer', handle } = said
  const fields = handle === undefined ? { name } : { name, handle }
  return unwrap(
    makeDeveloperRecord({
      id: developer.id,
      publicKey: developer.signer.publicKey,
      operations: [developerRegistration(developer, registeredAtMs, fields)],
    }),
  )
}

export const developerTombstone = (developer: Developer, atMs: number): Entry => {
  const { id, signer } = developer
  const operation = aboutItself(developer, 'deregister_developer', atMs)
  const tombstone = makeTombstone({ id, publicKey: signer.publicKey, operation, registration: undefined })
  return unwrap(tombstone)
}
