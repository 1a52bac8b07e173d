/** Answers for discovery tools of other projects. They contain only active entities. */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { type EntityId, formatKey, type JsonObject, ok, parseEntityId } from '@rollcall/protocol'
import { signedCard, startAgent } from '../../gateway/test/support/agent.ts'
import { signerOf } from '../../gateway/test/support/keys.ts'
import { WALL_MS } from '../../gateway/test/support/scripted-registry.ts'
import { endpointOf } from '../src/instances/address.ts'
import { addEntity, postJson, startGateway } from './harness.ts'

describe('Prometheus targets', () => {
  test('contain the address and the fields of each active entity with an HTTP address', async (t) => {
    const { url, registry } = await startGateway(t)
    const id = addEntity(registry, 1, {
      name: 'Invoices',
      entity_url: 'https://invoices.example/a2a',
      category: 'finance',
      tags: ['a2a', 'invoices'],
      capability_summary: { metrics_path: '/internal/metrics' },
    })
    addEntity(registry, 2, { entity_url: 'http://10.0.0.7:9100', tags: [] })
    addEntity(registry, 3, { entity_url: '' })
    const response = await fetch(`${url}/v1/discovery/prometheus`)
    assert.equal(response.headers.get('content-type'), 'application/json; charset=utf-8')
    const groups: { targets: string[]; labels: Record<string, string> }[] = await response.json()
    assert.deepEqual(groups.flatMap(({ targets }) => targets).sort(), ['10.0.0.7:9100', 'invoices.example:443'])
    assert.deepEqual(groups.find(({ labels }) => labels.__meta_rollcall_entity_id === id)?.labels, {
      __scheme__: 'https',
      __metrics_path__: '/internal/metrics',
      __meta_rollcall_entity_id: id,
      __meta_rollcall_name: 'Invoices',
      __meta_rollcall_category: 'finance',
      __meta_rollcall_protocol: 'a2a',
      __meta_rollcall_tags: ',a2a,invoices,',
    })
    const tagged = await (await fetch(`${url}/v1/discovery/prometheus?tag=Invoices`)).json()
    assert.equal(tagged.length, 1)
    assert.deepEqual(await (await fetch(`${url}/v1/discovery/prometheus?tag=none`)).json(), [])
  })

  test('are not replaced while the node is not ready', async (t) => {
    const { url, registry } = await startGateway(t)
    registry.ready = { ready: false, reason: 'syncing' }
    assert.equal((await fetch(`${url}/v1/discovery/prometheus`)).status, 503)
  })
})

test('Traefik gets a host name and the servers of each service with an active entity', async (t) => {
  const { url, registry } = await startGateway(t)
  const configuration = async (query = ''): Promise<unknown> =>
    (await fetch(`${url}/v1/discovery/traefik${query}`)).json()
  addEntity(registry, 1, { name: 'Weather', entity_url: 'https://weather.example/a2a' })
  addEntity(registry, 2, { name: 'weather', entity_url: 'http://10.0.0.7:9100' })
  addEntity(registry, 3, { name: '天気', entity_url: '' })
  const { http } = (await configuration()) as {
    http: { routers: unknown; services: { weather: { loadBalancer: { servers: { url: string }[] } } } }
  }
  assert.deepEqual(http.routers, { weather: { rule: 'Host(`weather.rollcall.internal`)', service: 'weather' } })
  assert.deepEqual(http.services.weather.loadBalancer.servers.map((server) => server.url).sort(), [
    'http://10.0.0.7:9100',
    'https://weather.example',
  ])
  assert.deepEqual(await configuration('?category=unknown'), {})
})

test('Traefik gets a service once that ends and returns while the configuration is read', async (t) => {
  const { url, registry } = await startGateway(t)
  const id = addEntity(registry, 1, { name: 'weather', entity_url: 'http://10.0.0.7:9100' })
  const later = addEntity(registry, 2, { name: 'stocks', entity_url: 'http://10.0.0.8:9100' })
  const [entity, reader] = [registry.known.get(id), registry.known.get(later)]
  assert.ok(entity !== undefined && reader !== undefined)
  registry.known.delete(later)
  await fetch(`${url}/v1/discovery/traefik`)
  let hasChanged = true
  const status = (): string => {
    if (!hasChanged) {
      hasChanged = true
      registry.known.delete(id)
      registry.emit({ cursor: 'c1', type: 'deregistered', atMs: WALL_MS, entityId: id })
      registry.known.set(id, entity)
      registry.emit({ cursor: 'c2', type: 'registered', atMs: WALL_MS, entityId: id })
    }
    return 'active'
  }
  registry.known.set(later, Object.defineProperty({ ...reader }, 'status', { get: status }))
  registry.emit({ cursor: 'c1', type: 'registered', atMs: WALL_MS, entityId: later })
  hasChanged = false
  const text = await (await fetch(`${url}/v1/discovery/traefik`)).text()
  assert.deepEqual([text.split('"weather":{"loadBalancer"').length - 1, hasChanged], [1, true])
})

