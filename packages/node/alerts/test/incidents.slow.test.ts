/** One incident is one alert, about its cause. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { routable } from '@rollcall/core'
import { findMutable } from '../src/api/mutable.ts'
import { watcherIn } from './watched.ts'
import { eventsOf, receiver, World } from './world.ts'

/** Returns and forgets the events that have arrived. */
const told = (world) => {
  const events = world.sent.filter(({ to }) => to === 'ops').flatMap(eventsOf)
  world.take()
  return events
}

const look = async (world, name) => {
  const { catalog, history } = world.node(0).registry
  const { id } = catalog.find(name).value
  const { is, counts, total } = catalog.health(id)
  const routes = routable(catalog.entities(id)).map(({ record }) => Number(new URL(record.profile.url).port))
  return { id, health: `${is} ${counts.healthy}/${total}`, routes: routes.sort(), past: await history.summary(id) }
}

const twoWatchers = async (receivers) => {
  const world = await World.start(1, receivers)
  const [a, b] = [await watcherIn(world, 'a'), await watcherIn(world, 'b')]
  const listed = async (container, port) => [
    await a.list('ledger', container, port),
    await b.list('ledger', container, port),
  ]
  const [first, second] = [await listed('ledger-1', 1), await listed('ledger-2', 2)]
  await world.pass(60)
  return { world, a, b, first, second }
}

test('H2, W1: a replica that two watchers see fails once, with its container, cause and what is left', async () => {
  const { world, a, b, first } = await twoWatchers()
  await a.fail(first[0], { state: 'failed', cause: 'the container exited with code 1' })
  await world.pass(10)
  assert.deepEqual([told(world), (await look(world, 'ledger')).health], [[], 'healthy 2/2'], 'healthy beats failed')
  await b.fail(first[1], { state: 'failed', cause: 'the container exited with code 1' })
  await world.pass(10)
  const [event, ...others] = told(world)
  const { id, health, routes } = await look(world, 'ledger')
  assert.deepEqual([others, health, routes], [[], 'degraded 1/2', [2]])
  assert.equal(
    event.text,
    'ledger has an instance that is down: the container exited with code 1 (ledger-1, http://127.0.0.1:1/); 1 of 2 healthy',
  )
  assert.deepEqual([event.type, event.service_id, new URL(event.url).pathname], ['entity.down', id, `/services/${id}`])
  await b.recover(first[1])
  await a.recover(first[0])
  await world.pass(40)
  assert.deepEqual(world.take(), ['entity.up ledger'])
})

test('H2, W1: one of two watchers that is killed is one alert, and its last word routes to nothing that has failed', async () => {
  const { world, a, b, first, second } = await twoWatchers([receiver('ops', { types: ['entity.down'] })])
  a.kill()
  await world.pass(40)
  assert.deepEqual(
    told(world).map(({ type, text }) => [type, text]),
    [['watcher.down', 'Watcher a is down: its connection was lost; other watchers still observe its service']],
  )
  assert.deepEqual((await look(world, 'ledger')).routes, [1, 2])
  await b.fail(first[1], { state: 'failed' })
  await b.fail(second[1], { state: 'failed' })
  await world.pass(10)
  const { health, routes } = await look(world, 'ledger')
  assert.deepEqual([health, routes, world.take()], ['down 0/2', [], ['entity.down ledger, entity.down ledger']])
})

for (const [end, health] of [
  ['fail', 'unknown 0/2'],
  ['stop', 'unknown 0/1'],
])
  test(`H2: a replica that the last watcher saw ${end} stays out of routing when that watcher goes too`, async () => {
    const { world, a, b, first } = await twoWatchers()
    a.kill()
    await world.pass(40)
    await b[end](first[1], { state: 'failed' })
    await world.pass(10)
    b.kill()
    await world.pass(10)
    const seen = await look(world, 'ledger')
    assert.deepEqual([seen.health, seen.routes], [health, [2]])
  })

test('H2: an unknown instance is shown by the observer that is still routed', async () => {
  const world = await World.start(2)
  const [near, far] = [await watcherIn(world, 'near'), await watcherIn(world, 'far', world.node(1))]
  await near.list('shop', 'shop-1', 1)
  const routed = await far.list('shop', 'shop-1', 1)
  await world.pass(10)
  far.kill()
  await world.crash(world.node(1))
  await world.pass(40)
  near.kill()
  await world.pass(310)
  const { id, routes } = await look(world, 'shop')
  assert.deepEqual([routes, world.node(0).registry.catalog.instances(id)[0].entityIds[0]], [[1], routed.id])
})

