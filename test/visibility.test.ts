/**
 * A policy shows one entity to admins only. Runtime, gateway and DNS server are real. The admin asks first, so that every index
 * and cache has the entity before others ask.
 */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { systemClock, systemRandom } from '@rollcall/client'
import { ANONYMOUS } from '@rollcall/core'
import { discoveryRoutes, InstanceIndexes, startDns } from '@rollcall/discovery'
import { createGateway, type Route } from '@rollcall/gateway'
import { developerProof } from '@rollcall/identity'
import { nativeSigner } from '@rollcall/identity/node'
import { developerIdOf, formatKey, formatSignature, nodeIdOf } from '@rollcall/protocol'
import { createRuntime, EVERYONE, guardRegistry, type ReadPolicy } from '@rollcall/runtime'
import {
  CountingMetrics,
  inlineVerifier,
  MemoryMeshNetwork,
  MemoryStore,
  SeededRandom,
  testClusterSigner,
  testMember,
} from '@rollcall/testkit'
import { WebSocket } from 'ws'
import { EventStream } from '../packages/gateway/test/support/event-stream.ts'
import { accepting, LinesLog } from '../packages/gateway/test/support/harness.ts'
import { SETTINGS } from '../packages/runtime/test/support/cluster.ts'
import { documentedFrame } from './e2e/support/dialects.ts'
import { FrameSocket, rejectedUpgrade } from './e2e/support/frame-socket.ts'
import { entityIdOf, NativeSession, nativeOperation, registerNatively } from './e2e/support/native-agent.ts'
import { until } from './e2e/support/wait.ts'
import { call, ZyndAgent } from './e2e/support/zynd-agent.ts'

const [owner, open, hidden] = [new ZyndAgent('owner'), new ZyndAgent('public'), new ZyndAgent('covert')]
const [gone, late, lateOpen] = [
  new ZyndAgent('covert-gone'),
  new ZyndAgent('covert-late'),
  new ZyndAgent('public-late'),
]
const HIDDEN_IDS = [hidden.id, gone.id, late.id]
/** Matches the ids, names, tags and addresses of the hidden entities. */
const SECRET = new RegExp(['covert', ...HIDDEN_IDS.map((id) => id.slice(-32))].join('|'))
const ADMIN = { authorization: 'Bearer admin' }

const policy: ReadPolicy = ({ scopes }) =>
  scopes.includes('admin')
    ? 'all'
    : (id) => {
        if (id === late.id) throw new Error('a faulty check hides the entity')
        return !HIDDEN_IDS.includes(id)
      }

const start = async () => {
  const [log, metrics, store] = [new LinesLog(), new CountingMetrics(), new MemoryStore()]
  await store.open()
  const signer = testMember(nativeSigner(new Uint8Array(32).fill(7)))
  const common = { clock: systemClock, random: systemRandom, log, metrics, signer, verifier: inlineVerifier }
  const network = new MemoryMeshNetwork({ clock: systemClock, random: new SeededRandom('one node') })
  const mesh = network.createMesh({ nodeId: nodeIdOf(signer.publicKey), join: [], metrics })
  const ports = { store, mesh, clusterKey: testClusterSigner.publicKey, onFault: assert.ifError }
  const runtime = await createRuntime({ ...common, settings: SETTINGS, ...ports })
  await runtime.start()
  await runtime.buildIndex()
  const registry = guardRegistry(runtime.registry, policy)
  const indexes = new InstanceIndexes(systemClock)
  const info = { name: 'node', version: 'test', url: '' }
  const authenticator = accepting({ admin: 'admin' })
  const gateway = createGateway({ ...common, registry, info, authenticator, extension: discoveryRoutes(indexes) })
  const loopback = { host: '127.0.0.1', port: 0 }
  const url = `http://127.0.0.1:${(await gateway.start(loopback)).port}`
  const dns = await startDns({ ...common, ...loopback, domain: 'a.internal', registry, principal: ANONYMOUS, indexes })
  const stop = async (): Promise<void> => {
    for (const part of [dns, gateway, runtime]) await part.stop()
    await store.close()
  }
  return { url, dnsPort: dns.port, routes: gateway.routes, all: runtime.registry, stop }
}

let node: Awaited<ReturnType<typeof start>>

/** Registers an MCP server with a name under the handle `ada`, and sends its heartbeat as an admin. */
const activate = async (agent: ZyndAgent): Promise<void> => {
  const { name } = agent
  const developer_proof = {
    developer_public_key: formatKey(owner.signer.publicKey),
    entity_index: 0,
    developer_signature: formatSignature(developerProof(owner.signer, agent.signer.publicKey, 0).signature),
  }
  // The node fetches no card from a loopback address.
  const fields = { entity_url: `http://127.0.0.1:5000/${name}`, category: name, tags: ['mcp', name], entity_name: name }
  assert.equal((await registerNatively(node.url, agent, { body: { ...fields, developer_proof } })).status, 201)
  const socket = new WebSocket(`${node.url.replace('http', 'ws')}/v1/entities/${agent.id}/ws?ack=1`, { headers: ADMIN })
  await once(socket, 'open')
  socket.send(agent.frame())
  assert.equal(JSON.parse(String((await once(socket, 'message'))[0])).status, 'active')
}