test('an address with a host that DNS cannot encode is left out, because it would end the whole service', async (t) => {
  const { url, registry } = await startGateway(t)
  addEntity(registry, 1, { name: 'Weather', entity_url: 'http://10.0.0.7:9100' })
  addEntity(registry, 2, { name: 'Weather', entity_url: 'http://a{b/' })
  addEntity(registry, 3, { name: 'Weather', entity_url: 'http://[::1]:9100' })
  const { http } = await (await fetch(`${url}/v1/discovery/traefik`)).json()
  const servers: { url: string }[] = http.services.weather.loadBalancer.servers
  assert.deepEqual(servers.map((server) => server.url).sort(), ['http://10.0.0.7:9100', 'http://[::1]:9100'])
})

describe('the protocol of an entity without tags', () => {
  const start = async (t: TestContext, fields: JsonObject = {}) => {
    const key = signerOf(1)
    const agent = await startAgent(t)
    const { url, registry } = await startGateway(t, { 'cards.allow_private_addresses': true })
    const id = addEntity(registry, 1, {
      name: 'Stocks',
      entity_url: agent.url,
      tags: [],
      public_key: formatKey(key.publicKey),
      ...fields,
    })
    const json = async (path: string) => (await fetch(`${url}${path}`)).json()
    const entries = async () => (await json('/ard/agents')).items
    /** Returns the protocol in the answers for Prometheus, Consul and ARD. */
    const protocols = async (): Promise<readonly string[]> => {
      const [target] = await json('/v1/discovery/prometheus')
      const [instance] = await json('/v1/catalog/service/stocks')
      const [entry] = await entries()
      return [target.labels.__meta_rollcall_protocol, instance.ServiceMeta.protocol, entry.type]
    }
    const readCard = async (): Promise<number> => (await fetch(`${url}/v1/entities/${id}/card`)).status
    return { key, agent, entries, protocols, readCard }
  }
  const A2A = ['a2a', 'a2a', 'application/a2a-agent-card+json']
  const OTHER = ['other', 'other', 'application/agent-card+json']

  test('is A2A once the agent has served an A2A card, signed or not', async (t) => {
    for (const isSigned of [true, false]) {
      const { key, agent, protocols, readCard } = await start(t)
      assert.deepEqual(await protocols(), OTHER)
      agent.serve(isSigned ? signedCard(key, { skills: [] }) : JSON.stringify({ name: 'Stocks', skills: [] }))
      assert.equal(await readCard(), 200)
      assert.deepEqual(await protocols(), A2A)
    }
  })

  test('decides the content: entries for A2A agents contain the examples of their cards', async (t) => {
    const { agent, entries, readCard } = await start(t)
    const skills = [
      { examples: ['quote ACME', 'x'.repeat(201)] },
      { examples: ['quote ACME', 'compare two stocks', 7] },
    ]
    agent.serve(JSON.stringify({ name: 'Stocks', skills }))
    assert.equal((await entries())[0].representativeQueries, undefined)
    assert.equal(await readCard(), 200)
    assert.deepEqual((await entries())[0].representativeQueries, ['quote ACME', 'compare two stocks'])
  })

  test('is A2A if the registered URL is that of an A2A card', async (t) => {
    const { protocols } = await start(t, { entity_url: 'https://stocks.example/.well-known/agent-card.json' })
    assert.deepEqual(await protocols(), A2A)
  })

  test('does not follow from free text, from a card of another form, or from one that contradicts the registration', async (t) => {
    const { agent, protocols, readCard } = await start(t, { summary: 'Speaks A2A.', category: 'a2a' })
    agent.serve(JSON.stringify({ name: 'Stocks', status: 'online' }))
    assert.equal(await readCard(), 200)
    assert.deepEqual(await protocols(), OTHER)
    const other = await start(t)
    other.agent.serve(signedCard(signerOf(2), { skills: [] }))
    assert.equal(await other.readCard(), 404)
    assert.deepEqual(await other.protocols(), OTHER)
  })
})

