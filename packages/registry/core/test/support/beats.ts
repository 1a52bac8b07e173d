/** Creates beats in the three accepted forms, and goodbyes (L2, L10). */
import {
  type Beat,
  formatSignature,
  type NodeId,
  nativeBeatBytes,
  parseDocumentedFrame,
  parseZyndFrame,
  type Result,
  type Status,
  utf8,
} from '@rollcall/protocol'
import type { Owner } from './keys.ts'

/** Creates a native beat for `node`, or a goodbye with status `inactive`. */
export const nativeBeat = (owner: Owner, node: NodeId, timeMs: number, status: Status = 'active'): Beat => {
  const text = 'nonce'
  const signed = nativeBeatBytes({ entityId: owner.id, node, nonce: text, timeMs, status })
  return { form: 'native', timeMs, text, status, node, signature: owner.signer.sign(signed) }
}

export const goodbye = (owner: Owner, node: NodeId, timeMs: number): Beat => nativeBeat(owner, node, timeMs, 'inactive')

/** Creates a beat of Zynd's clients. Only the timestamp is signed, so all nodes accept it. */
export const zyndBeat = (owner: Owner, timeMs: number): Beat => {
  const timestamp = new Date(timeMs).toISOString()
  const signature = formatSignature(owner.signer.sign(utf8(timestamp)))
  return unwrap(parseZyndFrame(JSON.stringify({ timestamp, signature })))
}

/** Creates a beat as in Zynd's documentation. It has Unix seconds, so `timeMs` is truncated. */
export const documentedBeat = (owner: Owner, timeMs: number): Beat => {
  const timestamp = Math.floor(timeMs / 1000)
  const signature = formatSignature(owner.signer.sign(utf8(owner.id + String(timestamp))))
  return unwrap(parseDocumentedFrame(JSON.stringify({ agent_id: owner.id, timestamp, signature }))).beat
}

const unwrap = <T>(result: Result<T>): T => {
  if (!result.ok) throw new Error(result.message)
  return result.value
}
