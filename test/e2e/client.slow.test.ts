/** End-to-end tests of the client: writes with failover, and heartbeat sessions that survive node failures. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { after, before, test } from 'node:test'
import {
  type Fetch,
  generateSeed,
  HEARTBEAT_BACKOFF,
  nobleSigner,
  RollcallClient,
  RollcallError,
} from '@rollcall/client'
import { type EntityId, entityIdOf, type Signer } from '@rollcall/protocol'
import { Cluster, type NodeProcess } from './support/node-process.ts'
import { RecordedSession, withSession } from './support/recorded-session.ts'
import { until } from './support/wait.ts'

/** Address without a listener: connections are refused. */
const UNREACHABLE = 'http://127.0.0.1:9'

let cluster: Cluster

before(async () => {
  cluster = await Cluster.start(3)
})

after(() => cluster.stop())

const urls = (): string[] => cluster.nodes.map((node) => node.url)

interface Agent {
  readonly signer: Signer
  readonly id: EntityId
  readonly client: RollcallClient
}

const agentAt = (registries: readonly string[], fetch?: Fetch): Agent => {
  const signer = nobleSigner(generateSeed())
  const client = new RollcallClient({ registries, signer, ...(fetch === undefined ? {} : { fetch }) })
  return { signer, id: entityIdOf('agent', signer.publicKey), client }
}

const registered = async (name: string, registries: readonly string[] = urls()): Promise<Agent> => {
  const agent = agentAt(registries)
  const register = () => agent.client.register({ name, entity_url: 'http://127.0.0.1:5000' })
  // These nodes accept a signature for only two seconds, and a busy machine can stand still for longer.
  await register().catch((error) => (error.code === 'clock_skew' ? register() : Promise.reject(error)))
  return agent
}

const nodeAt = (url: string): NodeProcess => cluster.nodes.find((node) => node.url === url) ?? assert.fail(`no ${url}`)

const statusAt = async (url: string, id: EntityId): Promise<string> =>
  (await new RollcallClient({ registries: [url] }).get(id, { consistency: 'local' })).status

/** Waits until all nodes show the status. A restarted node needs time to reconnect to the others. */
const everywhere = (status: string, id: EntityId, ms = 5_000): Promise<unknown> =>
  until(ms, `${status} everywhere`, async () =>
    (await Promise.all(urls().map((url) => statusAt(url, id)))).every((shown) => shown === status),
  )

test('an entity can be registered, found, updated and deregistered although the first registry is unreachable', async () => {
  const { client, id } = agentAt([UNREACHABLE, ...urls()])
  const entity = await client.register({ name: 'whole-life', entity_url: 'http://a', tags: ['one'] })
  assert.deepEqual([entity.entity_id, entity.name, entity.status], [id, 'whole-life', 'inactive'])
  await assert.rejects(client.register({ name: 'whole-life' }), { code: 'already_registered', http: 409 })
  assert.deepEqual((await client.update(id, { tags: ['two', 'three'] })).tags, ['two', 'three'])
  await assert.rejects(client.update(id, { name: '' }), (error) => {
    assert.ok(error instanceof RollcallError)
    assert.deepEqual([error.code, error.retryable], ['validation_failed', false])
    assert.match(error.requestId ?? '', /./)
    return true
  })
  const page = await client.search({ query: 'whole-life', status: 'any' })
  assert.deepEqual(
    page.results.map((hit) => hit.entity_id),
    [id],
  )
  await client.deregister(id)
  await assert.rejects(client.get(id), { code: 'entity_deregistered' })
  assert.equal((await client.cluster()).nodes.length, 3)
})

/** Returns a fetch that records the bodies of write requests. */
const recording = (bodies: string[]): Fetch => {
  return (url, init) => {
    if (init.method !== 'GET') bodies.push(`${init.method} ${String(init.body)}`)
    return fetch(url, init)
  }
}

