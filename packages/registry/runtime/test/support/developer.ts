import { nativeSigner } from '@rollcall/identity/node'
import {
  type DeveloperId,
  developerIdOf,
  developerProofBytes,
  type EntityId,
  formatKey,
  formatSignature,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  type OperationKind,
  type Signer,
} from '@rollcall/protocol'
import type { Agent } from './agent.ts'

/** A developer with a key that signs operations in the native form. */
export class Developer {
  readonly signer: Signer
  readonly id: DeveloperId

  constructor(number: number) {
    const seed = new Uint8Array(32).fill(200)
    new DataView(seed.buffer).setUint32(0, number + 1)
    this.signer = nativeSigner(seed)
    this.id = developerIdOf(this.signer.publicKey)
  }

  /** Returns the registration fields that prove that this developer owns `agent`. */
  proofOf(agent: Agent, index = 0): JsonObject {
    const signature = this.signer.sign(developerProofBytes(agent.signer.publicKey, index))
    return {
      developer_id: this.id,
      developer_proof: {
        developer_public_key: formatKey(this.signer.publicKey),
        entity_index: index,
        developer_signature: formatSignature(signature),
      },
    }
  }

  registration(nowMs: number, fields: JsonObject = {}): Operation {
    return this.operation('register_developer', nowMs, { public_key: formatKey(this.signer.publicKey), ...fields })
  }

  update(nowMs: number, fields: JsonObject): Operation {
    return this.operation('update_developer', nowMs, { developer_id: this.id, ...fields })
  }

  deregistration(nowMs: number): Operation {
    return this.operation('deregister_developer', nowMs, { developer_id: this.id })
  }

  claim(nowMs: number, handle: string): Operation {
    return this.operation('claim_handle', nowMs, { developer_id: this.id, handle })
  }

  release(nowMs: number, handle: string): Operation {
    return this.operation('release_handle', nowMs, { developer_id: this.id, handle })
  }

  binding(nowMs: number, entity: EntityId, name: string, fields: JsonObject = {}): Operation {
    return this.operation('bind_name', nowMs, { entity_id: entity, entity_name: name, ...fields })
  }

  unbinding(nowMs: number, entity: EntityId, name: string): Operation {
    return this.operation('release_name', nowMs, { entity_id: entity, entity_name: name })
  }

  operation(kind: OperationKind, nowMs: number, body: JsonObject): Operation {
    const text = nativePayload({ body, issuedAtMs: Math.floor(nowMs), nonce: `${kind} ${nowMs}` })
    return {
      kind,
      form: 'native',
      by: 'developer',
      text,
      signature: this.signer.sign(nativeOperationBytes(kind, text)),
    }
  }
}
