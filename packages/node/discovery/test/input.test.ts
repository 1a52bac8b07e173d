/** Texts, URLs and parameters as people write them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { change, postJson, startViews } from './harness.ts'

test('no view shows the password of a stored URL', async (t) => {
  const { add, url, resolver, tool } = await startViews(t)
  const secret = 'http://ada:made-up-word@10.0.0.7:5000/a b'
  const id = add(1, { name: 'one', url: secret, tags: ['mcp'] })
  add(2, { name: 'one', url: secret, openapiUrl: secret })
  add(3, { name: 'one', url: secret })
  const paths = [
    '/v1/health/service/one',
    '/v1/catalog/service/one',
    '/v1/discovery/traefik',
    '/v1/discovery/prometheus',
  ]
  const texts = [await resolver.resolveTxt('one.rollcall.internal'), await tool('search_agents', {})].map((answer) =>
    JSON.stringify(answer),
  )
  for (const path of [...paths, '/ard/agents', '/v0.1/servers', `/v1/entities/${id}/server-card`])
    texts.push(await (await fetch(url + path)).text())
  for (const text of texts) {
    assert.match(text, /10\.0\.0\.7:5000/)
    assert.doesNotMatch(text, /made-up-word|ada:/)
  }
})

test('an address on which a server only listens is listed like any other', async (t) => {
  const { add, json, reached } = await startViews(t)
  for (const [at, host] of ['0.0.0.0', '[::]', '[::1]', 'my_host.example', 'bücher.example'].entries())
    add(at + 1, { name: 'one', url: `http://${host}:${at + 1}` })
  assert.deepEqual(await reached('one'), [1, 2, 3, 4, 5])
  assert.equal((await json('/v1/discovery/prometheus')).length, 5)
})

test('texts are cut between characters', async (t) => {
  const { add, json, tool } = await startViews(t)
  add(1, { name: `${'a'.repeat(99)}👩‍🚀`, summary: `${'a'.repeat(499)}👩‍🚀`, tags: ['mcp'] })
  assert.equal((await json('/v0.1/servers')).servers[0].server.title, 'a'.repeat(99))
  assert.equal((await tool('search_agents', {})).structuredContent.agents[0].summary, 'a'.repeat(499))
})

test('tags and categories compare without case, surrounding spaces and normalization', async (t) => {
  const { add, json, url, viaConsul, viaTraefik } = await startViews(t)
  add(1, { name: 'one', tags: ['AI', 'Cafe\u0301'], category: 'Cafe\u0301' })
  add(2, { name: 'one', tags: ['ai', 'café '], category: ' CAFÉ' })
  assert.deepEqual(await json('/v1/catalog/services'), { one: ['AI', 'Cafe\u0301'] })
  assert.deepEqual(await viaConsul('one', 'tag=Caf%C3%A9&tag=ai'), [1, 2])
  assert.deepEqual(await viaTraefik('one', 'category=caf%C3%A9'), [1, 2])
  assert.equal((await json('/v1/discovery/prometheus?tag=caf%C3%A9')).length, 2)
  const request = { query: { filter: { tags: ['CAFÉ'] } }, resultType: { facets: [{ field: 'tags' }] } }
  const { facets } = await (await postJson(`${url}/ard/explore`, request)).json()
  assert.deepEqual(
    facets.tags.buckets.map(({ count }: { count: number }) => count),
    [2, 2],
  )
})

test('a parameter that a view does not apply is refused or named', async (t) => {
  const { add, url, tool } = await startViews(t)
  add(1, { name: 'one' })
  const refused = {
    '/v1/health/service/one?passing=maybe': /passing/,
    '/v1/health/service/one?filter=Service.ID matches x': /matches/,
    '/v1/health/service/one?filter=(Service.ID == x': /expected \), got the end/,
    '/v1/catalog/service/one?filter=Service.ID == x': /unknown selector/,
    '/v1/health/state/fine': /passing, warning, critical/,
    '/v0.1/servers?updated_since=yesterday': /updated_since/,
  }
  for (const [path, cause] of Object.entries(refused)) {
    const response = await fetch(url + path)
    assert.ok([400, 422].includes(response.status), path)
    assert.match(await response.text(), cause)
  }
  const misspelled = { filter: {}, query: { filters: {} }, resultType: { facets: [{ field: 'tags', limt: 1 }] } }
  const explored = await postJson(`${url}/ard/explore`, misspelled)
  assert.equal(explored.status, 200)
  assert.match(explored.headers.get('x-warning'), /"filter" was ignored.*"filters" was ignored.*"limt" was ignored/)
  assert.match((await tool('search_agents', { protocl: 'mcp' })).content[0].text, /protocl/)
  assert.match((await tool('search_agents', { version: 1 })).content[0].text, /version was ignored/)
  const named = {
    '/v1/health/service/one?near=_agent&stale&dc=rollcall': /^near was ignored$/,
    '/v1/health/service/one?dc=dc1': /^dc was ignored$/,
    '/v1/catalog/services?ns=team&peer=other': /^ns was ignored, peer was ignored$/,
    '/v1/health/service/one?pasing': /"pasing" was ignored; did you mean "passing"/,
    '/ard/agents?orderBy=name': /"orderBy" was ignored/,
    '/ard/agents?_=123': /"_" was ignored/,
    '/v0.1/servers?serach=x': /"serach" was ignored; did you mean "search"/,
  }
  for (const [path, warning] of Object.entries(named)) {
    const response = await fetch(url + path)
    assert.deepEqual(await response.json(), await (await fetch(url + path.replace(/\?.*/, ''))).json(), path)
    assert.match(response.headers.get('x-warning'), warning)
  }
})