test('ensure registers once, then sends only changed fields, and nothing if there are none', async () => {
  const bodies: string[] = []
  const { client } = agentAt(urls().slice(0, 1), recording(bodies))
  const fields = { name: 'ensured', entity_url: 'http://a', tags: ['x'], summary: 'as it was' }
  assert.equal((await client.ensure(fields)).outcome, 'registered')
  assert.equal((await client.ensure(fields)).outcome, 'unchanged')
  const { outcome, entity } = await client.ensure({ ...fields, summary: 'new' })
  assert.deepEqual([outcome, entity.summary], ['updated', 'new'])
  assert.equal(bodies.length, 2)
  assert.match(bodies[1] ?? '', /^PUT .*summary/)
  assert.doesNotMatch(bodies[1] ?? '', /entity_url|tags/)
})

test('concurrent calls of ensure for one entity all succeed', async () => {
  const { client } = agentAt(urls().slice(0, 1))
  const outcomes = await Promise.all(
    Array.from({ length: 5 }, async () => (await client.ensure({ name: 'raced', entity_url: 'http://a' })).outcome),
  )
  assert.equal(outcomes.filter((outcome) => outcome === 'registered').length, 1, outcomes.join(' '))
})

/** Returns a fetch that loses the responses to the first `times` write requests. */
const losing = (times: number): Fetch => {
  let left = times
  return async (url, init) => {
    const response = await fetch(url, init)
    if (init.method === 'GET' || left-- <= 0) return response
    await response.arrayBuffer()
    throw new TypeError('fetch failed', { cause: new Error('socket hang up') })
  }
}

test('a retry after a lost response does not apply a write twice', async () => {
  const [a = '', b = ''] = urls()
  // Both addresses lead to the same node, which has received the first attempt.
  const signer = nobleSigner(generateSeed())
  const id = entityIdOf('agent', signer.publicKey)
  const client = (): RollcallClient =>
    new RollcallClient({ registries: [a, a.replace('127.0.0.1', 'localhost')], signer, fetch: losing(1) })
  const entity = await client().register({ name: 'lost-answer', entity_url: 'http://a', tags: ['x'] })
  assert.equal(entity.name, 'lost-answer')
  assert.equal((await client().update(id, { summary: 'changed' })).summary, 'changed')
  await client().deregister(id)
  const elsewhere = new RollcallClient({ registries: [b] })
  await until(5_000, 'gone elsewhere', async () => {
    const { results } = await elsewhere.search({ query: 'lost-answer', status: 'any' })
    return results.length === 0
  })
  await assert.rejects(elsewhere.get(id), { code: 'entity_deregistered' })
})

test('registering an existing entity with different fields is rejected', async () => {
  const [a = ''] = urls()
  const agent = await registered('first-come', [a])
  const fields = { name: 'another name', entity_url: 'http://a' }
  const again = new RollcallClient({ registries: [UNREACHABLE, a], signer: agent.signer })
  await assert.rejects(again.register(fields), { code: 'already_registered' })
})

test('search pages contain every entity exactly once on every node', async () => {
  const agents = await Promise.all(Array.from({ length: 7 }, (_, n) => registered(`paged ${n}`)))
  const ids = agents.map(({ id }) => id).sort()
  await until(5_000, 'all known everywhere', async () => {
    const totals = await Promise.all(
      urls().map((url) => new RollcallClient({ registries: [url] }).search({ query: 'paged', status: 'any' })),
    )
    return totals.every((page) => page.total_found === 7)
  })
  for (const url of urls()) {
    const found: string[] = []
    const client = new RollcallClient({ registries: [url] })
    for await (const hit of client.searchAll({ query: 'paged', status: 'any', limit: 2 })) found.push(hit.entity_id)
    assert.deepEqual(found.sort(), ids)
  }
})

