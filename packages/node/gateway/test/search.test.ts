import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { fail, type JsonObject, ok, parseEntityId } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { SearchAnswerSchema } from '../../../base/answers/src/index.ts'
import { parseSearch, SEARCH_FIELDS } from '../src/api/parse-search.ts'
import { TaxonomyReader } from '../src/zynd/taxonomy.ts'
import { assertConforms } from './support/conforms.ts'
import { addEntity, postJson, startGateway } from './support/harness.ts'
import { ScriptedRegistry, WALL_MS } from './support/scripted-registry.ts'
import { until } from './support/within.ts'

const caps = { defaultLimit: 20, maxLimit: 100 }
const requestOf = (fields: JsonObject) => {
  const input = parseSearch(fields, caps)
  assert.ok(input.ok, input.ok ? '' : input.message)
  assert.equal(input.value.kind, 'search')
  return input.value.kind === 'search' ? input.value.request : undefined
}
const rejectedField = (fields: JsonObject): unknown => {
  const input = parseSearch(fields, caps)
  assert.ok(!input.ok)
  assert.equal(input.code, 'validation_failed')
  return input.details?.field
}

describe('parseSearch (zynd-wire §4.2)', () => {
  test('an empty search lists active entities', () => {
    assert.deepEqual(requestOf({}), { text: '', status: 'active', limit: 20, offset: 0 })
    assert.deepEqual(requestOf({ query: '' }), requestOf({}))
  })

  test('forms support every search field', () => {
    const read = new Set<PropertyKey>(['enrich', 'implied'])
    const recorder = new Proxy<JsonObject>({}, { get: (_fields, name) => void read.add(name) })
    requestOf(recorder)
    assert.deepEqual([...SEARCH_FIELDS].sort(), [...read].sort())
  })

  test('the bodies of all known clients are accepted', () => {
    assert.equal(requestOf({ query: 'svc' })?.text, 'svc')
    assert.equal(requestOf({ query: 'svc', max_results: 10, offset: 0 })?.limit, 10)
    assert.equal(requestOf({ max_results: 20, offset: 40, federated: true, enrich: false })?.offset, 40)
    const words = ['translate', 'french']
    const request = requestOf({
      query: words.join(' '),
      skills: words,
      protocols: ['a2a'],
      min_trust_score: 0.2,
      timeout_ms: 9,
    })
    assert.deepEqual(request?.skills, words)
    assert.deepEqual(requestOf({ q: ' svc ', tag: ['a', 'b'], limit: '7' }), {
      text: 'svc',
      status: 'active',
      tags: ['a', 'b'],
      limit: 7,
      offset: 0,
    })
    assert.deepEqual(requestOf({ tags: 'a, b,,c' })?.tags, ['a', 'b', 'c', 'a, b,,c'])
    assert.deepEqual(requestOf({ category: 'finance, data' })?.categories, ['finance', 'data', 'finance, data'])
  })

  test('all aliases of the status are accepted', () => {
    const cases: readonly [JsonObject, string][] = [
      [{}, 'active'],
      [{ status: '' }, 'active'],
      [{ status: null }, 'active'],
      [{ status: 'online' }, 'active'],
      [{ status: 'active' }, 'active'],
      [{ status: 'Offline' }, 'inactive'],
      [{ status: 'inactive' }, 'inactive'],
      [{ status: 'any' }, 'any'],
      [{ include_inactive: true }, 'any'],
      [{ include_inactive: 'true' }, 'any'],
      [{ include_inactive: false }, 'active'],
    ]
    for (const [fields, status] of cases) assert.equal(requestOf(fields)?.status, status, JSON.stringify(fields))
  })

  test('type and entity_type are aliases', () => {
    assert.equal(requestOf({ type: 'service' })?.type, 'service')
    assert.equal(requestOf({ entity_type: 'agent' })?.type, 'agent')
    assert.equal(requestOf({ entity_type: '' })?.type, undefined)
    assert.equal(requestOf({ entity_type: '', type: 'agent' })?.type, 'agent')
  })

  test('entity ids in query or fqan and names in every notation are looked up', () => {
    const id = `zns:svc:${'ab'.repeat(16)}`
    for (const fields of [{ query: id }, { fqan: id }, { fqan: id, max_results: 1, status: 'online' }]) {
      assert.deepEqual(parseSearch(fields, caps), ok({ kind: 'id', id, offset: 0 }))
    }
    const named = ok({ kind: 'name', handle: 'alice', name: 'stocks', offset: 0 })
    for (const fqan of [
      'host/alice/stocks',
      'alice/stocks',
      '@alice/stocks',
      'stocks.alice.zynd',
      'zns://host/alice/stocks',
      'zns://host/alice/stocks@1.0.0#quotes',
      'agdns://host/alice/stocks',
      ' Host/Alice/Stocks ',
    ]) {
      assert.deepEqual(parseSearch({ fqan }, caps), named, fqan)
    }
    for (const fqan of ['stocks', 'a/b', 'host/alice/stocks/more', 'stocks.alice.example', 'alice/-stocks', 'a@b@c']) {
      assert.deepEqual(parseSearch({ fqan }, caps), ok({ kind: 'nothing', offset: 0 }), fqan)
    }
    assert.equal(requestOf({ query: 'a', developer_handle: '@alice' })?.developerHandle, 'alice')
  })

  test('a limit is reduced to the maximum, and invalid values are rejected with the field name', () => {
    assert.equal(requestOf({ max_results: 5_000 })?.limit, 100)
    assert.equal(requestOf({ limit: 0 })?.limit, 20)
    assert.equal(rejectedField({ query: 'x'.repeat(2_001) }), 'query')
    assert.equal(rejectedField({ query: 5 }), 'query')
    assert.equal(rejectedField({ max_results: -1 }), 'max_results')
    assert.equal(rejectedField({ limit: 'many' }), 'limit')
    assert.equal(rejectedField({ offset: 10_001 }), 'offset')
    assert.equal(rejectedField({ status: 'asleep' }), 'status')
    assert.equal(rejectedField({ status: 'constructor' }), 'status')
    assert.equal(rejectedField({ type: 'person' }), 'type')
    assert.equal(rejectedField({ tags: [1] }), 'tags')
    assert.equal(rejectedField({ tags: { a: 1 } }), 'tags')
    assert.equal(rejectedField({ tags: Array(33).fill('a') }), 'tags')
    assert.equal(rejectedField({ tags: ['x'.repeat(65)] }), 'tags')
    assert.equal(rejectedField({ cursor: 'x'.repeat(2_049) }), 'cursor')
  })
})

