/** Services in search, resolve and the routes of names. Runtime and gateway are real, and the clock is manual. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { systemClock, systemRandom } from '@rollcall/client'
import type { Session } from '@rollcall/core'
import type { JsonObject, Result } from '@rollcall/protocol'
import { CountingMetrics, inlineVerifier } from '@rollcall/testkit'
import { atDesk } from '../packages/command/cli/test/command.ts'
import { LinesLog } from '../packages/node/gateway/test/support/harness.ts'
import { nodeSigner } from '../packages/node/gateway/test/support/keys.ts'
import { startWithModules } from '../packages/node/gateway/test/support/with-modules.ts'
import { Agent } from '../packages/registry/runtime/test/support/agent.ts'
import { TestCluster } from '../packages/registry/runtime/test/support/cluster.ts'
import { Developer } from '../packages/registry/runtime/test/support/developer.ts'
import { Service, secretKey } from '../packages/registry/runtime/test/support/service.ts'

const CALLER = { requestId: 'r', address: '127.0.0.1' }
const cluster = new TestCluster(1)
const node = cluster.node(0)
const [shop, rivals] = [new Developer(1), new Developer(2)]
const [checkout, billing] = [new Service(shop, 'checkout'), new Service(shop, 'billing')]
const [rivalCheckout, rivalShipping] = [new Service(rivals, 'checkout'), new Service(rivals, 'shipping')]
const secret = secretKey(1)
const sessions = new Map<number, Session>()
let url = ''
let stopGateway = async (): Promise<void> => undefined

const write = async (call: Promise<Result<unknown>>): Promise<void> => {
  const result = await cluster.until(call)
  assert.ok(result.ok, JSON.stringify(result))
  await cluster.pass(10)
}

/** Starts an entity whose port is its number. */
const run = async (port: number, fieldsOf: (agent: Agent) => JsonObject): Promise<void> => {
  const agent = new Agent(port)
  const fields = { entity_url: `http://127.0.0.1:${port}`, ...fieldsOf(agent) }
  await write(node.registry.entities.register(agent.registration(node.nowMs(), fields), CALLER))
  sessions.set(port, node.session(agent))
  await node.beat(agent, sessions.get(port))
}

before(async () => {
  await cluster.start()
  const { developers, services } = node.registry
  await write(developers.apply(shop.id, shop.registration(node.nowMs(), { handle: 'shop' }), CALLER))
  await write(developers.apply(rivals.id, rivals.registration(node.nowMs(), { handle: 'rivals' }), CALLER))
  for (const port of [20, 21]) await run(port, () => ({ name: 'Shipping' }))
  for (const service of [checkout, billing, rivalCheckout, rivalShipping])
    await write(services.apply(service.creation(node.nowMs(), secret), CALLER))
  const instance = (port: number, of: Service, fields: JsonObject = {}) =>
    run(port, (agent) => ({ ...of.proofOf(agent, secret), ...fields }))
  await instance(1, checkout, { version: '1.0.0', labels: { env: 'prod' }, tags: ['eu', 'cards'] })
  await instance(2, checkout, { version: '2.0.0', labels: { env: 'prod', zone: 'a,b' }, tags: ['eu'] })
  await instance(3, checkout, { version: '2.0.0', labels: { env: 'test' } })
  await instance(4, checkout, { version: '3.0.0', labels: { env: 'prod' } })
  await instance(10, rivalCheckout)
  await instance(11, rivalShipping)
  await run(22, () => ({ name: 'checkout' }))
  for (const [i, entity_name] of ['archive', 'cart', 'tax'].entries())
    await run(30 + i, (agent) => ({ entity_name, ...shop.proofOf(agent) }))
  sessions.get(4)?.close()
  await cluster.pass(3_000)
  const gateway = await startWithModules({
    registry: node.registry,
    clock: systemClock,
    random: systemRandom,
    log: new LinesLog(),
    metrics: new CountingMetrics(),
    signer: nodeSigner,
    verifier: inlineVerifier,
  })
  url = gateway.url
  stopGateway = () => gateway.stop()
})

after(async () => {
  await stopGateway()
  await cluster.stop()
})

const get = async (path: string, init?: RequestInit) => JSON.parse(await (await fetch(url + path, init)).text())
const portOf = ({ entity_url }: { readonly entity_url: string }): number => Number(new URL(entity_url).port)
const ascending = (ports: readonly number[]): number[] => ports.toSorted((a, b) => a - b)

test('O7, F1e: search selects by version, labels, tags and service, and puts suspects last', async () => {
  for (const [query, ports] of Object.entries({
    'version=v2.0.0': [3, 2],
    'label=env:prod': [2, 1, 4],
    'label=env:prod&label=zone': [2],
    'label=zone:a,b': [2],
    'all_tags=eu,cards': [1],
    'tags=eu,cards': [2, 1],
    'service=checkout': [3, 2, 1, 4],
    'service=rivals/checkout': [10],
    'service=shipping': [],
    'service=shop/nothing': [],
    'name=checkout&standalone=true': [22],
    'q=shop/checkout': [3, 2, 1, 4],
    'q=shop/checkout&service=rivals/checkout': [],
    'fqan=rivals/checkout': [10],
    [`q=${checkout.id}&version=2.0.0`]: [3, 2],
  })) {
    const { results, total_found } = await get(`/v1/search?${query}`)
    assert.deepEqual([results.map(portOf), total_found], [ports, ports.length], query)
  }
  const post = (body: JsonObject) => get('/v1/search', { method: 'POST', body: JSON.stringify(body) })
  for (const labels of [['zone:a,b'], { zone: 'a,b' }])
    assert.deepEqual((await post({ labels })).results.map(portOf), [2])
  for (const query of ['label=:prod', 'group=owner'])
    assert.equal((await fetch(`${url}/v1/search?${query}`)).status, 422)
})