test('L10: a session sends beats at the interval of the node, and each is acknowledged', async () => {
  const agent = await registered('steady')
  await withSession(new RecordedSession(agent, urls()), async (watched) => {
    const first = await watched.next('acked')
    assert.equal(first.status, 'active')
    assert.equal(watched.of('connected')[0]?.intervalMs, 1_000)
    await everywhere('active', agent.id)
    const started = performance.now()
    for (let i = 0; i < 3; i++) await watched.next('acked')
    const tookMs = performance.now() - started
    assert.ok(tookMs > 2_000 && tookMs < 6_000, `three beats in ${tookMs} ms`)
    assert.deepEqual(watched.of('error'), [])
    assert.deepEqual(watched.of('closed'), [])
  })
})

test('L2: a goodbye makes the entity inactive on all nodes', async () => {
  const agent = await registered('polite')
  const { session } = new RecordedSession(agent, urls())
  await everywhere('active', agent.id)
  await session.stop({ goodbye: true })
  await everywhere('inactive', agent.id, 2_000)
})

test('L4: a session fails over from a killed node, and the entity stays active', async (t) => {
  const agent = await registered('survivor')
  await withSession(new RecordedSession(agent, urls()), async (watched) => {
    await everywhere('active', agent.id)
    const dead = nodeAt(watched.url)
    const others = urls().filter((url) => url !== dead.url)
    const seen = new Set<string>()
    const control = new AbortController()
    const feeds = others.map(async (url) => {
      const client = new RollcallClient({ registries: [url] })
      for await (const event of client.watch({ entity: agent.id, signal: control.signal })) seen.add(event.type)
    })
    const started = performance.now()
    await dead.kill('SIGKILL')
    const again = await watched.next('acked')
    t.diagnostic(`beating again after ${(performance.now() - started).toFixed(0)} ms`)
    assert.equal(again.status, 'active')
    assert.notEqual(watched.url, dead.url)
    const asked = new RollcallClient({ registries: others })
    await until(10_000, 'another home node', async () => (await asked.get(agent.id)).home_node !== dead.nodeId)
    control.abort()
    await Promise.all(feeds)
    assert.equal(seen.has('inactive'), false)
    await dead.start()
    await cluster.connected()
  })
})

test('a session fails over from a suspended node whose sockets stay open', async (t) => {
  const agent = await registered('impatient')
  await withSession(new RecordedSession(agent, urls()), async (watched) => {
    await everywhere('active', agent.id, 20_000)
    const hung = nodeAt(watched.url)
    const started = performance.now()
    hung.signal('SIGSTOP')
    try {
      const closed = await watched.next('closed')
      assert.match(closed.reason, /no answer to a heartbeat within 2 s/)
      await watched.next('acked')
      t.diagnostic(`beating elsewhere after ${(performance.now() - started).toFixed(0)} ms`)
      assert.notEqual(watched.url, hung.url)
    } finally {
      hung.signal('SIGCONT')
      await cluster.connected()
    }
  })
})

test('a session moves to a node listed by the node that shuts down', async () => {
  const agent = await registered('moved-on')
  const [only = ''] = urls()
  // The session knows only one node and learns the others from it.
  await withSession(new RecordedSession(agent, [only]), async (watched) => {
    await everywhere('active', agent.id, 20_000)
    // Not always `only`: a node that was just suspended can reject heartbeats until it knows the time of the others.
    const stopped = nodeAt(watched.url)
    const ended = stopped.kill('SIGTERM')
    try {
      const moved = await watched.first('moved')
      assert.ok(moved.nodes.length > 0)
      await watched.next('acked')
      assert.notEqual(watched.url, stopped.url)
      assert.equal(await ended, 0)
    } finally {
      await ended
      await stopped.start()
      await cluster.connected()
    }
  })
})

test('L8c: a newer session on the same node ends the older one permanently with 4409', async () => {
  const agent = await registered('twins')
  const [only = ''] = urls()
  await withSession(new RecordedSession(agent, [only]), async (older) => {
    await older.next('acked')
    await withSession(new RecordedSession(agent, [only]), async (newer) => {
      const { error } = await older.first('stopped')
      assert.deepEqual([error?.closeCode, error?.code], [4409, 'superseded'])
      await newer.next('acked')
      await newer.next('acked')
      assert.deepEqual(newer.of('closed'), [])
      assert.equal(older.of('error')[0]?.final, true)
    })
  })
})

