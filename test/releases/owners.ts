/** Signs requests in both forms. The forms are the same in all releases. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { developerProof, nobleSigner } from '@rollcall/identity'
import {
  canonicalJson,
  developerIdOf,
  entityIdOf,
  formatKey,
  formatSignature,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type OperationKind,
  type Signer,
  sha256,
  splitContents,
  utf8,
} from '@rollcall/protocol'
import { WebSocket } from 'ws'

const ROUTES: Partial<Record<OperationKind, string>> = {
  register: 'POST /v1/entities',
  update: 'PUT /v1/entities/ID',
  deregister: 'DELETE /v1/entities/ID',
  bind_name: 'POST /v1/names',
  register_developer: 'POST /v1/developers',
  update_developer: 'PUT /v1/developers/ID',
  deregister_developer: 'DELETE /v1/developers/ID',
  claim_handle: 'POST /v1/handles',
  create_service: 'POST /v1/services',
}

let lastMs = 0

/** An agent or a developer whose key follows from its label. Labels of developers begin with `dev-`. */
export class Owner {
  readonly label: string
  readonly seed: Uint8Array
  readonly signer: Signer
  readonly id: string

  constructor(label: string) {
    this.label = label
    this.seed = sha256(utf8(`fixture ${label}`))
    this.signer = nobleSigner(this.seed)
    const { publicKey } = this.signer
    this.id = label.startsWith('dev-') ? developerIdOf(publicKey) : entityIdOf('agent', publicKey)
  }

  get key(): string {
    return formatKey(this.signer.publicKey)
  }

  /** Returns the body of a registration. */
  profile(fields: JsonObject = {}, developer?: Owner): JsonObject {
    const proof = developer && developerProof(developer.signer, this.signer.publicKey, 0)
    const owned = proof && {
      developer_public_key: formatKey(proof.publicKey),
      entity_index: 0,
      developer_signature: formatSignature(proof.signature),
    }
    const base = { name: this.label, entity_url: 'https://agents.example/a', category: 'test', summary: 'first' }
    return { ...base, tags: ['one'], public_key: this.key, ...fields, ...(owned && { developer_proof: owned }) }
  }

  /** Sends a native operation on `about`. `offsetMs`: error of the owner's clock. */
  native(url: string, kind: OperationKind, fields: JsonObject, about: Owner = this, offsetMs = 0): Promise<Response> {
    lastMs = Math.max(Date.now(), lastMs + 1)
    const parts = splitContents(kind === 'register' && fields.tools !== undefined ? fields : {})
    const { body: references, contents } = parts.ok ? parts.value : assert.fail(parts.message)
    const body = { ...fields, ...references, [about.label.startsWith('dev-') ? 'developer_id' : 'entity_id']: about.id }
    const payload = nativePayload({ body, issuedAtMs: lastMs + offsetMs, nonce: String(lastMs) })
    const signature = formatSignature(this.signer.sign(nativeOperationBytes(kind, payload)))
    const by = this.label.startsWith('dev-') ? 'developer' : 'entity'
    return send(url, kind, about, JSON.stringify({ payload, signature, by, ...(contents.length > 0 && { contents }) }))
  }

  /** Sends an operation in Zynd's form. */
  zynd(url: string, kind: OperationKind, fields: JsonObject = {}): Promise<Response> {
    const sign = (text: string): string => formatSignature(this.signer.sign(utf8(text)))
    if (kind === 'deregister') return send(url, kind, this, undefined, sign(this.id))
    if (kind === 'update') return send(url, kind, this, JSON.stringify(fields), sign(JSON.stringify(fields)))
    const covered =
      kind === 'register' ? ['category', 'entity_url', 'name', 'public_key', 'summary', 'tags'] : undefined
    const signed = Object.fromEntries(Object.entries(fields).filter(([name]) => covered?.includes(name) ?? true))
    return send(url, kind, this, JSON.stringify({ ...fields, signature: sign(canonicalJson(signed)) }))
  }

  /** Sends one heartbeat in Zynd's form. The caller closes the socket. */
  async beat(url: string): Promise<WebSocket> {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/entities/${this.id}/ws`)
    await once(socket, 'open')
    const timestamp = new Date().toISOString()
    socket.send(JSON.stringify({ timestamp, signature: formatSignature(this.signer.sign(utf8(timestamp))) }))
    return socket
  }
}

const send = (url: string, kind: OperationKind, about: Owner, body?: string, bearer?: string): Promise<Response> => {
  const [method = '', path = ''] = (ROUTES[kind] ?? assert.fail(kind)).replace('ID', about.id).split(' ')
  const headers = {
    ...(body && { 'content-type': 'application/json' }),
    ...(bearer && { authorization: `Bearer ${bearer}` }),
  }
  return fetch(url + path, { method, headers, body: body ?? null })
}

export const accepted = async (request: Promise<Response>): Promise<void> => {
  const response = await request
  assert.ok(response.ok, `${response.url}: ${await response.text()}`)
}
