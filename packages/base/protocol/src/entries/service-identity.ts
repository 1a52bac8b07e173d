/** How operations and proofs name a service: by the key of its owner and its name (O1). */
import type { JsonObject } from '../encoding/canonical-json.ts'
import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import { nameProblem } from '../fields/names.ts'
import { type ServiceId, serviceIdOf } from '../signing/ids.ts'
import { parseKey } from '../signing/keys.ts'
import { equalBytes } from '../text/compare.ts'
import { quoteText } from '../text/user-text.ts'

export interface ServiceIdentity {
  readonly id: ServiceId
  /** Key of the owner. */
  readonly publicKey: Uint8Array
  readonly name: string
}

const invalid = (field: string, what: string): Failure => fail('validation_failed', `${field} ${what}`, { field })

/** Returns the service that the body of an operation names. Every operation has `developer_public_key` and `name`. */
export const serviceOf = ({ developer_public_key: key, name }: JsonObject): Result<ServiceIdentity> => {
  const publicKey = typeof key === 'string' ? parseKey(key) : undefined
  if (publicKey === undefined)
    return invalid('developer_public_key', 'is not "ed25519:" followed by 32 bytes in base64')
  if (typeof name !== 'string') return invalid('name', 'is not a string')
  const problem = nameProblem(name)
  if (problem !== undefined) return invalid('name', `${quoteText(name)} is invalid: ${problem}`)
  return ok({ id: serviceIdOf(publicKey, name), publicKey, name })
}

/** Returns true if the body names this service and its owner. */
export const namesService = (
  body: JsonObject,
  { id, publicKey }: { readonly id: string; readonly publicKey: Uint8Array },
): boolean => {
  const named = serviceOf(body)
  return named.ok && named.value.id === id && equalBytes(named.value.publicKey, publicKey)
}
