/** The list, the alert and the uptime of a service say the same about its end. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeOf } from '../src/ledger/event-types.ts'
import { eventsOf, receiver, World } from './world.ts'

const start = async (receivers) => {
  const world = await World.start(1, receivers)
  const service = await world.service('shop', 'pay')
  const { catalog, history } = world.node(0).registry
  /** Waits for the alerts, and then tells whether another minute counts as down. */
  const surfaces = async () => {
    await world.pass(70)
    const alerts = world.sent.flatMap(eventsOf).filter(({ type }) => type.startsWith('service.'))
    world.take()
    const before = await history.summary(service.id)
    await world.pass(60)
    const falls = (await history.summary(service.id)).downMs > before.downMs
    return { state: catalog.health(service.id).is, alert: alerts.at(-1)?.type, falls, text: alerts.at(-1)?.text }
  }
  return { world, surfaces, instance: () => world.instance(service, world.node(0)) }
}

const STOPPED = {
  state: 'stopped',
  alert: 'service.stopped',
  falls: false,
  text: 'Service shop/pay is stopped: its last instance was shut down or removed',
}
const DOWN = {
  state: 'down',
  alert: 'service.down',
  falls: true,
  text: 'Service shop/pay is down: no instance is healthy; the last failure: it exited',
}

test('W1: a planned stop or a removal of the last instance is a stop everywhere', async () => {
  const { world, surfaces, instance } = await start()
  await world.goodbye(await instance())
  assert.deepEqual(await surfaces(), STOPPED)
  const next = await instance()
  assert.equal((await surfaces()).alert, 'service.up')
  await world.node(0).deregister(next)
  world.kill(next)
  assert.deepEqual(await surfaces(), STOPPED)
})

test('W1: a service whose other instance has failed is down everywhere, until that one is stopped too', async () => {
  const { world, surfaces, instance } = await start()
  const [failing, last] = [await instance(), await instance()]
  await world.goodbye(failing, 'exited')
  await world.pass(20)
  await world.goodbye(last)
  assert.deepEqual(await surfaces(), DOWN)
  const node = world.node(0)
  const goodbye = failing.beat(node.id, node.nowMs(), 'inactive', 'stopped')
  const source = { requestId: 'r', address: '127.0.0.1', session: node.session(failing) }
  await world.cluster.until(node.registry.heartbeats.receive(failing.id, goodbye, source))
  assert.deepEqual(await surfaces(), STOPPED)
})

test('W1: a stopped service whose next instance fails at once is down everywhere', async () => {
  const { world, surfaces, instance } = await start()
  await world.goodbye(await instance())
  assert.deepEqual(await surfaces(), STOPPED)
  await world.goodbye(await instance(), 'exited')
  assert.deepEqual(await surfaces(), DOWN)
})

test('W5: a filter for service.down still gets a stop, and Alertmanager gets it as a warning of its own', async () => {
  const { world, instance } = await start([
    receiver('pager', { types: ['service.down'] }),
    receiver('stops', { types: ['service.stopped'] }),
    receiver('manager', { format: 'alertmanager', types: ['service.down'] }),
  ])
  const got = async () => {
    await world.pass(40)
    const last = (name) => world.sent.findLast(({ to }) => to === name)
    const firing = JSON.parse(last('manager').body).filter(({ endsAt }) => Date.parse(endsAt) > world.nowMs)
    const types = ['pager', 'stops'].map((name) => last(name) && eventsOf(last(name)).at(-1).type)
    world.sent.length = 0
    return [...types, ...firing.map(({ labels }) => `${labels.alertname} ${labels.severity}`)]
  }
  await world.goodbye(await instance())
  assert.deepEqual(await got(), ['service.stopped', 'service.stopped', 'RollcallServiceStopped warning'])
  await world.goodbye(await instance(), 'exited')
  assert.deepEqual(await got(), ['service.down', undefined, 'RollcallServiceDown critical'])
})

test('W1: an outage that a node of 0.3.0 recorded with the reason of a later stop stays an outage', () => {
  const row = { type: 'service.down', reason: 'stopped', healthy: 0 }
  assert.deepEqual([typeOf({ ...row, failed: 1 }), typeOf({ ...row, failed: 0 })], ['service.down', 'service.stopped'])
})
