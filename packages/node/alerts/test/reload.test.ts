/** Receivers that change while the nodes run. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { receiver, World } from './world.ts'

const setAll = (world, ...receivers) => [0, 1].map((turn) => world.alerts(turn).setReceivers(receivers))
const fail = async (world, name, seconds = 40) => {
  world.kill(await world.agent(name, world.node(0)))
  await world.pass(seconds)
}

test('a waiting alert outlasts a change of the receivers, and new filters and secrets count', async () => {
  const world = await World.start(2)
  world.answer = () => ({ status: 500 })
  await fail(world, 'first')
  setAll(world)
  world.answer = () => ({ status: 204 })
  await world.pass(30)
  assert.deepEqual(world.take(), [])
  setAll(world, receiver('ops', { secret: 'whsec_AAAA' }), receiver('new'))
  await world.pass(30)
  assert.ok(world.sent.at(-1).headers['webhook-signature'])
  assert.deepEqual([world.take(), world.take('new')], [['entity.down first'], []])
  setAll(world, receiver('ops', { types: ['node.down'] }), receiver('new'))
  await fail(world, 'second')
  assert.deepEqual([world.take(), world.take('new')], [[], ['entity.down second']])
})

test('a node that gets a receiver late sends what waits, and not what has arrived', async () => {
  const world = await World.start(2)
  world.alerts(0).setReceivers([receiver('new')])
  await fail(world, 'first')
  world.answer = ({ node }) => ({ status: node === world.node(0) ? 500 : 204 })
  await fail(world, 'second')
  world.alerts(0).setReceivers([])
  world.alerts(1).setReceivers([receiver('new')])
  await world.pass(30)
  assert.deepEqual(world.take('new'), ['entity.down first', 'entity.down second'])
})

test('no peer repeats a message that is under way when its sender loses the receiver', async () => {
  const world = await World.start(2)
  world.answer = () => undefined
  await fail(world, 'first', 36)
  world.alerts(0).setReceivers([])
  await world.pass(8)
  assert.equal(world.sent.length, 1)
})
