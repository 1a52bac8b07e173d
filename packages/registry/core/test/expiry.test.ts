/** Expiry of silent entities, and the effect of stalls on it (L5). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { encodeDelta } from '@rollcall/protocol'
import { Client, clusterWith, passBeating } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'

const THRESHOLD_MS = 300_000

describe('silence', () => {
  test('L5: makes an entity inactive on all nodes once, within a second after the threshold', () => {
    const cluster = new Cluster({ count: 3 })
    const client = clusterWith(cluster)
    client.beat()
    const transitions: string[] = []
    for (const node of cluster.nodes) {
      const before = node.onEffects
      node.onEffects = (effects) => {
        for (const { kind, reason } of effects.transitions) transitions.push(`${kind} ${reason}`)
        before(effects)
      }
    }
    cluster.pass(THRESHOLD_MS - 1_000)
    for (const node of cluster.nodes) assert.equal(node.shown(client.id), 'active')
    assert.deepEqual(transitions, [])
    cluster.pass(2_000)
    for (const node of cluster.nodes) assert.equal(node.shown(client.id), 'inactive')
    cluster.pass(THRESHOLD_MS)
    assert.deepEqual(transitions, Array(3).fill('inactive silence'))
  })

  test('Liveness that lies, L3: is never reported for an entity that sends every beat, over many thresholds and on any node', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    client.beat()
    const transitions: string[] = []
    for (const node of cluster.nodes) {
      const before = node.onEffects
      node.onEffects = (effects) => {
        transitions.push(...effects.transitions.map(({ kind }) => kind))
        before(effects)
      }
    }
    passBeating(cluster, 5 * THRESHOLD_MS, [client], () => {
      for (const node of cluster.nodes) assert.equal(node.shown(client.id), 'active')
    })
    assert.deepEqual(transitions, [])
  })

  test('L5: of many entities at once has a limited cost per tick, and needs 24 bytes of gossip per entity', () => {
    const cluster = new Cluster({ count: 1 })
    const node = cluster.at(0)
    const many = Array.from({ length: 70 }, (_, i) => new Client({ cluster, node, owner: ownerOf(`many ${i}`) }))
    for (const client of many) {
      client.register()
      client.beat()
    }
    cluster.pass(THRESHOLD_MS - 1_000)
    cluster.jump(1_000)
    const ticks = [node.tick(), node.tick(), node.tick()]
    assert.deepEqual(
      ticks.map(({ publish, transitions, isUnfinished }) => [publish.length, transitions.length, isUnfinished]),
      [
        [32, 32, true],
        [32, 32, true],
        [6, 6, false],
      ],
      'the next tick comes at once while something is due',
    )
    for (const delta of ticks.flatMap(({ publish }) => publish)) assert.ok(encodeDelta(delta).length <= 30)
  })
})

describe('a stall', () => {
  test('L5a: of ten minutes makes no entity inactive on this node, and is reported', () => {
    const cluster = new Cluster({ count: 1 })
    const client = clusterWith(cluster)
    client.beat()
    cluster.pass(200_000)
    cluster.jump(600_000)
    const effects = cluster.at(0).tick()
    assert.equal(cluster.at(0).shown(client.id), 'active')
    assert.deepEqual(effects.notices, [{ type: 'late', lateMs: 599_000 }])
    cluster.pass(98_000)
    assert.equal(cluster.at(0).shown(client.id), 'active')
    cluster.pass(2_000)
    assert.equal(cluster.at(0).shown(client.id), 'inactive')
  })

  test('L5a: does not shorten the time that a node has after a start', () => {
    const cluster = new Cluster({ count: 1 })
    const { state } = cluster.at(0)
    const untilMs = state.lastStepMs + 600_000
    state.holdLeases(untilMs)
    cluster.jump(60_000)
    assert.deepEqual(
      cluster
        .at(0)
        .tick()
        .notices.map(({ type }) => type),
      ['late'],
    )
    assert.equal(state.leasesHeldUntilMs, untilMs)
  })

  test('L5a: of half the threshold holds leases for 10 s, also if the interval is shorter', () => {
    const heldAfter = (stallMs) => {
      const cluster = new Cluster({ count: 1 })
      const { state } = cluster.at(0)
      Object.assign(state, { settings: { ...state.settings, intervalMs: 1_000, thresholdMs: 20_000 } })
      cluster.jump(stallMs)
      cluster.at(0).tick()
      return state.leasesHeldUntilMs - state.lastStepMs
    }
    assert.deepEqual([heldAfter(6_000), heldAfter(15_000)], [1_000, 10_000])
  })

  test('L5a: extends deadlines before the first event is processed, whether a beat or a message', () => {
    for (const first of ['beat', 'flush'] as const) {
      const cluster = new Cluster({ count: 1 })
      const client = clusterWith(cluster)
      const other = new Client({ cluster, node: cluster.at(0), owner: ownerOf('other') })
      other.register()
      other.beat()
      client.beat()
      cluster.pass(1_000)
      cluster.jump(600_000)
      if (first === 'beat') other.beat()
      else cluster.at(0).step({ type: 'flush', isLast: false })
      cluster.pass(1_000)
      assert.equal(cluster.at(0).shown(client.id), 'active', first)
    }
  })

  test('L5: of ten minutes can make entities inactive on other nodes until the next beat', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    cluster.pass(10_000)
    cluster.stop(one)
    cluster.pass(600_000)
    assert.equal(two.shown(client.id), 'inactive')
    cluster.wake(one)
    cluster.pass(10_000)
    assert.equal(one.shown(client.id), 'active')
    client.beat()
    cluster.pass(3_000)
    assert.deepEqual([one.shown(client.id), two.shown(client.id)], ['active', 'active'])
    assert.ok(cluster.converged())
  })
})
