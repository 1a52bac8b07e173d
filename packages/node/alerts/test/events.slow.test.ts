/** Which events there are, and which there are not. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FEATURE_NAMES } from '@rollcall/protocol'
import { secretKey } from '../../../registry/runtime/test/support/service.ts'
import { eventsOf, receiver, World } from './world.ts'

test('W1, W2: a killed agent is reported once between 30 and 40 s, and again when it has been back for 30 s', async () => {
  const world = await World.start(2)
  const agent = await world.agent('a', world.node(1))
  await world.pass(40)
  world.kill(agent)
  await world.pass(31)
  assert.deepEqual(world.take(), [])
  await world.pass(5)
  assert.deepEqual(world.take(), ['entity.down a'])
  await world.pass(270)
  await world.connect(agent, world.node(0))
  await world.pass(29)
  assert.deepEqual(world.take(), [])
  await world.pass(60)
  assert.deepEqual(world.take(), ['entity.up a'])
})

test('W1: a planned goodbye, a deregistration and a short loss of the connection cause nothing; a failed check does', async () => {
  const world = await World.start(2)
  const node = world.node(0)
  const [stops, leaves, blinks, fails] = [
    await world.agent('stops', node),
    await world.agent('leaves', node),
    await world.agent('blinks', node),
    await world.agent('fails', node),
  ]
  await world.goodbye(stops)
  await node.deregister(leaves)
  world.kill(leaves)
  world.kill(blinks)
  await world.goodbye(fails, 'check_failed')
  await world.pass(5)
  assert.equal(world.sent.flatMap(eventsOf)[0]?.reason, 'check_failed')
  await world.pass(20)
  await world.connect(blinks, node)
  await world.connect(stops, node)
  await world.pass(90)
  assert.deepEqual(world.take(), ['entity.down fails'])
})

test('W1: an agent that dies with its node is reported within 40 s with the node, and one that moves is not', async () => {
  const world = await World.start()
  await world.agent('dies', world.node(0))
  const moves = await world.agent('moves', world.node(0))
  const name = world.node(1).runtime?.nameOf(world.node(0).id)
  await world.pass(45)
  await world.crash(world.node(0))
  await world.connect(moves, world.node(1))
  await world.pass(39)
  assert.deepEqual(world.take(), [`entity.down dies, node.down ${name}`])
  await world.startAll()
  assert.deepEqual(world.take(), [`alert.ended ${name}`])
  await world.crash(world.node(0))
  await world.pass(39)
  assert.deepEqual(world.take(), [`node.down ${name}`])
})

test('W1: a node whose store fails is down once, until it can write again', async () => {
  const world = await World.start()
  const [node, name] = [world.node(0), world.node(1).runtime?.nameOf(world.node(0).id)]
  await world.pass(45)
  for (const _ of [1, 2]) {
    node.failWrites(true)
    await world.agent(`written ${world.nowMs}`, world.node(1))
    await world.pass(45)
    assert.deepEqual(world.take(), [`node.down ${name}`])
    await world.pass(120)
    node.failWrites(false)
    await world.pass(60)
    assert.deepEqual(world.take(), [`alert.ended ${name}`])
  }
})

test('W1: a node that announced its stop is not down, also for a node that restarts meanwhile', async () => {
  const world = await World.start()
  world.node(2).runtime?.drain()
  await world.pass(1)
  await world.crash(world.node(2))
  await world.pass(60)
  await world.crash(world.node(0))
  await world.startNode(world.node(0))
  await world.pass(90)
  assert.deepEqual(world.take(), [])
})

test('W1: a node that was stopped as planned is down after 15 minutes, until it returns', async () => {
  const world = await World.start(2)
  const [node, name] = [world.node(1), world.node(0).runtime.nameOf(world.node(1).id)]
  node.runtime.drain()
  await world.pass(1)
  await world.stop(node)
  await world.pass(880)
  assert.deepEqual(world.take(), [])
  await world.pass(60)
  assert.match(eventsOf(world.sent[0])[0].text, /stopped as planned, and has not returned/)
  assert.deepEqual(world.take(), [`node.down ${name}`])
  await world.startAll()
  assert.deepEqual(world.take(), [`alert.ended ${name}`])
})

test('W9: a rolling change of a setting alerts nobody, and one that stops halfway does', async () => {
  const world = await World.start()
  const restartWith = async (node, thresholdMs) => {
    node.runtime.drain()
    await world.pass(1)
    await world.stop(node)
    await world.pass(40)
    node.settings = { thresholdMs }
    await world.startAll(30)
  }
  for (const node of world.cluster.nodes) await restartWith(node, 400_000)
  assert.deepEqual(world.take(), [])
  await restartWith(world.cluster.node(2), 300_000)
  await world.pass(300)
  assert.deepEqual(world.take(), ['cluster.problem node-2'])
})

test('W9: while a node of 0.6.0 serves, which would word them wrongly in a retry, the new types are not sent', async () => {
  const world = await World.start()
  const { nodes } = world.cluster
  const members = () => nodes.flatMap(({ state }) => [...state.members.all()])
  const earlier = { get: () => FEATURE_NAMES.filter((name) => name !== 'failing'), set: () => {}, configurable: true }
  const changed = world.cluster.node(2)
  await world.stop(changed)
  changed.settings = { thresholdMs: 400_000 }
  await world.startAll(5)
  for (const member of members()) Object.defineProperty(member, 'supported', earlier)
  const agent = await world.agent('a', world.node(1))
  world.kill(agent)
  await world.pass(60)
  await world.node(1).deregister(agent)
  await world.pass(300)
  assert.deepEqual(world.take(), ['entity.down a'])
  for (const member of members()) Object.defineProperty(member, 'supported', { value: FEATURE_NAMES, writable: true })
  await world.pass(400)
  assert.deepEqual(world.take(), ['cluster.problem node-2'])
})

test('W1: a service is degraded, down and up with its instances, and a replaced instance does not count', async () => {
  const world = await World.start(2)
  const [service, node] = [await world.service('shop', 'pay'), world.node(1)]
  const [first, second] = [await world.instance(service, node), await world.instance(service, node)]
  await world.pass(70)
  world.kill(first)
  await world.pass(38)
  assert.deepEqual(world.take(), ['entity.down pay, service.degraded pay'])
  await world.goodbye(second, 'exited')
  await world.pass(5)
  assert.deepEqual(world.take(), ['entity.down pay, service.down pay'])
  const third = await world.instance(service, node)
  await world.instance(service, node)
  await world.pass(70)
  assert.deepEqual(world.take(), ['service.up pay'])
  world.kill(third)
  await world.pass(3)
  await world.instance(service, node)
  await world.pass(60)
  assert.deepEqual(world.take(), ['entity.down pay'])
})

test('W1: a planned sign-off alerts only if it leaves a service empty', async () => {
  const world = await World.start(1)
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  const [first, second] = [await world.instance(service, node), await world.instance(service, node)]
  await world.goodbye(first)
  await world.pass(40)
  await world.goodbye(second)
  await world.pass(10)
  const third = await world.instance(service, node)
  await world.pass(40)
  assert.deepEqual(world.take(), [])
  await world.goodbye(third)
  await world.pass(5)
  await node.deregister(third)
  await world.pass(35)
  assert.deepEqual(world.take(), ['service.stopped pay'])
  const fourth = await world.instance(service, node)
  await world.pass(40)
  await node.deregister(fourth)
  await world.pass(35)
  assert.deepEqual(world.take(), ['service.up pay', 'service.stopped pay'])
})

test('W1: a service is stopped if its last instance signs off and expires before the alert is due', async () => {
  const world = new World(1, [receiver('ops')])
  world.downAfterMs = 700_000
  await world.startAll(10)
  await world.goodbye(await world.instance(await world.service('shop', 'pay'), world.node(0)))
  await world.pass(690)
  assert.deepEqual(world.take(), [])
  await world.pass(15)
  assert.deepEqual(world.take(), ['service.stopped pay'])
})

/** Deregisters the only instance of a service, and restarts all nodes before the alert is due. */
const emptiedBeforeRestart = async () => {
  const world = await World.start(2)
  const service = await world.service('shop', 'pay')
  await world.service('idle', 'never-started')
  const instance = await world.instance(service, world.node(0))
  await world.pass(60)
  await world.node(0).deregister(instance)
  world.kill(instance)
  await world.pass(1)
  for (const node of world.cluster.nodes) await world.stop(node)
  await world.pass(120)
  await world.startAll()
  return { world, service }
}

