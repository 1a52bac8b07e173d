import { nativeSigner } from '@rollcall/identity/node'
import {
  formatKey,
  type JsonObject,
  type Operation,
  type ServiceId,
  type Signer,
  serviceIdOf,
  serviceKeyJson,
  serviceProofJson,
} from '@rollcall/protocol'
import type { Agent } from './agent.ts'
import type { Developer } from './developer.ts'

/** Returns the key of a secret. */
export const secretKey = (number: number): Signer => nativeSigner(new Uint8Array(32).fill(150).fill(number, 0, 1))

/** A service whose owner signs operations like a client. */
export class Service {
  readonly id: ServiceId
  readonly owner: Developer
  readonly name: string

  constructor(owner: Developer, name: string) {
    this.id = serviceIdOf(owner.signer.publicKey, name)
    this.owner = owner
    this.name = name
  }

  creation(nowMs: number, key: Signer, fields: JsonObject = {}): Operation {
    return this.#operation('create_service', nowMs, { keys: [{ public_key: formatKey(key.publicKey) }], ...fields })
  }

  rotation(nowMs: number, ...keys: readonly (readonly [key: Signer, untilMs?: number])[]): Operation {
    return this.update(nowMs, { keys: keys.map(([{ publicKey }, untilMs]) => serviceKeyJson({ publicKey, untilMs })) })
  }

  update(nowMs: number, fields: JsonObject): Operation {
    return this.#operation('update_service', nowMs, fields)
  }

  removal(nowMs: number): Operation {
    return this.#operation('remove_service', nowMs, {})
  }

  /** Returns the registration fields that make `agent` an instance. */
  proofOf(agent: Agent, key: Signer): JsonObject {
    const secret = { name: this.name, ownerKey: this.owner.signer.publicKey }
    return { name: this.name, service_proof: serviceProofJson(secret, key, agent.signer.publicKey) }
  }

  #operation(kind: Operation['kind'], nowMs: number, fields: JsonObject): Operation {
    const named = { developer_public_key: formatKey(this.owner.signer.publicKey), name: this.name }
    return this.owner.operation(kind, nowMs, { ...named, ...fields })
  }
}
