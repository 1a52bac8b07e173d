/** Invalid requests and random bytes are answered with their codes, counted once, and affect nothing else (I1–I3, L9). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { canonicalJson, formatKey, formatSignature, type JsonObject, LIMITS, utf8 } from '@rollcall/protocol'
import { AttackedPair } from './support/attacked-pair.ts'
import { selfOf } from './support/cluster-view.ts'
import { zyndFrame } from './support/dialects.ts'
import { expectCodes, highS } from './support/error-codes.ts'
import { FrameSocket } from './support/frame-socket.ts'
import { inParallel } from './support/many-agents.ts'
import { beatCounts, expectBeats } from './support/metrics.ts'
import { nativeOperation, nativeProfile, registerNatively } from './support/native-agent.ts'
import { closeCodeIn, exchangeBytes, upgradeRequest } from './support/raw-bytes.ts'
import { until } from './support/wait.ts'
import { call, type Reply, search, ZyndAgent } from './support/zynd-agent.ts'

const SECOND = 1_000
/** Exceeds the default clock skew of 60 s, plus rounding and latency. */
const TOO_FAR_MS = 62 * SECOND

const pair = new AttackedPair()

const post = (body: string | Uint8Array<ArrayBuffer>): Promise<Reply> =>
  call(`${pair.a.url}/v1/entities`, { method: 'POST', body })

const put = (agent: ZyndAgent, body: string): Promise<Reply> =>
  call(`${pair.a.url}/v1/entities/${agent.id}`, { method: 'PUT', body })

describe('operations over HTTP', () => {
  test('I1, I2, I3: operations not signed by the owner are rejected with their error code and not applied', async () => {
    const owner = await pair.registered('owner')
    const attacker = new ZyndAgent('thief')
    const fresh = new ZyndAgent('fresh')
    const forged = (change: (body: JsonObject) => JsonObject): Promise<Reply> =>
      post(JSON.stringify(change(JSON.parse(fresh.registration()))))
    const bearer = (method: string, signer: ZyndAgent, covered: string, body?: string): Promise<Reply> => {
      const authorization = `Bearer ${formatSignature(signer.signer.sign(utf8(covered)))}`
      const init = { method, headers: { authorization }, ...(body === undefined ? {} : { body }) }
      return call(`${pair.a.url}/v1/entities/${owner.id}`, init)
    }
    const change = canonicalJson({ summary: 'Stolen.' })
    await pair.expectUnchanged(() =>
      expectCodes({
        'a field changed after signing': ['401 signature_invalid', forged((body) => ({ ...body, name: 'other' }))],
        'no signature': ['401 signature_invalid', forged(({ signature: _, ...body }) => body)],
        'a malformed signature': ['401 signature_invalid', forged((body) => ({ ...body, signature: 'x' }))],
        'a non-canonical scalar': ['401 signature_invalid', forged((body) => ({ ...body, signature: highS(body) }))],
        'the key of another entity': [
          '401 signature_invalid',
          forged((body) => ({ ...body, public_key: formatKey(attacker.signer.publicKey) })),
        ],
        'a key of small order': [
          '401 signature_invalid',
          forged((body) => ({ ...body, public_key: formatKey(Uint8Array.of(1, ...new Uint8Array(31))) })),
        ],
        'a malformed key': ['422 validation_failed', forged((body) => ({ ...body, public_key: 'ed25519:AAAA' }))],
        'the id of another entity': ['422 id_mismatch', forged((body) => ({ ...body, entity_id: owner.id }))],
        'an update without signature': ['401 unauthenticated', put(owner, change)],
        'an update by another': ['401 signature_invalid', bearer('PUT', attacker, change, change)],
        'a deregistration by another': ['401 signature_invalid', bearer('DELETE', attacker, owner.id)],
        'a deregistration of another id': ['401 signature_invalid', bearer('DELETE', owner, attacker.id)],
        'a second registration': ['409 already_registered', owner.register(pair.a.url)],
        'a second registration on another node': ['409 already_registered', owner.register(pair.b.url)],
      }),
    )
  })

  test('I1, I3: a native operation is valid only for its kind, id and time, and a replay is rejected as stale', async () => {
    const agent = new ZyndAgent('native-operations')
    const issuedAtMs = Date.now()
    const registration = nativeOperation(agent, 'register', { body: nativeProfile(agent), issuedAtMs })
    assert.equal((await post(registration)).status, 201)
    const update = (content: { readonly issuedAtMs: number; readonly body?: JsonObject }): string =>
      nativeOperation(agent, 'update', { body: { entity_id: agent.id, summary: 'New.' }, ...content })
    const good = update({ issuedAtMs: issuedAtMs + 1 })
    assert.equal((await put(agent, good)).status, 200)
    const now = Date.now()
    await pair.expectUnchanged(() =>
      expectCodes({
        'the registration again': ['409 already_registered', post(registration)],
        'the update again': ['409 stale_write', put(agent, good)],
        'an older update': ['409 stale_write', put(agent, update({ issuedAtMs }))],
        'an update from the future': ['422 clock_skew', put(agent, update({ issuedAtMs: now + TOO_FAR_MS }))],
        'an update from the past': ['422 clock_skew', put(agent, update({ issuedAtMs: now - TOO_FAR_MS }))],
        'a registration as an update': ['401 signature_invalid', put(agent, registration)],
        'an update about another': [
          '422 id_mismatch',
          put(agent, update({ issuedAtMs: now, body: { entity_id: new ZyndAgent('thief').id, summary: 'x' } })),
        ],
        'a registration under another id': [
          '422 id_mismatch',
          registerNatively(pair.a.url, new ZyndAgent('fresh'), { body: { entity_id: agent.id } }),
        ],
      }),
    )
    const end = nativeOperation(agent, 'deregister', { body: { entity_id: agent.id }, issuedAtMs: now })
    assert.equal((await call(`${pair.a.url}/v1/entities/${agent.id}`, { method: 'DELETE', body: end })).status, 200)
    await pair.expectUnchanged(() =>
      expectCodes({ 'a replayed registration after the deregistration': ['409 stale_write', post(registration)] }),
    )
  })

  test('I2: bodies that are too large, too deeply nested or not valid JSON are rejected first', async () => {
    const deep = (depth: number): string => `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`
    const halves = new ZyndAgent('halves')
    await pair.expectUnchanged(() =>
      expectCodes({
        'one byte too many': ['413 payload_too_large', post('x'.repeat(LIMITS.bodyBytesMax + 1))],
        'the maximum size, not JSON': ['400 malformed', post('x'.repeat(LIMITS.bodyBytesMax))],
        nothing: ['400 malformed', post('')],
        'truncated JSON': ['400 malformed', post('{"name":')],
        'an array': ['400 malformed', post('[]')],
        'invalid UTF-8': ['400 malformed', post(Uint8Array.of(0x7b, 0xff, 0xfe, 0x7d))],
        'too deep': ['400 malformed', post(deep(LIMITS.jsonDepthMax + 1))],
        'absurdly deep': ['400 malformed', post(deep(8_000))],
        'a lone surrogate, in Zynd form': ['400 malformed', halves.register(pair.a.url, { category: 'a\ud800' })],
        'a lone surrogate, in native form': [
          '400 malformed',
          registerNatively(pair.a.url, halves, { body: { summary: '\udc00b' } }),
        ],
        'a search with invalid JSON': ['400 malformed', call(`${pair.a.url}/v1/search`, { method: 'POST', body: '{' })],
        'a search too deep': ['400 malformed', call(`${pair.a.url}/v1/search`, { method: 'POST', body: deep(8_000) })],
      }),
    )
  })
})