test('a response conforms to its schema, and every hit has a numeric score', async (t) => {
  const { registry, url } = await startGateway(t)
  for (let seed = 1; seed <= 3; seed++) addEntity(registry, seed)
  const body = await (await postJson(`${url}/v1/search`, { max_results: 2 })).json()
  assertConforms(SearchAnswerSchema, body)
  assert.equal(body.results.length, 2)
  assert.equal(body.total_found, 3)
  assert.equal(body.has_more, true)
  assert.equal(body.node_id, registry.cluster.nodeId)
  assert.equal(body.complete, true)
  assert.ok(!('next_cursor' in body))
  const [hit] = body.results
  assert.equal(hit.score, 0.5)
  assert.deepEqual(Object.keys(hit.score_breakdown).sort(), [
    'availability',
    'freshness',
    'semantic_similarity',
    'text_relevance',
    'trust_score',
  ])
  assert.ok(hit.entity_url)
})

test('a response names unknown fields, and counts inactive matches where no active entity matches', async (t) => {
  const { registry, url } = await startGateway(t)
  const answer = { hits: [], totalFound: 0, inactiveFound: 1, nextCursor: undefined, asOfMs: WALL_MS }
  registry.onSearch = async () => ok(answer)
  const body = await (await fetch(`${url}/v1/search?q=weather&sort=price&tgas=a`)).json()
  assertConforms(SearchAnswerSchema, body)
  assert.deepEqual(body.ignored_fields, ['sort', 'tgas'])
  assert.equal(body.inactive_found, 1)
  const headers = { 'content-type': 'application/x-www-form-urlencoded' }
  const form = Array.from({ length: 5_000 }, (_, i) => `x${i}=1`).join('&')
  const posted = await (await fetch(`${url}/v1/search`, { method: 'POST', body: form, headers })).json()
  assert.equal(posted.ignored_fields.length, 10)
  const known = await (await postJson(`${url}/v1/search`, { query: 'weather' })).json()
  assert.ok(!('ignored_fields' in known))
})

test('GET and POST searches are equivalent', async (t) => {
  const { registry, url } = await startGateway(t)
  const query = 'q=stock+news&status=any&category=finance,data&tag=a&tag=b&type=agent&limit=5&cursor=abc'
  assert.equal((await fetch(`${url}/v1/search?${query}`)).status, 200)
  const body = {
    query: 'stock news',
    status: 'any',
    category: ['finance,data'],
    tags: ['a', 'b'],
    entity_type: 'agent',
    max_results: 5,
    cursor: 'abc',
  }
  assert.equal((await postJson(`${url}/v1/search`, body)).status, 200)
  assert.deepEqual(registry.searches[0], registry.searches[1])
  // The documented `curl -d` sends JSON with the type of a form. Other clients send real forms.
  const headers = { 'content-type': 'application/x-www-form-urlencoded' }
  assert.equal((await postJson(`${url}/v1/search`, body, headers)).status, 200)
  const form = query.replace('q=', 'query=').replace('type=', 'entity_type=')
  assert.equal((await fetch(`${url}/v1/search`, { method: 'POST', body: form, headers })).status, 200)
  assert.deepEqual(registry.searches.slice(2), registry.searches.slice(0, 2))
})

