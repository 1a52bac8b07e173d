/** Servers that were imported or are observed by watchers, in all views. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { addEntity, change, startViews } from './harness.ts'

const OFFICIAL = 'io.modelcontextprotocol.registry/official'
const TIDES = {
  $schema: 'https://static.modelcontextprotocol.io/schemas/2025-10-17/server.schema.json',
  name: 'org.Example/tidetables',
  description: 'Tides by port',
  version: '1.2.0',
  remotes: [{ type: 'sse', url: 'https://{port}.example/sse', headers: [{ name: 'X-Key', isSecret: true }] }],
  packages: [{ registryType: 'npm', identifier: 'tides', transport: { type: 'stdio' } }],
}
const latest = (name: string): string => `/v0.1/servers/${encodeURIComponent(name)}/versions/latest`
const namesIn = ({ servers }: { servers: { server: { name: string } }[] }): string[] =>
  servers.map(({ server }) => server.name)

test('an imported server comes back as it was written, also while it is down', async (t) => {
  const { registry, json, reached } = await startViews(t)
  const id = addEntity(registry, 1, { name: 'tides', server_json: TIDES, transport: 'stdio' })
  assert.deepEqual((await json(`/v1/entities/${id}/server-card`)).packages, TIDES.packages)
  assert.deepEqual(await reached('tides'), [])
  for (const status of ['active', 'inactive'] as const) {
    change(registry, id, { status })
    const item = await json(latest(TIDES.name))
    assert.deepEqual([item.server, item._meta[OFFICIAL].status], [TIDES, 'active'])
    assert.equal(item._meta['internal.rollcall/liveness'].status, status)
    assert.deepEqual((await json('/v0.1/servers')).servers, [item])
  }
})

test('a server has its real transport, and is no 404 while it is down', async (t) => {
  const { add, registry, json } = await startViews(t)
  const id = add(1, { name: 'old', transport: 'sse', tags: ['mcp'] })
  const [name = ''] = namesIn(await json('/v0.1/servers'))
  change(registry, id, { status: 'inactive' })
  assert.deepEqual((await json(latest(name))).server?.remotes, [{ type: 'sse', url: 'http://127.0.0.1:1/' }])
  assert.deepEqual(namesIn(await json(`/v0.1/servers/${encodeURIComponent(name)}/versions`)), [name])
})

test('a declared protocol wins over a tag', async (t) => {
  const { add, json } = await startViews(t)
  add(1, { name: 'agent', tags: ['mcp'], capabilitySummary: '{"protocols":["a2a"]}' })
  assert.deepEqual(namesIn(await json('/v0.1/servers')), [])
  assert.equal((await json('/v1/catalog/service/agent'))[0].ServiceMeta.protocol, 'a2a')
})

test('any part of a name matches, and pages list each server once', async (t) => {
  const { registry, json } = await startViews(t)
  const names = ['a.example/TideTables', 'b.example/moon', 'c.example/timetables']
  for (const [at, name] of names.entries()) addEntity(registry, at + 1, { server_json: { ...TIDES, name } })
  assert.deepEqual(namesIn(await json('/v0.1/servers?search=tables')), [names[0], names[2]])
  const paged: string[] = []
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page = await json(`/v0.1/servers?limit=1&cursor=${encodeURIComponent(cursor)}`)
    paged.push(...namesIn(page))
    cursor = page.metadata.nextCursor
  }
  assert.deepEqual(paged, names)
})

test('a server_json that is invalid, or has the name of another server, is set aside with the reason', async (t) => {
  const { add, registry, json } = await startViews(t)
  add(1, { name: 'plain', tags: ['mcp'] })
  const [plain = ''] = namesIn(await json('/v0.1/servers'))
  const cases: readonly (readonly [JsonObject, RegExp])[] = [
    [{ ...TIDES, name: plain }, /another server has the name/],
    [{ ...TIDES, name: 'no slash' }, /no name of the form/],
    [{ ...TIDES, remotes: 'https://example.com' }, /remotes that are not a list/],
  ]
  for (const [at, [server_json, reason]] of cases.entries()) {
    change(registry, addEntity(registry, at + 2, { name: `odd${at}`, server_json }), {})
    const [{ _meta }] = (await json(`/v0.1/servers?search=/odd${at}`)).servers
    assert.match(_meta['internal.rollcall/server-json']?.ignored, reason)
  }
  assert.equal((await json(latest(plain))).server.title, 'plain')
})

test('two watchers give an endpoint one share, which stays if one of them is lost', async (t) => {
  const { add, registry, json, reached, resolver } = await startViews(t)
  const seen = { name: 'one', url: 'http://127.0.0.1:7/', tags: ['mcp'] }
  const [first, second] = [add(1, { ...seen, observedBy: 'a' }), add(2, { ...seen, observedBy: 'b' })]
  for (const id of [first, second]) change(registry, id, { coObservers: () => [first, second] })
  add(3, { name: 'one' })
  const views = async () => ({
    routes: await reached('one'),
    checks: (await json('/v1/health/checks/one')).map(({ Status }: { Status: string }) => Status),
    texts: (await resolver.resolveTxt('one.rollcall.internal')).length,
    entries: (await json('/ard/agents')).items.length,
    targets: (await json('/v1/discovery/prometheus')).length,
    servers: (await json('/v0.1/servers')).servers.map(({ server }: { server: object }) => server),
  })
  const both = await views()
  const expected = { routes: [3, 7], checks: ['passing', 'passing'], texts: 2, entries: 2, targets: 2, servers: 1 }
  assert.deepEqual({ ...both, servers: both.servers.length }, expected)
  for (const id of [first, second])
    for (const lost of [{ suspect: true }, { status: 'inactive' }] as const) {
      change(registry, id, lost)
      assert.deepEqual(await views(), both)
      change(registry, id, { status: 'active', suspect: false })
    }
})

test('the equal URL of a stranger displaces no instance', async (t) => {
  const { add, json } = await startViews(t)
  const seen = { name: 'one', url: 'http://127.0.0.1:7/' }
  const developerId = `zns:dev:${'1'.repeat(32)}` as const
  const owned = [add(1, { ...seen, observedBy: 'a' }, { developerId } as object), add(2, seen)]
  const stranger = add(3, { ...seen, observedBy: 'a' }, { registeredAtMs: 0 })
  const listed = (await json('/v1/catalog/service/one')).map(({ ServiceID }: { ServiceID: string }) => ServiceID)
  assert.deepEqual(listed.sort(), [...owned, stranger].sort())
})

test('a summary of 4,000 characters and 100 tags spoil no view', async (t) => {
  const { add, json, reached, viaDns } = await startViews(t)
  const tags = ['mcp', ...Array.from({ length: 99 }, (_, at) => `${at}`.padEnd(at === 98 ? 2 : 64, 'ü'))]
  add(1, { name: 'one', summary: '🌊'.repeat(4_000), tags })
  assert.deepEqual([await reached('one'), await viaDns('tag--98.one')], [[1], [1]])
  assert.equal((await json('/v0.1/servers')).servers[0].server.description, '🌊'.repeat(100))
  const [entry] = (await json('/ard/agents')).items
  assert.deepEqual([entry.description, entry.tags.slice(0, 100)], ['🌊'.repeat(4_000), tags])
  assert.deepEqual((await json('/v1/catalog/services')).one.slice(0, 100), tags)
})