test('W1: a service whose last instance left just before all nodes restarted is reported once', async () => {
  const { world } = await emptiedBeforeRestart()
  await world.pass(60)
  assert.deepEqual(world.take(), ['service.stopped pay'])
  for (const node of world.cluster.nodes) await world.crash(node)
  await world.startAll(200)
  assert.deepEqual(world.take(), [])
})

test('W1: after that restart, the next instance has the minute that its pauses may take', async () => {
  const { world, service } = await emptiedBeforeRestart()
  await world.instance(service, world.node(1))
  await world.pass(200)
  assert.deepEqual(world.take(), [])
})

test('W1: a degraded service that loses its instances before a restart waits for the next one too', async () => {
  const world = await World.start(1)
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  const [failed, last] = [await world.instance(service, node), await world.instance(service, node)]
  await world.goodbye(failed, 'exited')
  await world.pass(20)
  assert.deepEqual(world.take(), ['entity.down pay, service.degraded pay'])
  for (const instance of [failed, last]) await node.deregister(instance)
  world.kill(last)
  await world.stop(node)
  await world.startAll()
  assert.deepEqual(world.take(), ['alert.ended pay'], 'only the alert about the removed instance ends')
  await world.pass(60)
  assert.deepEqual(world.take(), ['service.stopped pay'])
})

