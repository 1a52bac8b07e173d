/** Signs and sends the requests of the cases. */
import assert from 'node:assert/strict'
import {
  canonicalJson,
  formatSignature,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type OperationKind,
  utf8,
} from '@rollcall/protocol'
import { WebSocket } from 'ws'
import { until } from '../../e2e/support/wait.ts'
import { get } from '../fixture.ts'
import { Owner } from '../owners.ts'
import type { Case, Outcome } from './table.ts'

const COVERED_BY_ZYND = ['category', 'entity_type', 'entity_url', 'name', 'public_key', 'summary', 'tags']

const sign = (owner: Owner, bytes: Uint8Array): string => formatSignature(owner.signer.sign(bytes))

export class Requests {
  readonly #url: string
  readonly #entityUrl: string
  readonly #sockets: WebSocket[] = []
  #newOwners = 0
  #lastMs = 0

  /** @param entityUrl the URL of registrations that have no other. */
  constructor(url: string, entityUrl: string) {
    this.#url = url
    this.#entityUrl = entityUrl
  }

  async send(one: Case): Promise<Outcome> {
    const [method = '', path = ''] = one.action.split(' ')
    if (method === 'WS') return this.#open(path, one.part('beat'))
    const body = this.#bodyOf(one)
    const headers = new Headers(body === undefined ? {} : { 'content-type': 'application/json' })
    for (const part of one.parts) {
      const [, name, value = ''] = /^([A-Z][\w-]+): (.*)$/.exec(part) ?? []
      if (name !== undefined) headers.set(name, value)
    }
    const [signer, text = body ?? ''] = one.part('bearer')?.split(' ') ?? []
    if (signer !== undefined) headers.set('authorization', `Bearer ${sign(new Owner(signer), utf8(text))}`)
    const response = await fetch(this.#url + path, { method, headers, body: body ?? null, redirect: 'manual' })
    const isEndless = method === 'GET' && response.headers.get('content-type')?.includes('event-stream')
    if (isEndless) await response.body?.cancel()
    const session = response.headers.get('mcp-session-id') ?? undefined
    return { code: response.status, output: isEndless ? '' : await response.text(), session }
  }

  close(): void {
    for (const socket of this.#sockets) socket.terminate()
  }

  #bodyOf(one: Case): string | undefined {
    const [kind, nativeLabel] = one.part('native')?.split(' ') ?? []
    if (kind === undefined && one.part('zynd') === undefined) return one.body
    const owner = new Owner(nativeLabel || one.part('zynd') || `new-${++this.#newOwners}`)
    const isRegistration = one.action.endsWith('/v1/entities')
    const given: JsonObject = JSON.parse(one.body ?? '{}')
    const { contents, ...fields } = isRegistration ? this.#profile(owner, given, one.part('of')) : given
    if (kind === undefined) {
      const covered = Object.entries(fields).filter(([name]) => !isRegistration || COVERED_BY_ZYND.includes(name))
      return JSON.stringify({ ...fields, signature: sign(owner, utf8(canonicalJson(Object.fromEntries(covered)))) })
    }
    this.#lastMs = Math.max(Date.now(), this.#lastMs + 1)
    const payload = nativePayload({ body: fields, issuedAtMs: this.#lastMs, nonce: String(this.#lastMs) })
    const signature = sign(owner, nativeOperationBytes(kind as OperationKind, payload))
    return JSON.stringify({ payload, signature, by: owner.label.startsWith('dev-') ? 'developer' : 'entity', contents })
  }

  #profile(owner: Owner, fields: JsonObject, developer: string | undefined): JsonObject {
    const profile = owner.profile(
      { entity_url: this.#entityUrl, ...fields },
      developer ? new Owner(developer) : undefined,
    )
    return Object.fromEntries(Object.entries(profile).filter(([, value]) => value !== '(absent)'))
  }

  /** A socket stays open, so that the entity whose heartbeat it has carried stays active. */
  async #open(path: string, beating: string | undefined): Promise<Outcome> {
    const socket = new WebSocket(this.#url.replace('http', 'ws') + path)
    this.#sockets.push(socket)
    const code = await new Promise<number>((resolve, reject) => {
      socket.on('error', reject).once('open', () => resolve(101))
      socket.once('unexpected-response', (_, { statusCode }) => resolve(statusCode ?? assert.fail('no status')))
    })
    if (code !== 101 || beating === undefined) return { code, output: '' }
    const owner = new Owner(beating)
    const entity = () => get(this.#url, `/v1/entities/${owner.id}`)
    if ((await entity()).status !== 200) return { code: 404, output: `${beating} is not registered` }
    const timestamp = new Date().toISOString()
    socket.send(JSON.stringify({ timestamp, signature: sign(owner, utf8(timestamp)) }))
    await until(20_000, `${beating} active`, async () => (await entity()).body.status === 'active')
    return { code, output: '' }
  }
}
