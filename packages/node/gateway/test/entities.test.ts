import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  entityIdOf,
  fail,
  formatKey,
  formatSignedRequest,
  nativePayload,
  nodePublicKey,
  registryIdOf,
} from '@rollcall/protocol'
import { EntitySchema } from '../../../base/answers/src/index.ts'
import { assertConforms } from './support/conforms.ts'
import { addEntity, postJson, registration, SIGNATURE, startGateway } from './support/harness.ts'
import { NODE, OTHER_NODE, WALL_MS } from './support/scripted-registry.ts'

const put = (url: string, body: string, authorization?: string) =>
  fetch(url, { method: 'PUT', body, headers: authorization === undefined ? {} : { authorization } })

test('a Zynd registration returns 201 with the whole record and keeps the signed bytes', async (t) => {
  const { registry, url } = await startGateway(t)
  const text = `  ${JSON.stringify(registration(1), null, 3)}\n`
  const response = await fetch(`${url}/v1/entities`, { method: 'POST', body: text })
  assert.equal(response.status, 201)
  const body = await response.json()
  assert.equal(body.entity_id, entityIdOf('agent', new Uint8Array(32).fill(1)))
  assert.equal(body.message, 'registered')
  const { message: _, ...entity } = body
  assertConforms(EntitySchema, entity)
  assert.equal(registry.calls[0]?.operation?.text, text)
  assert.equal(registry.calls[0]?.operation?.form, 'zynd')
  assert.equal(registry.calls[0]?.context?.requestId, response.headers.get('x-request-id'))
  assert.equal(registry.calls[0]?.context?.address, '127.0.0.1')
})

test('an entity has every field Zynd reads, and no field that was not registered', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 2)
  const body = await (await fetch(`${url}/v1/entities/${id}`)).json()
  assertConforms(EntitySchema, body)
  assert.equal(body.owner, id)
  assert.equal(body.registered_at, new Date(WALL_MS).toISOString())
  assert.equal(body.created_at, body.registered_at)
  assert.equal(body.status, 'active')
  assert.equal(body.last_heartbeat, new Date(1_790_000_001_000).toISOString())
  assert.equal(body.signature, SIGNATURE)
  assert.equal(body.home_registry, registryIdOf(nodePublicKey(NODE)))
  assert.match(body.home_registry, /^zns:registry:[0-9a-f]{32}$/)
  assert.deepEqual(body.tags, ['stocks', 'news'])
  // An absent field must stay absent, or Zynd's SDK sends an update at every start.
  for (const field of ['service_endpoint', 'openapi_url', 'entity_pricing', 'developer_id', 'fqan']) {
    assert.ok(!(field in body), field)
  }
})

test('lists and search results omit long free-form JSON, a single entity includes it', async (t) => {
  const { registry, url } = await startGateway(t)
  const pricing = { base_price_usd: 0.1 }
  const id = addEntity(registry, 2, { entity_pricing: pricing, capability_summary: { text: 'x'.repeat(4_000) } })
  const whole = await (await fetch(`${url}/v1/entities/${id}`)).json()
  assert.equal(whole.capability_summary.text.length, 4_000)
  const list = await (await fetch(`${url}/v1/entities`)).json()
  const found = await (await postJson(`${url}/v1/search`, { query: id })).json()
  for (const shown of [list.entities[0], found.results[0]]) {
    assert.deepEqual([shown.entity_id, shown.entity_pricing, shown.capability_summary], [id, pricing, undefined])
  }
})

test('a URL with quotes, tags or line breaks is normalized, any other stays as registered', async (t) => {
  const { url } = await startGateway(t)
  const shown: Readonly<Record<string, string>> = {
    'http://a.example': 'http://a.example',
    'http://a.example/ü?b={c}': 'http://a.example/ü?b={c}',
    "http://a.example/\"onclick='x'": 'http://a.example/%22onclick=%27x%27',
    'http://a.example/\r\nSet-Cookie:b': 'http://a.example/Set-Cookie:b',
    'http://a"><script>': '',
  }
  for (const [at, [registered, expected]] of Object.entries(shown).entries()) {
    const body = registration(10 + at, { entity_url: registered, openapi_url: registered })
    const answer = await (await postJson(`${url}/v1/entities`, body)).json()
    assert.deepEqual([answer.entity_url, answer.openapi_url], [expected, expected])
  }
})