test('W1: the end of an unchecked service survives a restart, however long it ran before the first receiver', async () => {
  const world = await World.start(1, [])
  const node = world.node(0)
  const unchecked = { observed_by: 'host', verdict: { state: 'not_checked' } }
  const instance = await world.instance(await world.service('shop', 'pay'), node, unchecked)
  await world.pass(60)
  world.receivers.set(node, [receiver('ops')])
  await world.stop(node)
  await world.startAll(5)
  await world.connect(instance, node)
  await world.pass(60)
  await node.deregister(instance)
  world.kill(instance)
  await world.stop(node)
  await world.startAll(120)
  assert.deepEqual(world.take(), ['service.stopped pay'])
})

test('W1: a node that missed the removal of a service does not report its successor as down', async () => {
  const world = await World.start(2)
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  const instance = await world.instance(service, node)
  await world.pass(60)
  await node.deregister(instance)
  world.kill(instance)
  await world.pass(10)
  await world.crash(world.node(1))
  const [{ services }, caller] = [node.registry, { requestId: 'r', address: '127.0.0.1' }]
  assert.ok((await world.cluster.until(services.remove(service.removal(world.nowMs), caller))).ok)
  await world.pass(60)
  assert.ok((await world.cluster.until(services.apply(service.creation(world.nowMs, secretKey(2)), caller))).ok)
  await world.startAll(200)
  assert.deepEqual(
    world.take().filter((message) => message.includes('service.')),
    [],
  )
})

test('W5: a service whose last instance was deregistered still has its labels', async () => {
  const world = await World.start(1, [receiver('ops', { labels: [{ key: 'env', value: 'prod' }] })])
  const instance = await world.instance(await world.service('shop', 'pay'), world.node(0), { labels: { env: 'prod' } })
  await world.pass(1)
  await world.node(0).deregister(instance)
  world.kill(instance)
  await world.pass(35)
  assert.deepEqual(world.take(), ['service.stopped pay'])
})

