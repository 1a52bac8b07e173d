/** A node uses its system clock unless most members contradict it (C5, C6). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Client, clusterWith, passBeating } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'
import { registration } from './support/operations.ts'

const SKEW_MS = 60_000
const THRESHOLD_MS = 300_000
const HOUR_MS = 3_600_000

describe('a step of the system clock', () => {
  test('C5: changes no deadline of an entity that beats at this node', () => {
    for (const stepMs of [HOUR_MS, -HOUR_MS]) {
      const cluster = new Cluster({ count: 1 })
      const client = clusterWith(cluster)
      const node = cluster.at(0)
      // The registration must be older than the step. Otherwise it would be from the future afterwards (C7).
      cluster.jump(2 * HOUR_MS)
      node.tick()
      client.beat()
      cluster.pass(10_000)
      node.offsetMs = client.offsetMs = stepMs
      cluster.pass(1_000)
      // Removing a beat from the future also removes its effects.
      assert.equal(node.shown(client.id), stepMs > 0 ? 'active' : 'inactive')
      assert.equal(client.beat().outcome, 'accepted')
      cluster.pass(THRESHOLD_MS - 1_000)
      assert.equal(node.shown(client.id), 'active')
      cluster.pass(2_000)
      assert.equal(node.shown(client.id), 'inactive')
    }
  })

  test('C5: on all nodes of a machine after sleep causes no rejections from the first tick on', () => {
    for (const count of [1, 2, 3]) {
      const cluster = new Cluster({ count })
      const clients = cluster.nodes.map((node, i) => new Client({ cluster, node, owner: ownerOf(`sleeper ${i}`) }))
      for (const client of clients) client.register()
      cluster.syncAll()
      passBeating(cluster, 60_000, clients)
      for (const one of [...cluster.nodes, ...clients]) one.offsetMs = HOUR_MS
      cluster.pass(1_000)
      for (const node of cluster.nodes) for (const { id } of clients) assert.equal(node.shown(id), 'active')
      for (const client of clients) {
        assert.equal(client.beat().outcome, 'accepted', `${count} nodes`)
        const operation = registration(ownerOf(`new at ${client.id} of ${count}`), client.nowMs)
        assert.ok(client.node.operation({ type: 'register', operation }).ok)
      }
      passBeating(cluster, 2 * THRESHOLD_MS, clients, () => {
        for (const node of cluster.nodes) for (const { id } of clients) assert.equal(node.shown(id), 'active')
      })
    }
  })
})

describe('members with a different clock', () => {
  /** Clock offsets of other members, and whether node 0 must consider its own clock wrong. */
  const table: readonly { readonly offsetsMs: readonly number[]; readonly isWrong: boolean }[] = [
    { offsetsMs: [], isWrong: false },
    { offsetsMs: [HOUR_MS], isWrong: false },
    { offsetsMs: [HOUR_MS, 0], isWrong: false },
    { offsetsMs: [HOUR_MS, HOUR_MS], isWrong: true },
    { offsetsMs: [HOUR_MS, -HOUR_MS], isWrong: true },
    { offsetsMs: [SKEW_MS, -SKEW_MS], isWrong: false },
    { offsetsMs: [SKEW_MS + 1, -SKEW_MS - 1], isWrong: true },
    { offsetsMs: [HOUR_MS, HOUR_MS, 0], isWrong: false },
    { offsetsMs: [HOUR_MS, HOUR_MS, HOUR_MS, 0], isWrong: true },
  ]
  for (const { offsetsMs, isWrong } of table) {
    test(`C6: offsets of [${offsetsMs.join(', ')}] ms ${isWrong ? 'are' : 'are not'} a majority against the node`, () => {
      const cluster = new Cluster({ count: 1 + offsetsMs.length, offsetsMs: [0, ...offsetsMs] })
      const node = cluster.at(0)
      cluster.tellStatus()
      const { notices } = node.tick()
      assert.deepEqual(notices, isWrong ? [{ type: 'clock_wrong' }] : [])
      const operation = registration(ownerOf('asks'), node.wallMs)
      const answer = node.operation({ type: 'register', operation })
      assert.equal(answer.ok ? 'ok' : answer.code, isWrong ? 'node_not_ready' : 'ok')
    })
  }

  test('C6, L5: do not extend the deadline of a beat that arrives once the clock is right again', () => {
    const cluster = new Cluster({ count: 3 })
    const client = clusterWith(cluster)
    const node = cluster.at(0)
    client.beat()
    node.offsetMs = HOUR_MS
    cluster.pass(THRESHOLD_MS / 2)
    assert.notEqual(node.state.clockWrongSinceMs, undefined)
    node.offsetMs = 0
    assert.equal(client.beat().outcome, 'accepted')
    cluster.pass(THRESHOLD_MS + 2_000)
    assert.equal(node.shown(client.id), 'inactive')
  })

  test('C6a: count while they are reachable, and only by a status received over a connection', () => {
    const cluster = new Cluster({ count: 3, offsetsMs: [0, HOUR_MS, HOUR_MS] })
    const [node, one, two] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    for (const peer of [one, two])
      node.step({ type: 'status', certifiedAtMs: 0, origin: peer.id, status: peer.status(), isConnected: peer === one })
    assert.deepEqual(node.tick().notices, [])
    node.step({ type: 'status', certifiedAtMs: 0, origin: two.id, status: two.status(), isConnected: true })
    assert.deepEqual(node.tick().notices, [{ type: 'clock_wrong' }])
    for (const peer of [one, two]) cluster.stop(peer)
    cluster.pass(20_000)
    assert.equal(node.state.clockWrongSinceMs, undefined)
  })

  test('C6: have no effect through replayed older statuses', () => {
    const cluster = new Cluster({ count: 3 })
    const [node, one, two] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    const old = [one, two].map((peer) => ({ origin: peer.id, status: peer.status({ name: 'old' }) }))
    cluster.pass(HOUR_MS / 12)
    const held = (): unknown => [...node.state.members.all()].map((member) => ({ ...member }))
    const before = held()
    for (const { origin, status } of old)
      node.step({ type: 'status', certifiedAtMs: 0, origin, status, isConnected: true })
    assert.deepEqual(held(), before)
    // Every status of an earlier run is older than those of the next run, whatever its sequence number.
    one.restart()
    const status = one.status()
    node.step({ type: 'status', certifiedAtMs: 0, origin: one.id, status, isConnected: true })
    node.step({
      type: 'status',
      certifiedAtMs: 0,
      origin: one.id,
      status: { ...status, run: status.run - 1, sequence: 1e9 },
      isConnected: true,
    })
    assert.equal(node.state.members.get(one.id)?.status, status)
  })
})