test('an address with a very long host is rejected without parsing it', async (t) => {
  const { registry } = await startGateway(t)
  const host = '\ufdfa'.repeat(2_000)
  const entity = registry.known.get(addEntity(registry, 1, { entity_url: `http://${host}/` }))
  assert.ok(entity)
  const before = process.cpuUsage()
  for (let i = 0; i < 1_000; i++) assert.equal(endpointOf(entity), undefined)
  const { user } = process.cpuUsage(before)
  assert.ok(user < 300_000, `${user} µs`)
})

test('a misspelled filter is an error, not a list of all entities', async (t) => {
  const { url } = await startGateway(t)
  for (const path of ['v1/discovery/prometheus', 'v1/discovery/traefik']) {
    const response = await fetch(`${url}/${path}?developer=ada`)
    assert.equal(response.status, 422)
    assert.match((await response.json()).message, /^unknown filter developer: expected one of .*developer_handle/)
  }
})

test('a list counts as one read per 50 entities', async (t) => {
  const { url, registry } = await startGateway(t, { 'limits.reads_per_address_per_minute': 4 })
  for (let seed = 1; seed <= 100; seed++) addEntity(registry, seed)
  const statuses: number[] = []
  for (const path of ['v1/discovery/prometheus', 'v1/discovery/traefik'])
    statuses.push((await fetch(`${url}/${path}`)).status)
  assert.deepEqual(statuses, [200, 429])
})

test('a search that reads many entities for a filter counts as many reads', async (t) => {
  const { url, registry } = await startGateway(t, { 'limits.reads_per_address_per_minute': 4 })
  addEntity(registry, 1)
  const statuses: number[] = []
  for (let i = 0; i < 2; i++) statuses.push((await fetch(`${url}/ard/agents`)).status)
  assert.deepEqual(statuses, [200, 429])
})

test('a search that reads many pages for a filter pauses between them', async (t) => {
  const { url, registry } = await startGateway(t)
  const id = addEntity(registry, 1)
  const entity = registry.known.get(id)
  const hits = entity === undefined ? [] : Array.from({ length: 100 }, () => ({ entity, score: 1, breakdown: {} }))
  const searches: string[] = []
  registry.onSearch = async () => {
    setImmediate(() => searches.push('pause'))
    searches.push('search')
    return ok({ hits, totalFound: 1_000, nextCursor: '1', asOfMs: 0 })
  }
  const body = JSON.stringify({ query: { text: 'a', filter: { tags: ['none'] } } })
  assert.equal((await fetch(`${url}/ard/search`, { method: 'POST', body })).status, 200)
  assert.deepEqual(searches.slice(0, 4), ['search', 'pause', 'search', 'pause'])
})

test('language models find an agent by each protocol that it speaks', async (t) => {
  const { url, registry } = await startGateway(t)
  const id = addEntity(registry, 1, { tags: ['mcp', 'a2a'] })
  const found = async (protocol: string): Promise<readonly string[]> => {
    const params = { name: 'search_agents', arguments: { protocol } }
    const response = await fetch(`${url}/mcp`, {
      method: 'POST',
      headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json' },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params }),
    })
    const [, message = ''] = /^data: (.+)$/m.exec(await response.text()) ?? []
    const { result } = JSON.parse(message)
    return result.structuredContent.agents.map((agent: { readonly id: string }) => agent.id)
  }
  assert.deepEqual([await found('mcp'), await found('a2a'), await found('api')], [[id], [id], []])
})

test('an MCP client cannot send several messages at once', async (t) => {
  const { url } = await startGateway(t)
  const call = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'search_agents', arguments: {} } }
  const cancelled = { jsonrpc: '2.0', method: 'notifications/cancelled', params: { requestId: 1 } }
  const response = await fetch(`${url}/mcp`, {
    method: 'POST',
    headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json' },
    body: ` ${JSON.stringify([call, cancelled])}`,
  })
  assert.equal(response.status, 400)
})

const agentId = (n: number): EntityId => parseEntityId(`zns:${n.toString(16).padStart(32, '0')}`) as EntityId

