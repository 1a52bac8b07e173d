/** The secret of a service, and the proof by which an instance shows that its creator had the secret (O2). */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { crc32 } from '../signing/crc32.ts'
import type { SignatureCheck, Signer } from '../signing/crypto.ts'
import { type ServiceId, serviceIdOf } from '../signing/ids.ts'
import { formatKey, formatSignature, PUBLIC_KEY_BYTES, parseKey, parseSignature } from '../signing/keys.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { uint32At } from '../signing/uint32.ts'
import { base16, fromBase16, utf8 } from '../text/text.ts'
import { serviceOf } from './service-identity.ts'

/** Member `service_proof` of the registration of an instance. */
export interface ServiceProof {
  readonly id: ServiceId
  readonly name: string
  /** Key of the owner. */
  readonly publicKey: Uint8Array
  /** Key of the secret, which must be among the keys of the service. */
  readonly serviceKey: Uint8Array
  readonly signature: Uint8Array
}

export const parseServiceProof = (value: Json | undefined): Result<ServiceProof> => {
  const invalid = (what: string): Result<never> =>
    fail('validation_failed', `service_proof${what}`, { field: 'service_proof' })
  if (!isJsonObject(value)) return invalid(' is not an object')
  const service = serviceOf(value)
  if (!service.ok) return invalid(`.${service.message}`)
  const serviceKey = typeof value.public_key === 'string' ? parseKey(value.public_key) : undefined
  if (serviceKey === undefined) return invalid('.public_key is not "ed25519:" followed by 32 bytes in base64')
  const signature = typeof value.signature === 'string' ? parseSignature(value.signature) : undefined
  if (signature === undefined) return invalid('.signature is not "ed25519:" followed by 64 bytes in base64')
  return ok({ ...service.value, serviceKey, signature })
}

const instanceBytes = (service: ServiceId, entityKey: Uint8Array): Uint8Array =>
  signedBytes(DOMAINS.instance, service, entityKey)

/** Returns the signature to verify for the proof of the instance with this key. */
export const serviceProofCheck = (entityKey: Uint8Array, proof: ServiceProof): SignatureCheck => ({
  publicKey: proof.serviceKey,
  messages: [instanceBytes(proof.id, entityKey)],
  signature: proof.signature,
})

export interface ServiceSecret {
  readonly name: string
  readonly ownerKey: Uint8Array
  /** Private key that signs the proofs. */
  readonly seed: Uint8Array
}

/** Returns `service_proof` for the instance with `entityKey`. `signer` has the seed of the secret. */
export const serviceProofJson = (
  { name, ownerKey }: Omit<ServiceSecret, 'seed'>,
  signer: Signer,
  entityKey: Uint8Array,
): JsonObject => ({
  developer_public_key: formatKey(ownerKey),
  name,
  public_key: formatKey(signer.publicKey),
  signature: formatSignature(signer.sign(instanceBytes(serviceIdOf(ownerKey, name), entityKey))),
})

const SECRET = /^(rcs_([a-z0-9-]+)_([0-9a-f]{128}))([0-9a-f]{8})$/

/** Formats a secret as one word that needs no quotes: `rcs_`, the name, `_`, then owner key, seed and CRC-32 in hexadecimal. */
export const formatServiceSecret = ({ name, ownerKey, seed }: ServiceSecret): string => {
  const text = `rcs_${name}_${base16(ownerKey)}${base16(seed)}`
  return text + crc32(utf8(text)).toString(16).padStart(8, '0')
}

/** Ignores spaces and quotes around the secret, which files of variables often leave. No message contains the text. */
export const parseServiceSecret = (text: string): Result<ServiceSecret> => {
  const word = text.trim().replace(/^(["'])(.*)\1$/, '$2')
  if (!word.startsWith('rcs_'))
    return fail(
      'validation_failed',
      'expected the secret that `rollcall service create` prints, which starts with rcs_',
    )
  const [, checked = '', name = '', keys = '', checksum] = SECRET.exec(word) ?? []
  if (checksum === undefined || crc32(utf8(checked)) !== uint32At(fromBase16(checksum), 0))
    return fail('validation_failed', 'the secret of the service is incomplete or was changed; copy all of it')
  const bytes = fromBase16(keys)
  return ok({ name, ownerKey: bytes.slice(0, PUBLIC_KEY_BYTES), seed: bytes.slice(PUBLIC_KEY_BYTES) })
}
