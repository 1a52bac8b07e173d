import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib'
import { isWellFormedJson, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Route, route } from '../src/route.ts'
import { startAgent } from './support/agent.ts'
import { addEntity, postJson, registration, startGateway } from './support/harness.ts'

test('every spelling of an address in X-Forwarded-For is one caller', async (t) => {
  const { registry, url } = await startGateway(t, { 'http.trust_proxy': true })
  for (const [header, address] of [
    ['192.0.2.2:4711', '192.0.2.2'],
    ['192.0.2.9, [::FFFF:c000:202]:80,', '192.0.2.2'],
    ['[2001:DB8:0::1]:443', '2001:db8::1'],
    ['2001:db8::1:54321', '2001:db8::1'],
    ['unknown', '127.0.0.1'],
  ] as const) {
    await postJson(`${url}/v1/entities`, registration(5), { 'x-forwarded-for': header })
    assert.equal(registry.calls.at(-1)?.context?.address, address, header)
  }
})

test('a stored record with URLs that are refused today loads, and no answer has its password', async (t) => {
  const { registry, url } = await startGateway(t)
  const secret = 'http://ada:made-up-word@host/a'
  const id = addEntity(registry, 1, { entity_url: secret, service_endpoint: secret, openapi_url: 'http://:5000' })
  const { profile } = registry.known.get(id)?.record ?? assert.fail()
  assert.deepEqual(
    [profile.url, profile.serviceEndpoint, profile.openapiUrl],
    ['http://host/a', 'http://host/a', 'http://:5000'],
  )
  for (const path of [`entities/${id}`, 'entities', 'search']) {
    const text = await (await fetch(`${url}/v1/${path}`)).text()
    assert.ok(text.includes('http://host/a') && !text.includes('made-up'), text)
  }
})

test('a compressed card is read within the size limit, and a broken one is named', async (t) => {
  const agent = await startAgent(t)
  const { registry, url } = await startGateway(t, { 'cards.allow_private_addresses': true, 'cards.max_bytes': 4096 })
  const card = '{"name":"a"}'
  const cases: readonly (readonly [string, Buffer | string, RegExp])[] = [
    ['gzip', gzipSync(card), /^{"name":"a"}$/],
    ['Deflate', deflateSync(card), /^{"name":"a"}$/],
    ['br', brotliCompressSync(card), /^{"name":"a"}$/],
    ['gzip', gzipSync(' '.repeat(1_000_000) + card), /card_too_large.*4096 bytes/],
    ['gzip', gzipSync(card).subarray(0, 20), /invalid gzip/],
    ['zstd', Buffer.from('28b52ffd', 'hex'), /Content-Encoding \\"zstd/],
    ['identity', '{"name":"a",}', /line 1, column 12: a comma/],
    ['identity', Buffer.from(`\uFEFF${card}`, 'utf16le'), /UTF-16/],
  ]
  for (const [i, [encoding, bytes, expected]] of cases.entries()) {
    agent.serve((_, response) => response.writeHead(200, { 'content-encoding': encoding }).end(bytes))
    const id = addEntity(registry, i + 1, { entity_url: agent.url })
    assert.match(await (await fetch(`${url}/v1/entities/${id}/card`)).text(), expected)
  }
})

test('no answer has half a character', async (t) => {
  const agent = await startAgent(t)
  const { registry, url } = await startGateway(t, { 'cards.allow_private_addresses': true })
  agent.serve('{"name":"\\ud83d"}')
  await fetch(`${url}/v1/entities/${addEntity(registry, 1, { entity_url: agent.url })}/card`)
  const text = `${'a'.repeat(79)}😀😀`
  const paths = ['entities/', 'developers/', 'handles/', 'search?status='].map((path) => path + text)
  for (const path of [...paths, `search?${text.slice(16)}=1`, 'search?enrich=true'])
    assert.ok(isWellFormedJson(await (await fetch(`${url}/v1/${path}`)).json()), path)
})

test('a route can refuse foreign origins and state its own format of errors', async (t) => {
  const own: Route = route({
    id: 'own',
    endpoint: 'GET /own',
    access: 'everyone',
    cost: 'read',
    served: 'local',
    checksOrigin: true,
    docs: {
      summary: 'Own',
      tag: 'node',
      responses: { 200: Type.Object({}) },
      error: Type.Object({ errorCode: Type.String() }),
    },
    handler: () => ok({}),
  })
  const { url } = await startGateway(
    t,
    { 'security.cors_origins': ['https://app.example'] },
    { routes: [{ ...own, isForeign: true }] },
  )
  const allowed = await fetch(`${url}/own?a=1`, { headers: { origin: 'https://app.example' } })
  assert.deepEqual(
    [await allowed.json(), allowed.headers.get('access-control-allow-origin')],
    [{}, 'https://app.example'],
  )
  assert.equal((await fetch(`${url}/own`)).status, 200)
  for (const origin of ['https://other.example', 'null'])
    assert.equal((await fetch(`${url}/own`, { headers: { origin } })).status, 403)
  const { paths } = await (await fetch(`${url}/openapi.json`)).json()
  assert.match(JSON.stringify(paths['/own'].get.responses['4XX']), /errorCode/)
})