describe('a node with a wrong clock', () => {
  for (const offsetMs of [HOUR_MS, -HOUR_MS]) {
    test(`C6, C6b: accepts nothing, changes no status and recovers automatically if the offset is ${offsetMs} ms`, () => {
      const cluster = new Cluster({ count: 3 })
      const node = cluster.at(0)
      const here = clusterWith(cluster)
      const there = new Client({ cluster, node: cluster.at(1), owner: ownerOf('there') })
      const gone = new Client({ cluster, node: cluster.at(2), owner: ownerOf('gone') })
      for (const client of [there, gone]) client.register()
      const shown = (): unknown[] => [here, there, gone].map(({ id }) => node.shown(id))
      passBeating(cluster, 60_000, [here, there, gone])
      node.offsetMs = offsetMs
      passBeating(cluster, 2 * THRESHOLD_MS, [there], () => assert.deepEqual(shown(), ['active', 'active', 'active']))
      assert.equal(here.beat().outcome, 'storage_error')
      for (const nowMs of [here.nowMs, node.wallMs]) {
        const answer = node.operation({ type: 'register', operation: registration(ownerOf('new'), nowMs) })
        assert.equal(answer.ok || answer.code, 'node_not_ready')
      }
      node.offsetMs = 0
      assert.deepEqual(node.tick().notices, [{ type: 'clock_right' }, { type: 'clock_step', stepMs: -offsetMs }])
      cluster.pass(1_000)
      assert.equal(node.shown(here.id), 'active', 'its beats were rejected, so it was not silent')
      assert.equal(here.beat().outcome, 'accepted')
      passBeating(cluster, 60_000, [here, there])
      for (const one of cluster.nodes)
        assert.deepEqual(
          [here, there, gone].map(({ id }) => one.shown(id)),
          ['active', 'active', 'inactive'],
        )
    })
  }
})