test('ARD refuses a filter that it cannot read, instead of answering with everything', async (t) => {
  const { url } = await startViews(t)
  const causes = { 'color=red': /"color/, 'type=a OR type=b': /joined by AND/, 'createdAfter>soon': /createdAfter/ }
  for (const [filter, cause] of Object.entries(causes)) {
    const response = await fetch(`${url}/ard/agents?filter=${filter}`)
    assert.equal(response.status, 400)
    assert.match(await response.text(), cause)
  }
  assert.equal((await postJson(`${url}/ard/search`, { query: { text: 'one', filter: 'type = a' } })).status, 400)
})

test('ARD answers despite a member of another type, and names it', async (t) => {
  const { add, url } = await startViews(t)
  add(1, { name: 'one' })
  const searches: readonly (readonly [object, found: number, RegExp])[] = [
    [{ query: { text: 'one', filter: { 'metadata.status': ['up'] } } }, 1, /^"up" in metadata.status was ignored/],
    [{ query: { text: 'one', filter: { version: 2 } } }, 0, /^values of "version" that are not strings/],
    [{ query: { text: 'one', filter: { label: 'a b' } } }, 0, /^label has the key "a b".*no entry matches$/],
    [{ query: { text: 'one' }, federation: true }, 1, /^invalid federation.*it was ignored$/],
  ]
  for (const [body, found, warning] of searches) {
    const response = await postJson(`${url}/ard/search`, body)
    assert.equal((await response.json()).results?.length, found, String(warning))
    assert.match(response.headers.get('x-warning'), warning)
  }
  const facets = (...all: unknown[]): string => JSON.stringify({ resultType: { facets: all } })
  for (const [body, warning] of [
    ['{"query":"x"}', /^query was ignored: expected an object$/],
    ['{"resultType":{"facets":"tags"}}', /^resultType.facets was ignored/],
    [facets(...Array(11).fill({ field: 'tags' })), /^facets after the first 10 were ignored$/],
    [facets('tags', { field: 'tags', limit: '1' }), /^a facet was ignored.*limit of a facet was ignored/],
    ['{"query":', /^the body was ignored: /],
    ['', /^$/],
  ] as const) {
    const response = await fetch(`${url}/ard/explore`, { method: 'POST', body })
    assert.equal((await response.json()).resultType, 'facets', body)
    assert.match(response.headers.get('x-warning') ?? '', warning)
  }
})

test('search_agents ignores and names an invalid argument that release 0.1.0 did not know', async (t) => {
  const { add, tool } = await startViews(t)
  add(1, { name: 'one', tags: ['eu'] })
  add(2, { name: 'two', tags: ['us'] })
  const search = async (input: JsonObject) => (await tool('search_agents', input)).structuredContent
  const single = await search({ tags: 'eu' })
  assert.deepEqual([single?.agents.length, single?.warnings], [1, undefined])
  for (const input of [
    { labels: { env: 'prod' } },
    { labels: ['a b'] },
    { all_tags: [1] },
    { name: 1 },
    { tool: ['a'] },
    { federated: 'yes' },
  ]) {
    const { agents, warnings } = await search(input)
    assert.equal(agents.length, 2)
    assert.match(String(warnings), new RegExp(`^${Object.keys(input)} was ignored: `))
  }
})

test('search_agents limits the length of a version', async (t) => {
  const { url, tool } = await startViews(t)
  const { warnings } = (await tool('search_agents', { version: 'x'.repeat(65) })).structuredContent
  assert.match(String(warnings), /^version was ignored: .*64/)
  const headers = { accept: 'application/json, text/event-stream' }
  const listed = await postJson(`${url}/mcp`, { jsonrpc: '2.0', id: 1, method: 'tools/list' }, headers)
  const { properties, required } = JSON.parse(/{.*}/.exec(await listed.text())?.[0] ?? '').result.tools[0].inputSchema
  assert.deepEqual([properties.version.maxLength, properties.tags.type, required], [64, 'array', undefined])
})

test('the filters of Consul, ARD and the MCP registry select entries', async (t) => {
  const { add, json, viaConsul } = await startViews(t)
  add(1, { name: 'One', version: '1.0.0', tags: ['mcp', 'eu'] }, { registeredAtMs: 0 })
  add(2, { name: 'One', version: '2.0.0', tags: ['mcp', 'a2a'] })
  add(3, { name: 'Two', tags: [] })
  const filters = {
    'Service.Meta.version == "2.0.0"': [2],
    'Service.Meta["version"]!=`2.0.0`': [1],
    'EU in Service.Tags or (Service.Port == 2 and not Checks.Status == passing)': [1],
    'Service.Tags not contains "eu" and version in Service.Meta and Node.Meta is empty': [2],
  }
  for (const [filter, seeds] of Object.entries(filters))
    assert.deepEqual(await viaConsul('one', `filter=${encodeURIComponent(filter)}`), seeds, filter)
  assert.deepEqual(await viaConsul('one', 'node-meta=rack:a'), [])
  assert.deepEqual(await json('/v1/catalog/services?filter=eu in ServiceTags'), { one: ['mcp', 'eu', 'finance'] })
  const listed = async (filter: string): Promise<number> =>
    (await json(`/ard/agents?filter=${encodeURIComponent(filter)}`)).items.length
  assert.equal(await listed("type = 'application/mcp-server-card+json,text/plain'"), 2)
  assert.equal(await listed("displayName = one AND createdAfter > '2020-01-01'"), 1)
  for (const [version, count] of Object.entries({ latest: 2, '2.0.0': 1, '3.0.0': 0 }))
    assert.equal((await json(`/v0.1/servers?version=${version}`)).metadata.count, count)
})

test('Consul lists its datacenter, hosts and checks', async (t) => {
  const { add, json, registry } = await startViews(t)
  const [up, down] = [add(1, { name: 'one' }), add(2, { name: 'two', url: 'http://10.0.0.2' })]
  add(3, { name: 'two' })
  change(registry, down, { status: 'inactive' })
  const members = async (path: string, name: string): Promise<readonly string[]> =>
    (await json(path)).map((entry: Record<string, string>) => entry[name])
  assert.deepEqual(await json('/v1/catalog/datacenters'), ['rollcall'])
  assert.deepEqual(await members('/v1/catalog/nodes', 'Address'), ['10.0.0.2', '127.0.0.1'])
  assert.deepEqual(await members('/v1/health/checks/one', 'CheckID'), [`service:${up}`])
  assert.deepEqual(await members('/v1/health/state/critical', 'ServiceID'), [down])
  assert.deepEqual(await members('/v1/health/state/any?filter=ServiceName==two', 'Status'), ['passing', 'critical'])
})

test('a server card names the schema that exists', async (t) => {
  const { add, json } = await startViews(t)
  const card = await json(`/v1/entities/${add(1, { tags: ['mcp'] })}/server-card`)
  assert.equal(card.$schema, 'https://static.modelcontextprotocol.io/schemas/v1/server-card.schema.json')
})

test('/mcp refuses a page of an origin that is not allowed', async (t) => {
  const { url } = await startViews(t, { 'security.cors_origins': ['https://app.example'] })
  const statuses: number[] = []
  for (const from of [{}, { origin: 'https://app.example' }, { origin: 'https://other.example' }]) {
    const headers = { accept: 'application/json, text/event-stream', ...from }
    statuses.push((await postJson(`${url}/mcp`, { jsonrpc: '2.0', id: 1, method: 'tools/list' }, headers)).status)
  }
  assert.deepEqual(statuses, [200, 200, 403])
})

test('OpenAPI describes the errors of ARD and MCP as they are sent', async (t) => {
  const { url, json } = await startViews(t)
  const { paths } = await json('/openapi.json')
  const answers = [
    [paths['/ard/agents/{identifier}'].get, await json('/ard/agents/nobody')],
    [paths['/v0.1/servers/{name}/versions'].get, await json('/v0.1/servers/nobody/versions')],
    [paths['/mcp'].post, await (await postJson(`${url}/mcp`, {})).json()],
  ]
  for (const [{ responses }, answer] of answers) {
    const { required } = responses['4XX'].content['application/json'].schema.anyOf[0]
    assert.deepEqual(
      required.sort(),
      Object.keys(answer)
        .filter((name) => name !== 'id')
        .sort(),
    )
  }
})