test('service_endpoint defaults to entity_url, and the developer proof is included', async (t) => {
  const { url } = await startGateway(t)
  const developer_proof = {
    developer_public_key: formatKey(new Uint8Array(32).fill(9)),
    entity_index: 7,
    developer_signature: SIGNATURE,
  }
  const response = await postJson(`${url}/v1/entities`, registration(3, { entity_type: 'service', developer_proof }))
  const body = await response.json()
  assert.match(body.entity_id, /^zns:svc:/)
  assert.equal(body.service_endpoint, body.entity_url)
  assert.match(body.developer_id, /^zns:dev:/)
  assert.equal(body.owner, body.developer_id)
  assert.equal(body.entity_index, 7)
  assert.deepEqual(body.developer_proof, developer_proof)
})

test('entity ids may have percent-encoded colons, and paths may start with //v1', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 4)
  for (const path of [
    `/v1/entities/${id}`,
    `/v1/entities/${encodeURIComponent(id)}`,
    `//v1/entities/${id}`,
    `/v1/entities/${id}/`,
  ]) {
    const response = await fetch(url + path, { redirect: 'manual' })
    assert.equal(response.status, 200, path)
  }
})

test('an unknown entity is looked up on peers (G3b), unless the caller requests local consistency', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = entityIdOf('agent', new Uint8Array(32).fill(5))
  assert.equal((await fetch(`${url}/v1/entities/${id}?consistency=local`)).status, 404)
  assert.deepEqual(registry.located, [])
  const response = await fetch(`${url}/v1/entities/${id}`)
  assert.equal(response.status, 404)
  assert.equal((await response.json()).error, 'entity_not_found')
  assert.deepEqual(registry.located, [id])
  // An immediate second request does not query the peers again.
  assert.equal((await fetch(`${url}/v1/entities/${id}`)).status, 404)
  assert.deepEqual(registry.located, [id])
})

test('a deregistered entity yields 404 with its deregistration and expiry times', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 6)
  const details = { deregistered_at: '2026-09-21T00:00:00.000Z', purge_after: '2026-09-22T00:00:00.000Z' }
  registry.onEntity = async () => fail('entity_deregistered', 'the entity was deregistered', details)
  const response = await fetch(`${url}/v1/entities/${id}`)
  assert.equal(response.status, 404)
  const body = await response.json()
  assert.equal(body.error, 'entity_deregistered')
  assert.deepEqual(body.details, details)
})

test('a second registration yields 409, and no other failure contains "409" (zynd-wire §4.1)', async (t) => {
  const { registry, url } = await startGateway(t)
  await postJson(`${url}/v1/entities`, registration(7))
  const again = await postJson(`${url}/v1/entities`, registration(7))
  assert.equal(again.status, 409)
  assert.equal((await again.json()).error, 'already_registered')
  registry.onOperation = () => fail('id_mismatch', 'the key gives zns:40900000000000000000000000000409', { at: 409 })
  for (let i = 0; i < 50; i++) {
    const rejected = await postJson(`${url}/v1/entities`, registration(8))
    assert.equal(rejected.status, 422)
    assert.ok(!(await rejected.text()).includes('409'))
  }
})

test('native requests are recognized by their payload, for all three operations', async (t) => {
  const { registry, url } = await startGateway(t, { 'security.zynd_signatures': false })
  const { signature: _, ...fields } = registration(9)
  const payload = (body: object) => nativePayload({ body: { ...body }, issuedAtMs: 5, nonce: 'n' })
  const native = (kind: 'register' | 'update' | 'deregister', body: object, by: 'entity' | 'developer' = 'entity') =>
    formatSignedRequest({ kind, form: 'native', by, text: payload(body), signature: new Uint8Array(64).fill(1) })
  const created = await fetch(`${url}/v1/entities`, { method: 'POST', body: native('register', fields) })
  assert.equal(created.status, 201)
  const { entity_id: id } = await created.json()
  assert.equal((await put(`${url}/v1/entities/${id}`, native('update', { entity_id: id }, 'developer'))).status, 200)
  const gone = await fetch(`${url}/v1/entities/${id}`, {
    method: 'DELETE',
    body: native('deregister', { entity_id: id }),
  })
  assert.equal(gone.status, 200)
  const answer = await gone.json()
  assert.equal(answer.entity_id, id)
  assert.equal(answer.deregistered_at, new Date(WALL_MS + 5).toISOString())
  assert.deepEqual(
    registry.calls.map(({ operation }) => [operation?.kind, operation?.form, operation?.by]),
    [
      ['register', 'native', 'entity'],
      ['update', 'native', 'developer'],
      ['deregister', 'native', 'entity'],
    ],
  )
})

