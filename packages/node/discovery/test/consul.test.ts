/** Services as Consul's clients read them. */
import assert from 'node:assert/strict'
import { get, IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import { CountingMetrics, ManualClock, SeededRandom } from '@rollcall/testkit'
import { answer, edgeStarter, hang } from '../../gateway/test/support/edge.ts'
import { ScriptedRegistry, WALL_MS } from '../../gateway/test/support/scripted-registry.ts'
import { until, within } from '../../gateway/test/support/within.ts'
import { BlockingQueries } from '../src/consul/blocking-queries.ts'
import { InstanceIndex } from '../src/instances/instance-index.ts'
import { addEntity, change, startGateway } from './harness.ts'

const startEdge = edgeStarter(startGateway)

interface Answer {
  readonly index: number
  readonly body: unknown
}

const read = async (url: string): Promise<Answer> => {
  const response = await fetch(url)
  assert.equal(response.status, 200)
  assert.equal(response.headers.get('x-consul-knownleader'), 'true')
  return { index: Number(response.headers.get('x-consul-index')), body: await response.json() }
}

test('services are listed with their tags and instances', async (t) => {
  const { url, registry } = await startGateway(t)
  const fields = { name: 'Flight Search', category: 'travel', tags: ['flights'], version: '2.1.0' }
  const live = addEntity(registry, 1, { ...fields, entity_url: 'https://flights.example/a2a' })
  const silent = addEntity(registry, 2, { ...fields, tags: ['trains'], entity_url: 'http://[::1]:9000' })
  addEntity(registry, 3, { name: 'Nowhere', entity_url: '' })
  change(registry, silent, { status: 'inactive' })

  assert.deepEqual((await read(`${url}/v1/catalog/services`)).body, { 'flight-search': ['flights', 'travel'] })
  const passing = {
    Node: {
      ID: '',
      Node: 'flights.example',
      Address: 'flights.example',
      Datacenter: 'rollcall',
      TaggedAddresses: {},
      Meta: {},
    },
    Service: {
      ID: live,
      Service: 'flight-search',
      Kind: '',
      Tags: ['flights', 'travel'],
      Weights: { Passing: 1, Warning: 1 },
      EnableTagOverride: false,
      Address: 'flights.example',
      Port: 443,
      Meta: { url: 'https://flights.example/a2a', protocol: 'other', version: '2.1.0' },
    },
    Checks: [
      {
        Node: 'flights.example',
        CheckID: `service:${live}`,
        Name: "Service 'flight-search' check",
        Status: 'passing',
        Notes: '',
        Output: 'sends heartbeats',
        ServiceID: live,
        ServiceName: 'flight-search',
        ServiceTags: ['flights', 'travel'],
        Type: 'ttl',
      },
    ],
  }
  const health = `${url}/v1/health/service`
  assert.deepEqual((await read(`${health}/flight-search?passing`)).body, [passing])
  const both = (await read(`${health}/flight-search`)).body as readonly (typeof passing)[]
  assert.deepEqual(
    both.map(({ Service, Checks }) => [Service.ID, Service.Address, Service.Port, Checks[0]?.Status]),
    [
      [live, 'flights.example', 443, 'passing'],
      [silent, '::1', 9_000, 'critical'],
    ],
  )
  assert.deepEqual((await read(`${health}/flight-search?tag=Flights&tag=travel`)).body, [passing])
  assert.deepEqual((await read(`${health}/unknown`)).body, [])
  const catalog = (await read(`${url}/v1/catalog/service/flight-search`)).body as readonly { ServiceID: string }[]
  assert.deepEqual(
    catalog.map(({ ServiceID }) => ServiceID),
    [live],
  )
})

test('tags that proxies take as their configuration are left out', async (t) => {
  const { url, registry } = await startGateway(t)
  const tags = ['traefik.http.routers.x.rule=PathPrefix(`/`)', 'urlprefix-/', 'URLPREFIX-:80', 'weather', 'v1.2']
  addEntity(registry, 1, { name: 'Weather', category: 'traefik.enable=true', tags })
  assert.deepEqual((await read(`${url}/v1/catalog/services`)).body, { weather: ['weather', 'v1.2'] })
  const [instance] = (await read(`${url}/v1/catalog/service/weather`)).body as readonly { ServiceTags: string[] }[]
  assert.deepEqual(instance?.ServiceTags, ['weather', 'v1.2'])
})

test('a node names itself as agent and leader, and rejects registrations and unknown filters', async (t) => {
  const { url, registry } = await startGateway(t)
  const json = async (path: string): Promise<unknown> => (await fetch(`${url}${path}`)).json()
  assert.deepEqual(await json('/v1/agent/self'), { Config: { Datacenter: 'rollcall', NodeName: 'node-a' } })
  assert.equal(await json('/v1/status/leader'), 'a.example')
  for (const path of ['/v1/agent/service/register', '/v1/catalog/register']) {
    const rejected = await fetch(`${url}${path}`, { method: 'PUT', body: '{"Name":"weather"}' })
    assert.equal(rejected.status, 405)
    assert.match((await rejected.json()).message, /`rollcall run`/)
  }
  for (const query of ['filter=Service.Id==1', 'wait=soon', 'index=x'])
    assert.equal((await fetch(`${url}/v1/health/service/weather?${query}`)).status, 400, query)
  registry.ready = { ready: false, reason: 'syncing' }
  assert.equal((await fetch(`${url}/v1/catalog/services`)).status, 503)
})

describe('a request with the current index', () => {
  const start = async (t: TestContext) => {
    const clock = new ManualClock(WALL_MS)
    const harness = await startGateway(t, {}, { clock })
    const id = addEntity(harness.registry, 1, { name: 'weather', tags: ['forecast'] })
    const service = `${harness.url}/v1/health/service/weather?passing`
    const { index } = await read(service)
    const idle = clock.pending
    const url = `${service}&index=${index}&wait=30s`
    const wait = async (): Promise<{ readonly answer: Promise<Answer> }> => {
      const answer = read(url)
      await until('the request to wait', () => clock.pending === idle + 1)
      return { answer }
    }
    return { ...harness, url, clock, id, index, idle, wait }
  }

  test('waits for a change of its service', async (t) => {
    const { registry, clock, id, index, idle, wait } = await start(t)
    const { answer } = await wait()
    const other = addEntity(registry, 2, { name: 'other' })
    change(registry, other, { status: 'inactive' })
    clock.advance(1_000)
    assert.equal(clock.pending, idle + 1)
    change(registry, id, { status: 'inactive' })
    clock.advance(1_000)
    const after = await within('the answer', answer)
    assert.ok(after.index > index)
    assert.deepEqual([after.body, clock.pending], [[], idle])
  })

  test('is answered with the same index at the end of its time', async (t) => {
    const { clock, index, idle, wait } = await start(t)
    const { answer } = await wait()
    clock.advance(29_000)
    assert.equal(clock.pending, idle + 1)
    clock.advance(3_000)
    assert.equal((await within('the answer', answer)).index, index)
  })

  test('leaves nothing behind when its client disconnects', async (t) => {
    const { url, clock, idle, registry } = await start(t)
    const listeners = registry.listeners.size
    const request = get(url, { agent: false }).on('error', () => {})
    await until('the request to wait', () => clock.pending === idle + 1)
    request.destroy()
    await until('the end of the timer', () => clock.pending === idle)
    assert.equal(registry.listeners.size, listeners)
  })

  test('is answered when the node stops', async (t) => {
    const { gateway, registry, index, wait } = await start(t)
    const { answer } = await wait()
    const stopped = gateway.stop()
    assert.equal((await within('the answer', answer)).index, index)
    await within('the stop', stopped)
    assert.equal(registry.listeners.size, 0)
  })
})

test('the index of the list rises only if the names or tags of active services change', async (t) => {
  const { url, registry } = await startGateway(t)
  const [first, second] = [1, 2].map((seed) => addEntity(registry, seed, { name: 'weather', tags: ['forecast'] }))
  assert.ok(first !== undefined && second !== undefined)
  const list = async (): Promise<Answer> => read(`${url}/v1/catalog/services`)
  const { index } = await list()
  change(registry, first, { status: 'inactive' })
  assert.equal((await list()).index, index)
  change(registry, second, undefined)
  const after = await list()
  assert.ok(after.index > index)
  assert.deepEqual(after.body, {})
})

test('waiting requests are limited per address', async () => {
  const clock = new ManualClock()
  const catalog = await new InstanceIndex(new ScriptedRegistry(), clock).catalog()
  const metrics = new CountingMetrics()
  const queries = new BlockingQueries({ clock, metrics, random: new SeededRandom(1), isStopping: () => false })
  const wait = (address: string) => {
    const response = new ServerResponse(new IncomingMessage(new Socket()))
    return queries.wait({
      catalog,
      service: 'weather',
      index: catalog.indexOf('weather'),
      waitMs: 1_000,
      address,
      response,
    })
  }
  const waiting = Array.from({ length: 1_024 }, () => wait('10.0.0.1'))
  assert.equal((await wait('10.0.0.1'))?.code, 'rate_limited')
  assert.equal(metrics.counted('dropped_total', { queue: 'http', reason: 'waiting' }), 1)
  waiting.push(wait('10.0.0.2'))
  assert.equal(clock.pending, 1_025)
  queries.end()
  assert.deepEqual(new Set(await Promise.all(waiting)), new Set([undefined]))
  assert.equal(clock.pending, 0)
})

test('a slow read of a Consul client is sent to a second node, unless it is a blocking query', async (t) => {
  const plain = await startEdge(t, hang, answer('"second"'))
  assert.equal(await (await within('the answer', fetch(`${plain.url}/v1/catalog/services`), 15_000)).json(), 'second')

  const blocking = await startEdge(
    t,
    (request, response) => {
      // Waits until a later search has been sent to a second node.
      void fetch(`${blocking.url}/v1/search`).then(() => answer('"first"')(request, response))
    },
    hang,
    answer('"later"'),
  )
  assert.equal(await (await fetch(`${blocking.url}/v1/catalog/services?index=7`)).json(), 'first')
  assert.equal(blocking.received.filter(({ url }) => url?.includes('index=7')).length, 1)
})