test('H3: the return of a watcher with an old failure is no outage, and the failure keeps its age', async () => {
  const world = await World.start(1)
  const only = await watcherIn(world, 'only')
  const [dead, alive] = [await only.list('shop', 'shop-1', 1), await only.list('shop', 'shop-2', 2)]
  await world.pass(10)
  await only.fail(dead, { state: 'failed' })
  await world.pass(10)
  const { id } = await look(world, 'shop')
  const sinceSeconds = () => Math.round(world.node(0).registry.catalog.health(id).sinceMs / 1_000)
  const before = sinceSeconds()
  only.kill()
  await world.pass(60)
  await world.connect(only.self, world.node(0))
  await world.pass(3)
  await world.connect(alive, world.node(0))
  await world.connect(dead, world.node(0))
  await world.goodbye(dead, 'check_failed')
  await world.pass(10)
  const { health, past } = await look(world, 'shop')
  assert.deepEqual([health, past.downMs], ['degraded 1/2', 0])
  assert.ok(sinceSeconds() - before <= 1)
})

test('H4: the old address that a dead watcher keeps after a deployment does not count', async () => {
  const { world, a, b, first } = await twoWatchers()
  a.kill()
  await world.pass(40)
  await b.stop(first[1])
  await b.recover(first[1], { entity_url: 'http://127.0.0.1:3' })
  await world.pass(40)
  const { health, routes } = await look(world, 'ledger')
  assert.deepEqual([health, routes, world.take()], ['healthy 2/2', [2, 3], ['watcher.down a']])
})

test('H3, W1: without its only watcher a service is unknown, stays routed for the threshold and loses no uptime', async () => {
  const world = await World.start(1)
  const only = await watcherIn(world, 'only')
  await only.list('shop', 'shop-1', 1)
  await world.pass(60)
  await world.goodbye(only.self)
  only.kill()
  await world.pass(10)
  assert.deepEqual([(await look(world, 'shop')).health, (await look(world, 'shop')).routes], ['unknown 0/1', [1]])
  await only.restart()
  await world.pass(60)
  assert.deepEqual(world.take(), [], 'a restart alerts nobody')
  await world.goodbye(only.self)
  only.kill()
  await world.pass(330)
  const { health, routes, past } = await look(world, 'shop')
  assert.deepEqual([health, routes, past.downMs], ['unknown 0/1', [], 0])
  assert.deepEqual(
    told(world).map(({ text }) => text),
    ['Watcher only is down: it was stopped; nobody observes its service now'],
  )
})

test('W1: the entries of a watcher without an entity still alert for it', async () => {
  const world = await World.start(1)
  world.kill(await world.agent('shop', world.node(0), () => ({ observed_by: 'old' })))
  await world.pass(60)
  assert.deepEqual(world.take(), ['entity.down shop'])
})

test('H3, W1: new instances whose checks fail are starting, and all alert after their time to start', async () => {
  const world = await World.start(1)
  await world.pass(50)
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  for (let at = 0; at < 8; at++) {
    const verdict = { state: 'starting', cause: 'answered 503', ...(at === 0 && { start_seconds: 90 }) }
    await world.goodbye(await world.instance(service, node, { verdict }), 'check_failed')
  }
  await world.pass(25)
  assert.deepEqual([world.take(), node.registry.catalog.health(service.id).counts.starting], [[], 8])
  await world.pass(15)
  const count = () => told(world).filter(({ type, cause }) => type === 'entity.down' && cause === 'answered 503').length
  assert.equal(count(), 7)
  await world.pass(60)
  assert.equal(count(), 1)
})

test('K1, W1: first tools and another order of required are no change, and a real one is told once with its names', async () => {
  const { world, first, second } = await twoWatchers()
  const node = world.node(0)
  const tool = (name, required) => ({ name, inputSchema: { type: 'object', required } })
  const deploy = async (tools) => {
    for (const entry of [...first, ...second]) {
      await world.pass(1)
      await node.update(entry, { tools })
    }
    await world.pass(10)
    return told(world).map(({ text }) => text)
  }
  assert.deepEqual(await deploy([tool('pay', ['a', 'b']), tool('list', [])]), [])
  assert.deepEqual(await deploy([tool('pay', ['b', 'a']), tool('list', [])]), [])
  assert.deepEqual(await deploy([tool('pay', ['a']), tool('refund', [])]), [
    'Service ledger has changed its tools: added refund; changed pay; removed list',
  ])
})

test('K1, W1: agents that share a name and report on themselves tell a common change once', async () => {
  const world = await World.start(1)
  const agents = [await world.agent('notes', world.node(0)), await world.agent('notes', world.node(0))]
  for (const name of ['read', 'write']) {
    for (const agent of agents) {
      await world.pass(1)
      await world.node(0).update(agent, { tools: [{ name }] })
    }
  }
  await world.pass(10)
  assert.deepEqual(world.take(), ['tools.changed notes'])
})

