/** Creates signed entities in bulk, equal to those registered over HTTP. */
import { createHash } from 'node:crypto'
import { putBeat, type StoreOp } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type Beat,
  type EntityRecord,
  entityIdOf,
  formatKey,
  type JsonObject,
  makeRecord,
  type NodeId,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  type OperationKind,
  parseBeatTime,
  type Result,
  type Signer,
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

/** Returns a heartbeat of entity `number` in Zynd's form, which is valid on every node. */
const beatOf = (number: number, wallMs: number): Beat => {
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

/** Returns the row that every node stores for a beat gossiped by `home`. */
export const beatRow = (
  { id }: EntityRecord,
  { number, wallMs, home }: { readonly number: number; readonly wallMs: number; readonly home: NodeId },
): StoreOp => putBeat(id, { gossiped: beatOf(number, wallMs), home, silenceMs: -1 })
