/** The signed operation that decides which keys a service has. An instance verifies it before it gives up (O8). */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import type { SignatureCheck } from '../signing/crypto.ts'
import { formatSignature, parseSignature } from '../signing/keys.ts'
import { type Operation, operationContent, timedOperation } from './operation.ts'
import { readServiceKeys, type ServiceKey, type ServiceRecord, serviceCheck, serviceFormat } from './service.ts'
import { namesService, type ServiceIdentity } from './service-identity.ts'
import { type Tombstone, tombstoneFields } from './tombstone.ts'

const KINDS = ['create_service', 'update_service', 'remove_service'] as const

export interface ServiceEvidence {
  /** Time at which the owner signed. */
  readonly timeMs: number
  /** Empty for a removal. */
  readonly keys: readonly ServiceKey[]
  /** Must be verified before anything else is believed. */
  readonly check: SignatureCheck
}

/** Returns the operation that set the keys of a service, or that removed it. */
export const serviceEvidenceJson = (entry: ServiceRecord | Tombstone): JsonObject | undefined => {
  const operation =
    entry.kind === 'tombstone' ? tombstoneFields(entry).operation : serviceFormat.operations(entry).findLast(setsKeys)
  return operation && { kind: operation.kind, payload: operation.text, signature: formatSignature(operation.signature) }
}

const setsKeys = (operation: Operation): boolean => {
  const content = operationContent(operation)
  return content.ok && content.value.body.keys !== undefined
}

/** Returns undefined for anything but an operation that sets the keys of this service or removes it. */
export const parseServiceEvidence = (
  value: Json | undefined,
  service: ServiceIdentity,
): ServiceEvidence | undefined => {
  if (!isJsonObject(value) || typeof value.payload !== 'string' || typeof value.signature !== 'string') return undefined
  const [kind, signature] = [KINDS.find((known) => known === value.kind), parseSignature(value.signature)]
  if (kind === undefined || signature === undefined) return undefined
  const timed = timedOperation({ kind, form: 'native', by: 'developer', text: value.payload, signature })
  if (!timed.ok || !namesService(timed.value.body, service)) return undefined
  const { operation, body, timeMs } = timed.value
  const keys = kind === 'remove_service' ? [] : body.keys
  if (keys === undefined) return undefined
  return { timeMs, keys: readServiceKeys(keys), check: serviceCheck(operation, service.publicKey) }
}
