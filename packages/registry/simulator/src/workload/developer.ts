/** Simulated developer. Creates signed operations on its record, handles and names. */
import {
  canonicalJson,
  type DeveloperId,
  developerIdOf,
  type EntityId,
  formatKey,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type Operation,
  type OperationKind,
  releaseText,
  type Signer,
  utf8,
  zyndDeveloperMessages,
} from '@rollcall/protocol'

export interface DeveloperInit {
  readonly name: string
  readonly signer: Signer
  readonly form: Operation['form']
  /** Offset of its clock from the true time. */
  readonly offsetMs: number
}

export class Developer {
  readonly name: string
  readonly id: DeveloperId
  readonly signer: Signer
  readonly form: Operation['form']
  readonly offsetMs: number
  #operations = 0

  constructor(init: DeveloperInit) {
    this.name = init.name
    this.signer = init.signer
    this.id = developerIdOf(init.signer.publicKey)
    this.form = init.form
    this.offsetMs = init.offsetMs
  }

  registration(trueMs: number): Operation {
    const body = { public_key: formatKey(this.signer.publicKey), name: this.name, profile_url: '', github: '' }
    return this.#operation('register_developer', trueMs, body)
  }

  update(trueMs: number, github: string): Operation {
    return this.#operation('update_developer', trueMs, { developer_id: this.id, github })
  }

  deregistration(trueMs: number): Operation {
    return this.#operation('deregister_developer', trueMs, { developer_id: this.id })
  }

  claim(trueMs: number, handle: string): Operation {
    const body = { developer_id: this.id, handle, public_key: formatKey(this.signer.publicKey) }
    return this.#operation('claim_handle', trueMs, body)
  }

  release(trueMs: number, handle: string): Operation {
    if (this.form === 'zynd') return this.#released('release_handle', handle)
    return this.#operation('release_handle', trueMs, { developer_id: this.id, handle })
  }

  bind(trueMs: number, of: { readonly id: EntityId; readonly name: string; readonly handle: string }): Operation {
    const { id, name, handle } = of
    const version = `1.${++this.#operations}`
    const body = { capability_tags: [], developer_handle: handle, entity_id: id, entity_name: name, version }
    return this.#operation('bind_name', trueMs, body)
  }

  releaseName(
    trueMs: number,
    of: { readonly id: EntityId; readonly name: string; readonly handle: string },
  ): Operation {
    const { id, name, handle } = of
    if (this.form === 'zynd') return this.#released('release_name', `rollcall/${handle}/${name}`)
    return this.#operation('release_name', trueMs, { entity_id: id, entity_name: name })
  }

  #operation(kind: OperationKind, trueMs: number, body: JsonObject): Operation {
    const by = 'developer'
    if (this.form === 'native') {
      const issuedAtMs = Math.floor(trueMs + this.offsetMs)
      const text = nativePayload({ body, issuedAtMs, nonce: `${this.name}.${++this.#operations}` })
      return { kind, form: 'native', by, text, signature: this.signer.sign(nativeOperationBytes(kind, text)) }
    }
    const text = kind === 'deregister_developer' ? '' : canonicalJson(body)
    return { kind, form: 'zynd', by, text, signature: this.signer.sign(this.#zyndMessage(kind, text, body)) }
  }

  #zyndMessage(kind: OperationKind, text: string, body: JsonObject): Uint8Array {
    if (kind === 'deregister_developer') return utf8(this.id)
    if (kind === 'register_developer' || kind === 'claim_handle' || kind === 'bind_name') {
      return zyndDeveloperMessages(kind, body)[0] ?? utf8(text)
    }
    return utf8(text)
  }

  #released(kind: 'release_handle' | 'release_name', what: string): Operation {
    const text = releaseText(what)
    return { kind, form: 'zynd', by: 'developer', text, signature: this.signer.sign(utf8(text)) }
  }
}