test('the signature of a PUT covers the raw body and is verified with the entity key, then the developer key', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 10)
  const body = `{"name":"B","signature":"${SIGNATURE}"}`
  assert.equal((await put(`${url}/v1/entities/${id}`, body, `Bearer ${SIGNATURE}`)).status, 200)
  assert.deepEqual(
    registry.calls.map(({ operation }) => operation?.by),
    ['entity'],
  )
  assert.equal(registry.calls[0]?.operation?.text, body)
  registry.onOperation = (_name, operation) =>
    operation.by === 'entity' ? fail('signature_invalid', 'not the entity') : undefined
  assert.equal((await put(`${url}/v1/entities/${id}`, body, `bearer ${SIGNATURE}`)).status, 200)
  assert.deepEqual(
    registry.calls.map(({ operation }) => operation?.by),
    ['entity', 'entity', 'developer'],
  )
  registry.onOperation = (_name, operation) =>
    operation.by === 'entity' ? fail('signature_invalid', 'not the entity') : fail('forbidden', 'no developer')
  const rejected = await put(`${url}/v1/entities/${id}`, body, `Bearer ${SIGNATURE}`)
  assert.equal(rejected.status, 401)
  assert.equal((await rejected.json()).message, 'not the entity')
  registry.calls.length = 0
  await put(`${url}/v1/entities/${id}`, body, `Bearer-Dev ${SIGNATURE}`)
  assert.deepEqual(
    registry.calls.map(({ operation }) => operation?.by),
    ['developer'],
  )
})

test('a PUT with the malformed body of the MCP server changes nothing and returns 200', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 11)
  const response = await put(`${url}/v1/entities/${id}`, `{"signature":"${SIGNATURE}"}`, `Bearer ${SIGNATURE}`)
  assert.equal(response.status, 200)
  assert.equal((await response.json()).entity_id, id)
})

test('a DELETE accepts either key with either scheme', async (t) => {
  const { registry, url } = await startGateway(t)
  registry.onOperation = (_name, operation) =>
    operation.by === 'entity' ? fail('signature_invalid', 'not the entity') : undefined
  for (const scheme of ['Bearer', 'Bearer-Dev']) {
    const id = addEntity(registry, 12)
    const headers = { authorization: `${scheme} ${SIGNATURE}`, 'content-type': 'application/json' }
    const response = await fetch(`${url}/v1/entities/${encodeURIComponent(id)}`, { method: 'DELETE', headers })
    assert.equal(response.status, 200, scheme)
    assert.deepEqual(
      registry.calls.splice(0).map(({ operation }) => [operation?.by, operation?.text]),
      [
        ['entity', ''],
        ['developer', ''],
      ],
    )
  }
})

test('missing, malformed and invalid signatures have different errors', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 14)
  const codeOf = async (authorization?: string) => {
    const response = await put(`${url}/v1/entities/${id}`, '{"name":"C"}', authorization)
    return [response.status, (await response.json()).error]
  }
  assert.deepEqual(await codeOf(), [401, 'unauthenticated'])
  assert.deepEqual(await codeOf('Basic abc'), [401, 'unauthenticated'])
  assert.deepEqual(await codeOf('Bearer ed25519:short'), [401, 'signature_invalid'])
  assert.deepEqual(registry.calls, [])
})

test('L10 with zyndSignatures off, replayable signatures are rejected with the name of the setting', async (t) => {
  const { registry, url } = await startGateway(t, { 'security.zynd_signatures': false })
  const id = addEntity(registry, 15)
  const authorization = `Bearer ${SIGNATURE}`
  for (const response of [
    await postJson(`${url}/v1/entities`, registration(16)),
    await put(`${url}/v1/entities/${id}`, '{"name":"C"}', authorization),
    await fetch(`${url}/v1/entities/${id}`, { method: 'DELETE', headers: { authorization } }),
  ]) {
    assert.equal(response.status, 403)
    const body = await response.json()
    assert.equal(body.error, 'forbidden')
    assert.match(body.message, /security\.zynd_signatures/)
  }
  assert.deepEqual(registry.calls, [])
})