test('F1e: an entity becomes suspect and recovers without being indexed again', async (t) => {
  const put = t.mock.method(node.runtime?.inside.projection.index ?? assert.fail(), 'put')
  const shown = async () => (await get('/v1/search?name=shipping&standalone=true')).results.map(portOf)
  sessions.get(21)?.close()
  await cluster.pass(3_000)
  assert.deepEqual(await shown(), [20, 21])
  await node.beat(new Agent(21))
  assert.deepEqual([await shown(), put.mock.callCount()], [[21, 20], 0])
})

test('F1f: on request, a service is one result with its counts and its routable instances', async () => {
  const { results, total_found } = await get('/v1/search?q=checkout&group=service')
  assert.deepEqual([ascending(results.map(portOf)), total_found], [[1, 10, 22], 3])
  const serviceOf = async (query: string) => (await get(`/v1/search?group=service&${query}`)).results[0].service
  const { service_id, counts, instances } = await serviceOf('label=env:prod')
  assert.deepEqual([service_id, counts.healthy, counts.total], [checkout.id, 3, 4])
  assert.deepEqual(ascending(instances.map(portOf)), [1, 2])
  assert.deepEqual((await serviceOf('version=3.0.0')).instances.map(portOf), [4])
  assert.equal((await get('/v1/search?version=1.0.0')).results[0].service, undefined)
})

test('U1, O6: a name resolves to the selected instances of its holder, in turn', async () => {
  const expected = {
    'shop/checkout': [1, 2, 3],
    'shop/checkout?label=env:prod': [1, 2],
    'checkout?version=3.0.0': [4],
    'rivals/checkout': [10],
    [rivalShipping.id]: [11],
    shipping: [20, 21],
    'shop/cart': [31],
  }
  const reached = new Map<string, number[]>()
  // Interleaved: callers with other selectors must not take the turns.
  for (let round = 0; round < 6; round++) {
    for (const [name, ports] of Object.entries(expected)) {
      const answer = await get(`/v1/resolve/${name}`)
      assert.deepEqual(ascending(answer.instances.map(portOf)), ports, name)
      reached.set(name, [...(reached.get(name) ?? []), portOf(answer)])
    }
  }
  for (const [name, ports] of Object.entries(expected))
    assert.deepEqual(
      ascending(reached.get(name) ?? []),
      ports.flatMap((port) => Array(6 / ports.length).fill(port)),
      name,
    )
  const { fqan, service_id, version, status, suspect } = await get('/v1/resolve/checkout?version=3.0.0')
  assert.deepEqual(
    [fqan, service_id, version, status, suspect],
    ['rollcall/shop/checkout', checkout.id, '3.0.0', 'active', true],
  )
  for (const [name, reason] of Object.entries({
    'shop/billing': 'no_active_instance',
    'shop/checkout?version=9': 'none_selected',
    'checkout!': 'no_active_instance',
    nobody: 'no_active_instance',
  })) {
    const { error, details } = await get(`/v1/resolve/${name}`)
    assert.deepEqual([error, details.reason], ['not_found', reason], name)
  }
})

test('O6: the routes of names know the names of services', async () => {
  const { available, existing_service_id } = await get('/v1/names/shop/billing/available')
  assert.deepEqual([available, existing_service_id], [false, billing.id])
  assert.equal((await get('/v1/names/shop/shipping/available')).available, true)
  assert.equal((await get('/v1/names/shop/checkout')).service_id, checkout.id)
  const versions: JsonObject[] = await get('/v1/names/shop/checkout/versions')
  assert.deepEqual(
    versions.map(({ version }) => version),
    ['3.0.0', '2.0.0', '1.0.0'],
  )
  assert.match((await get('/a2a/shop/billing/.well-known/agent-card.json')).message, /has no running instance/)
  assert.match((await get('/v1/names/shop/checkout', { method: 'DELETE' })).message, /is the name of a service/)
})

test('O6: the list under a handle has bound names and services in one order, on every page', async () => {
  const names = ['archive', 'billing', 'cart', 'checkout', 'tax']
  const listed = async (query: string) =>
    (await get(`/v1/handles/shop/entities?${query}`)).map(({ entity_name }: JsonObject) => entity_name)
  for (let offset = 0; offset <= 6; offset++)
    assert.deepEqual(await listed(`limit=2&offset=${offset}`), names.slice(offset, offset + 2))
  assert.deepEqual(await listed('after=billing'), names.slice(2))
})

test('rollcall search shows a service once, and prints single instances for programs', () =>
  atDesk(async (desk) => {
    const search = async (...args: string[]) => (await desk.call(['search', ...args, '--registry', url])).stdout
    const rows = async (...args: string[]) => (await search(...args)).trim().split('\n').slice(1)
    const [row = '', ...others] = await rows('shop/checkout')
    assert.match(row, /^shop\/checkout +3 of 4 healthy .* \+2 +zns:service:/)
    assert.deepEqual(others, [])
    const states = (await rows('--service', 'checkout', '--instances')).map((line) => line.split(/ +/)[1])
    assert.deepEqual(states, ['healthy', 'healthy', 'healthy', 'suspect'])
    const ports = async (...args: string[]) => JSON.parse(await search('--json', ...args)).results.map(portOf)
    assert.deepEqual(await ports('--version', '2.0.0'), [3, 2])
    assert.deepEqual(await ports('--label', 'env:prod', '--all-tags', 'eu,cards'), [1])
    assert.deepEqual(await ports('shop/checkout', '--group'), [1])
    assert.equal((await search('shop/checkout', '--quiet')).trim().split('\n').length, 4)
  }))