test('G3, L9: random bytes close only their own connection, on every port', async () => {
  const agent = await pair.registered('among-rubbish')
  const socket = await FrameSocket.open(`${pair.a.url}/v1/entities/${agent.id}/ws?ack=1`)
  const http = Number(new URL(pair.a.url).port)
  const mesh = Number(/\/tcp\/(\d+)\//.exec(pair.a.mesh)?.[1])
  const rubbish = Uint8Array.from({ length: 512 }, (_, at) => (at * 197) % 256)
  assert.match((await exchangeBytes(http, rubbish)).toString('latin1'), /^HTTP\/1\.1 400 /)
  for (const path of ['/v1/session', '/v1/heartbeat', `/v1/entities/${agent.id}/ws`]) {
    const unmasked = { after: Uint8Array.of(0x81, 0x02, 0x7b, 0x7d), until: /\r\n\r\n/ }
    assert.equal(closeCodeIn(await exchangeBytes(http, upgradeRequest(path), unmasked)), 4400, path)
  }
  await exchangeBytes(mesh, rubbish)
  await exchangeBytes(mesh, upgradeRequest('/'), { after: rubbish, until: /\r\n\r\n/ })
  await expectBeats(pair.a.url, { accepted: 1 }, async () => {
    socket.send(zyndFrame(agent, { timeMs: Date.now() }))
    await socket.nextOf('ack')
  })
  await socket.close()
})

test('Liveness that lies, L9: a thousand reads and searches do not change digests, statuses or counts', async () => {
  await until(5_000, 'as many active on both nodes', async () => {
    const counts = await Promise.all(pair.nodes.map(async ({ url }) => (await selfOf(url)).entities.active))
    return counts[0] === counts[1]
  })
  const agent = await pair.registered('read')
  const paths = [
    `/v1/entities/${agent.id}`,
    `/v1/entities/${agent.id}?consistency=local`,
    `/v1/entities/${new ZyndAgent('stranger').id}`,
    '/v1/entities?limit=100',
    '/v1/search?q=read&status=any',
    '/v1/search',
    '/v1/cluster',
    '/v1/categories',
    '/metrics',
  ]
  await until(5_000, 'events of both nodes', async () => pair.witness.of([agent.id]).length === 2)
  const eventCount = pair.witness.seen.length
  const counted = await Promise.all([beatCounts(pair.a.url), beatCounts(pair.b.url)])
  await pair.expectUnchanged(() =>
    inParallel(
      Array.from({ length: 1_000 }, (_, at) => at),
      20,
      async (at) => {
        const url = at % 2 === 0 ? pair.a.url : pair.b.url
        const path = paths[at % (paths.length + 1)]
        if (path === undefined) await search(url, { query: 'agent called read', status: 'any' })
        else await (await fetch(url + path)).arrayBuffer()
      },
    ),
  )
  assert.deepEqual(pair.witness.seen.slice(eventCount), [])
  assert.deepEqual(await Promise.all([beatCounts(pair.a.url), beatCounts(pair.b.url)]), counted)
})

pair.testUnharmed()