before(async () => {
  node = await start()
  const developer = { public_key: formatKey(owner.signer.publicKey), name: 'Ada', handle: 'ada' }
  const body = nativeOperation(owner, 'register_developer', { body: developer })
  assert.equal((await call(`${node.url}/v1/developers`, { method: 'POST', body })).status, 201)
  for (const agent of [open, hidden, gone]) await activate(agent)
  const goodbye = nativeOperation(gone, 'deregister', { body: { entity_id: gone.id }, issuedAtMs: Date.now() + 1_000 })
  const ended = await call(`${node.url}/v1/entities/${gone.id}`, { method: 'DELETE', body: goodbye, headers: ADMIN })
  assert.equal(ended.status, 200)
})
after(() => node.stop())

const tool = (name: string, input: object): object => ({
  jsonrpc: '2.0',
  id: 1,
  method: 'tools/call',
  params: { name, arguments: input },
})

/** Bodies of the routes that read by POST. */
const BODIES: Readonly<Record<string, readonly object[]>> = {
  search: [{}, { query: hidden.id }, { fqan: 'ada/covert' }, { query: 'covert' }],
  searchCatalog: [{ query: { text: 'mcp' } }],
  exploreCatalog: [{ resultType: { facets: [{ field: 'tags' }] } }],
  answerMcp: [tool('search_agents', {}), tool('get_agent', { id: 'ada/covert' })],
  searchForLink: [
    { id: hidden.id },
    { handle: 'ada', name: 'covert' },
    { search: { text: '', status: 'any', limit: 9 } },
  ],
  submitDecision: [],
}

const pathOf = ({ endpoint }: Route): string =>
  (endpoint.split(' ')[1] ?? '')
    .replace('developers/:id', `developers/${developerIdOf(owner.signer.publicKey)}`)
    .replace(':identifier', `urn:air:a.internal:${hidden.id.slice(-32)}:agent`)
    .replace(':id', hidden.id)
    .replace('servers/:name', 'servers/internal.rollcall.ada%2Fcovert')
    .replace(':handle', 'ada')
    .replace(':version', 'latest')
    .replace(/:name|:service/, 'covert')

/** Returns the answers of a route, without the words that only repeat the request. */
const answersOf = async (route: Route, credentials: object): Promise<string> => {
  const bodies = route.endpoint.startsWith('GET') ? [undefined] : (BODIES[route.id] ?? assert.fail(route.id))
  const headers = { accept: 'application/json, text/event-stream', ...credentials }
  let texts = ''
  for (const body of bodies) {
    const init = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }
    const response = await fetch(node.url + pathOf(route), { ...init, headers })
    texts += `${response.status} ${await response.text()}\n`
  }
  return texts.replace(/^404 .*|"entity_name":"covert","available":true/gm, 'unknown')
}

test('no route that reads shows a hidden entity', async () => {
  const reading = node.routes.filter(
    ({ id, cost, access, docs }) =>
      cost === 'read' && access !== 'admin' && docs !== 'unlisted' && id !== 'streamEvents',
  )
  const revealing: string[] = []
  for (const route of reading) {
    const [toAdmin, toOthers] = [await answersOf(route, ADMIN), await answersOf(route, {})]
    assert.doesNotMatch(toOthers, SECRET, route.id)
    if (SECRET.test(toAdmin)) revealing.push(route.id)
    const isAboutIt = route.endpoint.includes('entities/:id') && route.id !== 'openEntitySocket'
    if (isAboutIt) assert.equal(toOthers, 'unknown\n', route.id)
  }
  const expected = `listEntities getEntity search searchByQuery listCategories listTags listAuditLinks listPastEvents
    listTombstones listEntitiesOfDeveloper listNamesOfHandle getName resolveName checkName listPrometheusTargets
    getTraefikConfiguration listConsulServices listConsulInstances listConsulCatalog listMcpServers getMcpServer getServerCard
    searchCatalog exploreCatalog listCatalog getCatalogEntry answerMcp getTools searchForLink`
  assert.deepEqual(
    expected.split(/\s+/).filter((id) => !revealing.includes(id)),
    [],
  )
})

test('X1: the bloom filter is served only to those who see all entities', async () => {
  const status = async (headers = {}) => (await call(`${node.url}/v1/links/filter`, { headers })).status
  assert.deepEqual([await status(ADMIN), await status()], [200, 403])
})

