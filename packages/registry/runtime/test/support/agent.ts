import { nativeSigner } from '@rollcall/identity/node'
import {
  type Beat,
  type EntityId,
  entityIdOf,
  formatKey,
  type GoodbyeReason,
  type JsonObject,
  type NodeId,
  nativeBeatBytes,
  nativeOperationBytes,
  nativePayload,
  nonceWithReason,
  type Operation,
  type Signer,
  type Status,
} from '@rollcall/protocol'

/** An agent with a key that signs operations and heartbeats like a client. */
export class Agent {
  readonly signer: Signer
  readonly id: EntityId
  readonly name: string

  constructor(number: number) {
    const seed = new Uint8Array(32)
    new DataView(seed.buffer).setUint32(0, number + 1)
    this.signer = nativeSigner(seed)
    this.id = entityIdOf('agent', this.signer.publicKey)
    this.name = `agent ${number}`
  }

  registration(nowMs: number, fields: JsonObject = {}): Operation {
    return this.#operation('register', nowMs, {
      name: this.name,
      entity_url: 'http://127.0.0.1:9',
      category: 'test',
      tags: ['weather'],
      summary: 'Answers about the weather.',
      public_key: formatKey(this.signer.publicKey),
      ...fields,
    })
  }

  update(nowMs: number, fields: JsonObject): Operation {
    return this.#operation('update', nowMs, { entity_id: this.id, ...fields })
  }

  deregistration(nowMs: number): Operation {
    return this.#operation('deregister', nowMs, { entity_id: this.id })
  }

  beat(node: NodeId, nowMs: number, status: Status = 'active', reason?: GoodbyeReason): Beat {
    const timeMs = Math.floor(nowMs)
    const nonce = nonceWithReason('bm9uY2U=', reason)
    const message = nativeBeatBytes({ entityId: this.id, node, nonce, timeMs, status })
    return { form: 'native', timeMs, text: nonce, status, node, signature: this.signer.sign(message) }
  }

  #operation(kind: Operation['kind'], nowMs: number, body: JsonObject): Operation {
    const text = nativePayload({ body, issuedAtMs: Math.floor(nowMs), nonce: String(nowMs) })
    return { kind, form: 'native', by: 'entity', text, signature: this.signer.sign(nativeOperationBytes(kind, text)) }
  }
}