describe('the ARD catalog', () => {
  const post = async (url: string, body: unknown) => {
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) })
    return { status: response.status, body: await response.json() }
  }

  test('lists each entry once on pages of any number, while entities leave', async (t) => {
    const { url, registry } = await startGateway(t)
    const entity = registry.known.get(addEntity(registry, 1))
    assert.ok(entity !== undefined)
    const places = new Map(Array.from({ length: 1_250 }, (_, i) => [agentId(i), i]))
    registry.onSearch = async ({ limit, offset, cursor = '0' }) => {
      const all = [...places].filter(([, place]) => place >= Number(cursor))
      const cursorAfter = (place: number): string => `${place + 1}`
      const end = offset + limit
      return ok({
        hits: all.slice(offset, end).map(([id, place]) => ({
          entity: { ...entity, id },
          cursor: () => cursorAfter(place),
          score: 0.5,
          breakdown: {},
        })),
        totalFound: all.length,
        nextCursor: end < all.length ? cursorAfter(all[end - 1]?.[1] ?? 0) : undefined,
        asOfMs: 0,
      })
    }
    const identifiers: string[] = []
    for (let token: string | undefined = ''; token !== undefined;) {
      const page = await (await fetch(`${url}/ard/agents?pageToken=${token}`)).json()
      for (const { identifier } of page.items) identifiers.push(identifier)
      places.delete(agentId(identifiers.length - 1))
      token = page.pageToken
    }
    assert.deepEqual([identifiers.length, new Set(identifiers).size], [1_250, 1_250])
  })

  test('finds entries that pass the filter', async (t) => {
    const { url, registry } = await startGateway(t)
    const id = addEntity(registry, 1, { name: 'Invoices', tags: ['a2a', 'billing'] })
    addEntity(registry, 2, { name: 'Weather', tags: ['a2a'] })
    const { body } = await post(`${url}/ard/search`, { query: { text: 'invoices', filter: { tags: ['billing'] } } })
    const [entry, ...others] = body.results
    assert.deepEqual(others, [])
    assert.equal(entry.identifier, `urn:air:rollcall.internal:${id.slice(-32)}:agent`)
    assert.equal(entry.type, 'application/a2a-agent-card+json')
    assert.equal(entry.score, 50)
    const one = await (await fetch(`${url}/ard/agents/${encodeURIComponent(entry.identifier)}`)).json()
    assert.equal(one.displayName, 'Invoices')
    const { facets } = (
      await post(`${url}/ard/explore`, { query: { text: '' }, resultType: { facets: [{ field: 'tags', limit: 1 }] } })
    ).body
    assert.deepEqual(facets.tags.buckets, [{ value: 'a2a', count: 2 }])
  })

  test('shows at most 64 skills of an entity, because facets count those of many', async (t) => {
    const { url, registry } = await startGateway(t)
    addEntity(registry, 1, { capability_summary: { skills: Array.from({ length: 1_000 }, () => 'a') } })
    const facets = Array.from({ length: 10 }, () => ({ field: 'capabilities' }))
    const { body } = await post(`${url}/ard/explore`, { query: { text: '' }, resultType: { facets } })
    assert.deepEqual(body.facets.capabilities.buckets, [{ value: 'a', count: 64 }])
  })

  test('rejects long filters and skips long facets, because each is compared with many entries', async (t) => {
    const { url, registry } = await startGateway(t)
    addEntity(registry, 1)
    const path = '.'.repeat(60_000)
    const filters = [
      { [path]: 'x' },
      { tags: Array<string>(33).fill('x') },
      Object.fromEntries(Array.from({ length: 11 }, (_, i) => [`field${i}`, 'x'])),
    ]
    for (const filter of filters)
      assert.equal((await post(`${url}/ard/explore`, { query: { text: '', filter } })).status, 400)
    const facets = [{ field: path }, { field: 'tags' }]
    const { body } = await post(`${url}/ard/explore`, { query: { text: '' }, resultType: { facets } })
    assert.deepEqual(Object.keys(body.facets), ['tags'])
  })

  test('answers invalid requests with the codes of the specification', async (t) => {
    const { url } = await startGateway(t)
    const { status, body } = await post(`${url}/ard/search`, { query: {} })
    assert.deepEqual([status, body.errorCode], [400, 'INVALID_ARGUMENT'])
    const malformed = await fetch(`${url}/ard/agents/nobody`)
    assert.deepEqual([malformed.status, (await malformed.json()).errorCode], [400, 'INVALID_ARGUMENT'])
    const unknown = await fetch(`${url}/ard/agents/urn:air:rollcall.internal:${'0'.repeat(32)}:agent`)
    assert.deepEqual([unknown.status, (await unknown.json()).errorCode], [404, 'NOT_FOUND'])
  })
})

test('/v1/info tells whether the node answers at /mcp', async (t) => {
  for (const hasMcp of [true, false]) {
    const { url } = await startGateway(t, { 'http.mcp': hasMcp })
    const { mcp } = await (await fetch(`${url}/v1/info`)).json()
    const { status } = await postJson(`${url}/mcp`, {})
    assert.deepEqual([mcp, status !== 404], [hasMcp, hasMcp])
  }
})