test('totals and pages count only visible entities', async () => {
  const get = async (path: string) => (await call(node.url + path)).body
  const { total, count } = await get('/v1/entities?limit=1')
  assert.deepEqual([total, count, (await get('/v1/entities?offset=1')).count], [1, 1, 0])
  const { total_found: found, has_more: hasMore } = await get('/v1/search?limit=1')
  assert.deepEqual([found, hasMore, (await get('/v1/search?q=covert')).total_found], [1, false, 0])
  assert.equal((await get(`/v1/developers/${developerIdOf(owner.signer.publicKey)}`)).entity_count, 1)
})

test('the deleted MCP servers omit a hidden one', async () => {
  const list = async (headers = {}) =>
    (await fetch(`${node.url}/v0.1/servers?include_deleted=true`, { headers })).text()
  assert.match(await list(ADMIN), /ada\/covert-gone/)
  assert.doesNotMatch(await list(), SECRET)
})

test('DNS does not know a hidden entity', async () => {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${node.dnsPort}`])
  assert.deepEqual(await resolver.resolve4('public.a.internal'), ['127.0.0.1'])
  for (const label of ['covert', hidden.id.slice(-32)])
    await assert.rejects(resolver.resolve4(`${label}.a.internal`), { code: 'ENOTFOUND' })
})

test('heartbeat sockets and writes treat a hidden entity as unknown', async () => {
  assert.equal((await rejectedUpgrade(`${node.url}/v1/entities/${hidden.id}/ws`)).status, 404)
  const documented = await FrameSocket.open(`${node.url}/v1/heartbeat`)
  documented.send(documentedFrame(hidden, { timeMs: Date.now() + 2_000 }))
  assert.equal(await documented.nextError(), 'entity_not_found')
  const native = await NativeSession.challenged(node.url)
  native.hello([hidden.id])
  assert.equal(await native.socket.nextError(), 'entity_not_found')
  assert.equal((await hidden.deregister(node.url)).status, 404)
})

test('event streams and activity sockets omit a hidden entity', async () => {
  const since = node.all.events.cursor
  const activity = await FrameSocket.open(`${node.url}/v1/ws/activity`)
  await activate(late)
  await fetch(`${node.url}/v1/resolve/ada/covert`, { headers: ADMIN })
  await activate(lateOpen)
  const eventsFor = async (headers: Record<string, string>): Promise<string> => {
    const stream = new EventStream(`${node.url}/v1/events?since=${encodeURIComponent(since)}`, headers)
    await stream.until('the visible entity', () => JSON.stringify(stream.events).includes(lateOpen.id))
    return JSON.stringify(stream.events)
  }
  assert.match(await eventsFor(ADMIN), SECRET)
  assert.doesNotMatch(await eventsFor({}), SECRET)
  await until(15_000, 'the visible entity', async () => JSON.stringify(activity.frames).includes(lateOpen.id))
  assert.doesNotMatch(JSON.stringify(activity.frames), SECRET)
  assert.doesNotMatch(await (await fetch(`${node.url}/v1/catalog/services`)).text(), SECRET)
})

test('lists and searches have no gaps where hidden entities fill whole pages', async () => {
  const agents = Array.from({ length: 230 }, (_, number) => new ZyndAgent(`many ${number}`))
  await Promise.all(agents.map((agent) => registerNatively(node.url, agent, { body: { category: 'many' } })))
  const ids = agents.map(entityIdOf).sort()
  const visible = [...ids.slice(0, 3), ...ids.slice(-4)]
  const { entities, search } = guardRegistry(node.all, () => (id) => visible.includes(id)).as(ANONYMOUS)
  const page = entities.list({ category: 'many', offset: 2, limit: 3 })
  assert.deepEqual([page.entities.map(({ id }) => id), page.total], [visible.slice(2, 5), 7])
  const found: string[] = []
  let start: { readonly cursor?: string } | undefined = {}
  while (start !== undefined) {
    const answer = await search.query({ text: '', status: 'any', limit: 3, offset: 0, ...start })
    assert.ok(answer.ok)
    const { hits, totalFound, nextCursor } = answer.value
    assert.equal(totalFound, 7)
    found.push(...hits.map(({ entity }) => entity.id))
    start = nextCursor === undefined ? undefined : { cursor: nextCursor }
  }
  assert.deepEqual(found.sort(), visible)
})

test('with the policy "everyone", every principal reads the registry itself', async () => {
  const registry = guardRegistry(node.all, EVERYONE).as(ANONYMOUS)
  assert.equal(registry, node.all)
  assert.ok((await registry.entities.get(entityIdOf(hidden), 'local')).ok)
})