test('W5: an implied service and a watcher can be muted by their names', async () => {
  const { world, a, b, first } = await twoWatchers()
  for (const name of ['ledger', 'a']) {
    const { value } = await findMutable(world.node(0).registry, name)
    await world.cluster.until(world.alerts(0).mute(value.id, { name, forMs: 120_000, reason: '' }))
  }
  a.kill()
  await b.fail(first[1], { state: 'failed' })
  await world.pass(110)
  assert.deepEqual(world.take(), [])
  await world.pass(20)
  assert.deepEqual(world.take(), ['entity.down ledger, watcher.down a'])
})

test('W1: after a long outage of the only node, clients get the minute that their pauses may take', async () => {
  const world = await World.start(1)
  const [node, service] = [world.node(0), await world.service('shop', 'pay')]
  const agent = await world.agent('lives', node)
  await world.instance(service, node)
  await world.pass(60)
  await world.crash(node)
  await world.pass(900)
  await world.startAll(62)
  assert.deepEqual(world.take(), [])
  await world.connect(agent, node)
  await world.pass(30)
  assert.deepEqual(world.take(), ['entity.down pay, service.down pay'])
})

test('H4: after a crash loop, the instances that run are all that count', async () => {
  const world = await World.start(1, [])
  const [node, service] = [world.node(0), await world.service('shop', 'pay')]
  for (let round = 0; round < 200; round++) {
    await world.goodbye(await world.instance(service, node), 'exited')
    await world.cluster.pass(5)
  }
  assert.equal((await look(world, 'shop/pay')).health, 'down 0/1')
  for (const _ of [1, 2, 3]) await world.instance(service, node)
  assert.equal((await look(world, 'pay')).health, 'healthy 3/3')
})

test('W5: after down, up and down, Alertmanager gets only the newest alert', async () => {
  const world = await World.start(1, [receiver('pager', { format: 'alertmanager' })])
  const agent = await world.agent('flaps', world.node(0))
  await world.goodbye(agent, 'exited')
  await world.pass(10)
  await world.connect(agent, world.node(0))
  await world.pass(40)
  await world.goodbye(agent, 'exited')
  await world.pass(70)
  const [alert, ...others] = JSON.parse(world.sent.at(-1).body)
  assert.deepEqual([others, Date.parse(alert.endsAt) > world.nowMs], [[], true])
})

test('H3, K1: the record and the first beat of a new program may arrive in either order', async () => {
  const world = await World.start(1)
  const [watcher, node] = [await watcherIn(world, 'a'), world.node(0)]
  const [old, next] = [[{ name: 'pay' }], [{ name: 'refund' }]]
  const entries = [
    await watcher.list('ledger', 'ledger-1', 1, { tools: old }),
    await watcher.list('ledger', 'ledger-2', 2, { tools: old }),
  ]
  await world.pass(60)
  for (const [at, entry] of entries.entries()) {
    await watcher.fail(entry, { state: 'starting', started_ms: Math.round(node.nowMs()) })
    await world.pass(1)
    const steps = [() => node.update(entry, { verdict: null, tools: next }), () => world.connect(entry, node)]
    for (const step of at === 0 ? steps : steps.reverse()) {
      await step()
      await world.pass(10)
    }
  }
  assert.deepEqual(world.take(), ['tools.changed ledger'])
})

test('W1: an entry that its watcher has not checked since its restart is reported', async () => {
  const world = await World.start(1)
  const watcher = await watcherIn(world, 'a')
  world.kill(await watcher.list('ledger', 'ledger-1', 1))
  await world.pass(400)
  assert.deepEqual(world.take(), [])
  await world.pass(60)
  assert.match(told(world)[0].text, /^ledger is down: its watcher no longer checks it/)
})

test('H2: what a watcher without an entity has left behind does not overrule a later one', async () => {
  const world = await World.start(1)
  for (const reason of ['stopped', 'check_failed']) {
    const fields = () => ({ entity_url: 'http://127.0.0.1:1', observed_by: 'old' })
    await world.goodbye(await world.agent(reason, world.node(0), fields), reason)
    await world.pass(5)
    const watcher = await watcherIn(world, reason)
    await watcher.list(reason, 'ledger-1', 1)
    watcher.kill()
    await world.pass(10)
    const { health, routes } = await look(world, reason)
    assert.deepEqual([health, routes], ['unknown 0/1', [1]], reason)
  }
})

test('W1: after a planned stop, the next instance of a declared service has its time to start', async () => {
  const world = await World.start(1)
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  const old = await world.instance(service, node)
  await world.pass(60)
  await world.goodbye(old)
  await world.goodbye(
    await world.instance(service, node, { verdict: { state: 'starting', start_seconds: 90 } }),
    'check_failed',
  )
  await world.pass(80)
  assert.deepEqual(world.take(), [])
  await world.pass(30)
  assert.ok(told(world).some(({ type }) => type === 'service.down'))
})