test('Deregistered but still working, T1: a deregistration on one node ends a session on another permanently with 4410', async () => {
  const agent = await registered('ended')
  const [a = '', , c = ''] = urls()
  await withSession(new RecordedSession(agent, [c]), async (watched) => {
    await everywhere('active', agent.id, 20_000)
    const started = performance.now()
    await new RollcallClient({ registries: [a], signer: agent.signer }).deregister(agent.id)
    const { error } = await watched.first('stopped')
    assert.deepEqual([error?.closeCode, error?.code], [4410, 'deregistered'])
    assert.ok(performance.now() - started < 2_000, `after ${performance.now() - started} ms`)
  })
})

test('a session retries until its entity is registered', async () => {
  const agent = agentAt(urls())
  await withSession(new RecordedSession(agent, urls()), async (watched) => {
    const error = await watched.first('error')
    assert.deepEqual([error.code, error.entityId, error.final], ['entity_not_found', agent.id, false])
    assert.equal((await watched.first('closed')).code, 4404)
    await agent.client.register({ name: 'late', entity_url: 'http://a' })
    assert.equal((await watched.next('acked', 30_000)).status, 'active')
  })
})

test('L2: a beat with a wrong clock is rejected with the difference, and the entity stays inactive', async () => {
  const agent = await registered('early-bird')
  await withSession(new RecordedSession(agent, urls(), { wallOffsetMs: 3_600_000 }), async (watched) => {
    const error = await watched.first('error')
    assert.equal(error.code, 'clock_skew')
    assert.match(error.message, /the clock of the sender is 3[56]\d\d s ahead of the clock of this node/)
    assert.equal(await statusAt(urls()[0] ?? '', agent.id), 'inactive')
  })
})

test('the event stream continues after a restart of its node and reports a possible gap', async () => {
  const [url = ''] = urls()
  const control = new AbortController()
  const types: string[] = []
  const client = new RollcallClient({ registries: [url] })
  const feed = (async () => {
    for await (const event of client.watch({ signal: control.signal })) types.push(`${event.type} ${event.name ?? ''}`)
  })()
  const mark = async (name: string): Promise<void> => {
    await until(15_000, `the event of ${name}`, async () => {
      if (types.includes(`registered ${name}`)) return true
      // The stream may have started after the first registration.
      await registered(name)
      return false
    })
  }
  try {
    await mark('before')
    await nodeAt(url).kill('SIGTERM')
    await nodeAt(url).start()
    await mark('behind')
    assert.ok(
      types.some((type) => type.startsWith('gap')),
      types.join(', '),
    )
  } finally {
    control.abort()
    await feed
  }
})

/** Starts a proxy that responds with an HTML error page. */
const badProxy = async (): Promise<Server> => {
  const server = createServer((_, response) => {
    response.writeHead(502, { 'content-type': 'text/html' }).end('<html>Bad Gateway</html>')
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return server
}

test('the client skips a proxy that cannot reach its node', async () => {
  const proxy = await badProxy()
  try {
    const address = proxy.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    const client = new RollcallClient({ registries: [`http://127.0.0.1:${port}`, ...urls()] })
    assert.equal((await client.cluster()).nodes.length, 3)
  } finally {
    proxy.closeAllConnections()
    proxy.close()
  }
})

test('Offline forever: a session that starts while all nodes are down connects as soon as one is back', async () => {
  const agent = await registered('patient')
  await everywhere('inactive', agent.id)
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGKILL')))
  await withSession(
    new RecordedSession(
      agent,
      cluster.nodes.map(({ url }) => url),
    ),
    async (watched) => {
      for (let i = 0; i < 4; i++) await watched.next('closed', 20_000)
      await Promise.all(cluster.nodes.map((node) => node.start()))
      // An attempt just before the start of a node delays the next one by the maximum backoff.
      await watched.next('acked', HEARTBEAT_BACKOFF.capMs)
      await everywhere('active', agent.id)
    },
  )
})
