/** The alert about services to which no call passes, at the default times. The module `calls` is played. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventsOf, receiver, World } from './world.ts'

const NO_TUNNEL = { reason: 'no_tunnel', cause: 'its watcher has no tunnel to a node', remedy: 'Give it a token.' }

const start = async () => {
  const world = new World(2, [receiver('ops')])
  const services = []
  /** The nodes that know no tunnel. */
  const blind = new Set()
  const state = { isOffered: true }
  world.callsAt = (node) => ({
    stateOf: () => (state.isOffered ? { callable: !blind.has(node) } : undefined),
    blocked: () =>
      (blind.has(node) && state.isOffered ? services : []).map(({ id }) => ({
        service: node.registry.catalog.get(id),
        entities: [],
        obstacle: NO_TUNNEL,
        origin: 'tunnel',
      })),
    awaitingApproval: () => 'off',
    passesAtPeers: async () => world.cluster.nodes.some((peer) => peer !== node && !blind.has(peer)),
  })
  await world.startAll(10)
  services.push(await world.service('shop', 'pay'), await world.service('mall', 'stock'))
  const after = async (seconds) => {
    const from = world.sent.length
    await world.pass(seconds)
    return world.sent
      .slice(from)
      .flatMap(eventsOf)
      .map(({ text }) => text)
  }
  const cut = (...turns) => {
    for (const turn of turns) blind.add(world.node(turn))
  }
  await world.pass(50)
  return { world, services, blind, state, after, cut }
}

const DOWN = 'No call passes to shop/pay and 1 more service: its watcher has no tunnel to a node. Give it a token.'

test('W7: a tunnel that is lost for 30 s is one alert within 40 s, and its return another', async () => {
  const { blind, after, cut } = await start()
  cut(0, 1)
  assert.deepEqual(await after(25), [])
  blind.clear()
  assert.deepEqual(await after(60), [])
  cut(0, 1)
  assert.deepEqual(await after(40), [DOWN])
  assert.deepEqual(await after(120), [])
  blind.clear()
  assert.deepEqual(await after(40), ['Calls pass to shop/pay and 1 more service again'])
})

test('W7: a node that alone lacks the tunnel reports nothing', async () => {
  const { after, cut } = await start()
  cut(0)
  assert.deepEqual(await after(120), [])
})

test('W7: the mute of one service does not hide the others, and a withdrawn offer is no recovery', async () => {
  const { world, services, state, after, cut } = await start()
  await world.cluster.until(world.alerts(0).mute(services[0].id, { name: 'pay', forMs: 3_600_000, reason: '' }))
  cut(0, 1)
  assert.deepEqual(await after(40), [DOWN.replace('shop/pay', 'mall/stock')])
  state.isOffered = false
  assert.match((await after(120)).join(), /^This alert has ended: No call passes to mall\/stock[^,]*$/)
  state.isOffered = true
  assert.equal((await after(40)).length, 1)
})
