/** Creates signed entities in bulk, equal to those registered over HTTP. */
import { createHash } from 'node:crypto'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type Beat,
  type EntityRecord,
  entityIdOf,
  formatKey,
  type JsonObject,
  makeRecord,
  makeTombstone,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  type OperationKind,
  parseBeatTime,
  type Result,
  recordWith,
  type Signer,
  type Tombstone,
  utf8,
} from '@rollcall/protocol'

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

const signerOf = (name: string): Signer => nativeSigner(digest(name))

/** Returns the signer of entity `number`. */
export const entitySigner = (number: number): Signer => signerOf(`bench entity ${number}`)

const VOCABULARY = 20_000

/** Returns `count` words with a skewed distribution, as in natural language. */
const words = (number: number, what: string, count: number): string[] => {
  const chance = digest(`${what} ${number}`)
  return Array.from({ length: count }, (_, at) => {
    const share = chance.readUInt16LE((2 * at) % 32) / 0x10000
    return `w${Math.floor(VOCABULARY * share ** 4).toString(36)}`
  })
}

/** Returns the profile of entity `number`. */
export const profile = (number: number, signer: Signer): JsonObject => ({
  category: `category-${number % 12}`,
  entity_url: `https://agents.example/${number}`,
  name: `Agent ${number}`,
  public_key: formatKey(signer.publicKey),
  summary: words(number, 'summary', 12).join(' '),
  tags: words(number, 'tag', 3).map((word, at) => `${word}${at}`),
})

const signed = (signer: Signer, kind: OperationKind, body: JsonObject, issuedAtMs: number): Operation => {
  const text = nativePayload({ body, issuedAtMs, nonce: String(issuedAtMs) })
  return { kind, form: 'native', by: 'entity', text, signature: signer.sign(nativeOperationBytes(kind, text)) }
}

const whole = <T>(result: Result<T>): T => {
  if (!result.ok) throw new Error(result.message)
  return result.value
}

/** Returns the record of entity `number`, registered at `wallMs`. `fields` replace those of its profile. */
export const registered = (number: number, wallMs: number, fields: JsonObject = {}): EntityRecord => {
  const signer = entitySigner(number)
  return registeredBy(signer, { ...profile(number, signer), ...fields }, wallMs)
}

export const registeredBy = (signer: Signer, body: JsonObject, wallMs: number): EntityRecord => {
  const id = entityIdOf('agent', signer.publicKey)
  const operations = [signed(signer, 'register', body, wallMs)]
  return whole(makeRecord({ id, publicKey: signer.publicKey, operations }))
}

/** Returns the summary that a later update sets. */
export const otherSummary = (number: number, wallMs = 0): JsonObject => ({
  summary: words(number, `summary at ${wallMs}`, 12).join(' '),
})

/** Returns the record of entity `number` with a summary updated at `wallMs`. */
export const updated = (record: EntityRecord, number: number, wallMs: number): EntityRecord => {
  const body = { entity_id: record.id, ...otherSummary(number, wallMs) }
  return whole(recordWith(record, [signed(entitySigner(number), 'update', body, wallMs)]))
}

/** Returns the tombstone of entity `number`, deregistered at `wallMs`. */
export const deregistered = (record: EntityRecord, number: number, wallMs: number): Tombstone => {
  const { id, publicKey } = record
  const operation = signed(entitySigner(number), 'deregister', { entity_id: id }, wallMs)
  return whole(makeTombstone({ id, publicKey, operation, registration: undefined }))
}

/** Returns a heartbeat of entity `number` in Zynd's form, which is valid on every node. */
export const beatOf = (number: number, wallMs: number): Beat => {
  const text = new Date(wallMs).toISOString()
  const timeMs = parseBeatTime(text) ?? wallMs
  return {
    form: 'zynd',
    timeMs,
    text,
    status: 'active',
    node: undefined,
    signature: entitySigner(number).sign(utf8(text)),
  }
}