test('W2: a flapping agent is one message, and so is an instance in a crash loop', async () => {
  const world = await World.start(1)
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  const agent = await world.agent('flaps', node)
  for (let round = 0; round < 12; round++) {
    const instance = await world.instance(service, node)
    await world.pass(10)
    await world.goodbye(agent, 'check_failed')
    await world.goodbye(instance, 'exited')
    await world.pass(10)
    await world.connect(agent, node)
  }
  assert.deepEqual(world.take(), ['entity.down flaps, entity.down pay, service.down pay'])
  await world.pass(35)
  assert.deepEqual(world.take(), [[...Array(11).fill('entity.down pay'), 'entity.up flaps'].join(', ')])
  await world.goodbye(agent, 'check_failed')
  await world.pass(5)
  await world.connect(agent, node)
  await world.pass(55)
  assert.deepEqual(world.take(), ['entity.down flaps'], 'after a relapse, the recovery must last twice as long')
  await world.pass(10)
  assert.deepEqual(world.take(), ['entity.up flaps'])
})

test('W1: each change of tools is one event, also a change back, and a restart repeats none', async () => {
  const world = await World.start(2)
  const tools = (name: string) => ({ tools: [{ name, description: name }] })
  const agent = await world.agent('server', world.node(1), () => tools('read'))
  await world.pass(1)
  await world.node(1).update(agent, tools('write'))
  await world.cluster.pass(100)
  await world.node(1).update(agent, tools('read'))
  await world.pass(10)
  assert.deepEqual(world.take(), ['tools.changed server, tools.changed server'])
  await world.crash(world.node(0))
  await world.node(1).update(agent, tools('write'))
  await world.startAll(15)
  assert.deepEqual(world.take(), [], 'a third change waits for another message')
  await world.goodbye(agent, 'exited')
  await world.pass(10)
  assert.deepEqual(world.take(), ['entity.down server, tools.changed server'])
})

test('W1: deaths from before the first receiver are no news, nor is their end; a later receiver gets only later events', async () => {
  const world = await World.start(2, [])
  const [first, second] = [world.node(0), world.node(1)]
  const service = await world.service('shop', 'pay')
  const [old, recent] = [await world.agent('old', second), await world.agent('recent', second)]
  world.kill(old)
  await world.goodbye(await world.instance(service, second), 'exited')
  await world.goodbye(await world.instance(await world.service('depot', 'retired'), second))
  await world.pass(700)
  const restart = async (...names: string[]): Promise<void> => {
    world.receivers.set(
      first,
      names.map((name) => receiver(name)),
    )
    await world.crash(first)
    await world.startAll()
  }
  await restart('ops')
  await world.connect(old, second)
  world.kill(recent)
  await world.pass(60)
  assert.deepEqual(world.take(), ['entity.down recent'])
  await restart('ops', 'new')
  await world.connect(recent, second)
  await world.pass(60)
  assert.deepEqual([world.take(), world.take('new')], [['entity.up recent'], []])
})

test('W1: a node that missed planned goodbyes does not report them as deaths', async () => {
  const world = new World(2, [receiver('ops')])
  world.receivers.set(world.node(1), [])
  await world.startAll()
  const service = await world.service('shop', 'pay')
  const [stops, dies] = [await world.agent('stops', world.node(1)), await world.agent('dies', world.node(1))]
  const replaced = await world.instance(service, world.node(1))
  await world.pass(60)
  await world.crash(world.node(0))
  await world.instance(service, world.node(1))
  await world.goodbye(replaced)
  await world.goodbye(stops)
  world.kill(dies)
  await world.pass(1_200)
  await world.startAll()
  assert.deepEqual(world.take(), ['entity.down dies'])
})

test('W1: what died while all nodes were down is reported after the start, and what returns is not', async () => {
  const world = await World.start(2)
  const service = await world.service('shop', 'pay')
  await world.instance(service, world.node(0))
  await world.agent('dies', world.node(0))
  const returns = await world.agent('returns', world.node(1))
  await world.pass(60)
  for (const node of world.cluster.nodes) await world.crash(node)
  await world.pass(3_600)
  for (const node of world.cluster.nodes) await world.startNode(node)
  await world.pass(35)
  await world.connect(returns, world.node(1))
  await world.pass(60)
  assert.deepEqual(world.take(), ['entity.down dies, entity.down pay, service.down pay'])
})