test('the entity list supports paging, type and id filters, and returns the total', async (t) => {
  const { registry, url } = await startGateway(t)
  for (let seed = 20; seed < 25; seed++) addEntity(registry, seed, seed === 24 ? { entity_type: 'service' } : {})
  const page = await (await fetch(`${url}/v1/entities?limit=2&offset=2`)).json()
  assert.equal(page.count, 2)
  assert.equal(page.total, 5)
  assert.equal(page.has_more, true)
  assert.equal(page.entities.length, 2)
  const services = await (await fetch(`${url}/v1/entities?type=service&limit=500`)).json()
  assert.equal(services.count, 1)
  assert.equal(services.has_more, false)
  const { entity_id: id } = page.entities[0]
  const matching = await (await fetch(`${url}/v1/entities?id_prefix=${id.slice(0, 20)}`)).json()
  assert.deepEqual([matching.total, matching.entities[0].entity_id], [1, id])
  const rest = await (await fetch(`${url}/v1/entities?after=${id}`)).json()
  assert.deepEqual([rest.total, rest.has_more], [2, false])
  assert.equal((await fetch(`${url}/v1/entities?after=yesterday`)).status, 422)
  assert.equal((await fetch(`${url}/v1/entities?type=person`)).status, 422)
  assert.equal((await fetch(`${url}/v1/entities?limit=-1`)).status, 422)
})

test('an entity includes health, home node and duplicate_instance from the registry', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 26)
  const view = registry.known.get(id)
  assert.ok(view !== undefined)
  registry.known.set(id, { ...view, homeNode: OTHER_NODE, duplicateInstance: true, health: { cpu: 0.5 } })
  const body = await (await fetch(`${url}/v1/entities/${id}`)).json()
  assert.equal(body.home_node, OTHER_NODE)
  assert.equal(body.duplicate_instance, true)
  assert.deepEqual(body.health, { cpu: 0.5 })
})

test('an entity includes the heartbeat that this node rejected last', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 27)
  const view = registry.known.get(id)
  assert.ok(view !== undefined)
  const lastRejection = { error: 'clock_skew', message: 'an hour behind', atMs: WALL_MS, isSigned: true } as const
  registry.known.set(id, { ...view, status: 'inactive', lastRejection })
  const body = await (await fetch(`${url}/v1/entities/${id}`)).json()
  assertConforms(EntitySchema, body)
  const at = new Date(WALL_MS).toISOString()
  assert.deepEqual(body.last_rejection, { error: 'clock_skew', message: 'an hour behind', at, signed: true })
})

test('a long page is read in parts, with pauses for other requests', async (t) => {
  const { registry, url } = await startGateway(t)
  for (let seed = 1; seed <= 240; seed++) addEntity(registry, seed)
  const { list } = registry.entities
  const order: string[] = []
  registry.entities.list = (filter) => {
    order.push('read')
    setImmediate(() => order.push('pause'))
    return list(filter)
  }
  const page = await (await fetch(`${url}/v1/entities?limit=200&offset=10`)).json()
  const ids = [...registry.known.keys()].sort().slice(10, 210)
  assert.deepEqual(
    page.entities.map(({ entity_id }: { entity_id: string }) => entity_id),
    ids,
  )
  assert.deepEqual([page.count, page.total, page.has_more], [200, 240, true])
  assert.deepEqual(order.slice(0, 4), ['read', 'pause', 'read', 'pause'])
})

test('has_more is true if an entity that registers while a page is read pushes another one off the page', async (t) => {
  const { registry, url } = await startGateway(t)
  for (let seed = 1; seed <= 51; seed++) addEntity(registry, seed)
  const [id, late] = [...registry.known].sort(([a], [b]) => (a < b ? -1 : 1))[40] ?? assert.fail()
  registry.known.delete(id)
  const { list } = registry.entities
  registry.entities.list = (filter) => {
    const found = list(filter)
    registry.known.set(id, late)
    return found
  }
  const page = await (await fetch(`${url}/v1/entities?limit=50`)).json()
  assert.deepEqual([page.count, page.total, page.has_more], [50, 50, true])
})