test('a lookup by id returns the entity with any status, or no result if it is unknown', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 4)
  const found = await (await postJson(`${url}/v1/search`, { query: id })).json()
  assert.deepEqual([found.total_found, found.results[0].entity_id, found.results[0].score], [1, id, 1])
  assertConforms(SearchAnswerSchema, found)
  const unknown = `zns:${'0'.repeat(32)}`
  const none = await (await postJson(`${url}/v1/search`, { fqan: unknown, max_results: 1 })).json()
  assert.deepEqual([none.results, none.total_found, none.has_more], [[], 0, false])
  assert.deepEqual(registry.located, [unknown])
  assert.deepEqual(registry.searches, [])
})

test('a response contains the next cursor', async (t) => {
  const { registry, url } = await startGateway(t)
  registry.onSearch = async () => ok({ hits: [], totalFound: 40, nextCursor: 'c2', asOfMs: WALL_MS })
  const body = await (await postJson(`${url}/v1/search`, { cursor: 'c1' })).json()
  assertConforms(SearchAnswerSchema, body)
  assert.deepEqual([body.next_cursor, body.has_more], ['c2', true])
})

test('a search that times out yields 504, and 503 if the node is not ready', async (t) => {
  const clock = new ManualClock()
  const { registry, url } = await startGateway(t, { 'search.timeout_ms': 1_500 }, { clock })
  registry.onSearch = () => new Promise(() => {})
  const slow = postJson(`${url}/v1/search`, {})
  await until('the search to reach the registry', () => registry.searches.length === 1)
  clock.advance(1_500)
  const response = await slow
  assert.equal(response.status, 504)
  assert.equal((await response.json()).error, 'timeout')
  registry.onSearch = async () => fail('node_not_ready', 'syncing')
  assert.equal((await postJson(`${url}/v1/search`, {})).status, 503)
})

test('categories and tags have counts, which are cached for 30 seconds', async (t) => {
  const clock = new ManualClock()
  const { registry, url } = await startGateway(t, {}, { clock })
  addEntity(registry, 5)
  addEntity(registry, 6, { category: 'art', tags: ['b', 'b', 'a'] })
  const read = async (path: string) => (await fetch(url + path)).json()
  assert.deepEqual(await read('/v1/categories'), { categories: ['art', 'finance'], counts: { art: 1, finance: 1 } })
  assert.deepEqual((await read('/v1/tags')).counts, { a: 1, b: 1, news: 1, stocks: 1 })
  addEntity(registry, 7, { category: 'zoo' })
  assert.deepEqual((await read('/v1/categories')).categories, ['art', 'finance'])
  clock.advance(30_000)
  assert.deepEqual((await read('/v1/categories')).categories, ['art', 'finance', 'zoo'])
})

test('categories are counted completely while an entity leaves', async () => {
  const registry = new ScriptedRegistry()
  const entity = registry.known.get(addEntity(registry, 1)) ?? assert.fail()
  registry.known.clear()
  for (let n = 0; n <= 5_000; n++) {
    const id = parseEntityId(`zns:${n.toString(16).padStart(32, '0')}`) ?? assert.fail()
    registry.known.set(id, { ...entity, id })
  }
  const counting = new TaxonomyReader(registry, new ManualClock()).read()
  const [first] = registry.known.keys()
  assert.ok(first !== undefined && registry.known.delete(first))
  assert.deepEqual((await counting).categories, { finance: 5_001 })
})

test('only the most frequent tags are listed, because anyone can register thousands', async (t) => {
  const { registry, url } = await startGateway(t)
  for (let seed = 1; seed <= 250; seed++) {
    const tags = ['common', ...Array.from({ length: 19 }, (_, i) => `tag ${seed} ${i}`)]
    addEntity(registry, seed, { category: seed % 2 === 0 ? 'even' : `odd ${seed}`, tags })
  }
  const { tags, counts } = await (await fetch(`${url}/v1/tags`)).json()
  assert.deepEqual([tags.length, counts.common], [1_000, 250])
  assert.equal((await (await fetch(`${url}/v1/categories`)).json()).counts.even, 125)
})

test('a form with 16,000 fields uses little CPU time', async (t) => {
  const { registry, url } = await startGateway(t)
  const names = Array.from({ length: 16_000 }, (_, i) => i.toString(36).padStart(3, '0'))
  const before = process.cpuUsage()
  const answer = await fetch(`${url}/v1/search`, { method: 'POST', body: `query=stocks&${names.join('&')}` })
  const { user, system } = process.cpuUsage(before)
  assert.equal(answer.status, 200)
  assert.equal(registry.searches[0]?.text, 'stocks')
  assert.ok(user + system < 1_000_000, `${user + system} µs`)
})
