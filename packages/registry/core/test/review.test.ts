/** Histories that broke earlier versions of the rules. Those that concern a single rule are tested with that rule. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { entryDelta } from '@rollcall/protocol'
import { Client, clusterWith, passBeating } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { recordOf } from './support/entries.ts'
import { ownerOf } from './support/keys.ts'
import type { TestNode } from './support/node.ts'
import { deregistration, registration } from './support/operations.ts'
import { SETTINGS } from './support/settings.ts'
import { unwrap } from './support/unwrap.ts'

const SHORT = { ...SETTINGS, forgetMs: 1_200_000 }
const THRESHOLD_MS = 300_000

const started = (count: number): { cluster: Cluster; client: Client } => {
  const cluster = new Cluster({ count, settings: SHORT })
  return { cluster, client: clusterWith(cluster) }
}

const register = (client: Client, node: TestNode): void => {
  client.cluster.jump(1)
  unwrap(node.operation({ type: 'register', operation: registration(client.owner, client.nowMs) }))
}

const deregister = (client: Client, node: TestNode): void => {
  client.cluster.jump(1)
  unwrap(node.operation({ type: 'deregister', id: client.id, operation: deregistration(client.owner, client.nowMs) }))
}

const kinds = (cluster: Cluster, client: Client): (string | undefined)[] =>
  cluster.nodes.map((node) => node.entry(client.id)?.kind)

const shown = (cluster: Cluster, client: Client): (string | undefined)[] =>
  cluster.nodes.map((node) => node.shown(client.id))

describe('no acknowledged operation is lost', () => {
  test('M1: a registration on a node that did not receive the deregistration', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    cluster.cut(one, two)
    deregister(client, one)
    cluster.pass(240_000)
    // Node 1 received neither of them and lost its disk, so this is the first registration it knows.
    two.wipe()
    register(client, two)
    cluster.heal()
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['record', 'record'])
    assert.ok(cluster.converged())
  })

  test('M1: a registration after other operations on the other side of a partition', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    deregister(client, one)
    cluster.syncAll()
    cluster.cut(one, two)
    register(client, one)
    deregister(client, one)
    cluster.pass(60_000)
    register(client, two)
    cluster.heal()
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['record', 'record'])
  })

  test('M1: a deregistration on a node that knows only an earlier registration', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    cluster.cut(one, two)
    deregister(client, one)
    register(client, one)
    cluster.pass(60_000)
    deregister(client, two)
    cluster.heal()
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
  })

  test('T2: a deregistration on a node that was isolated until it had forgotten the others', () => {
    const { cluster, client } = started(3)
    const alone = cluster.at(1)
    cluster.isolate(alone)
    cluster.pass(60_000)
    deregister(client, alone)
    cluster.pass(SHORT.forgetMs)
    assert.deepEqual(kinds(cluster, client), ['record', 'tombstone', 'record'])
    cluster.heal()
    cluster.syncAll()
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone', 'tombstone'])
    assert.ok(cluster.converged())
  })

  test('T2: registrations of other owners while an isolated node had a deregistration', () => {
    const { cluster, client } = started(2)
    const other = new Client({ cluster, node: cluster.at(0), owner: ownerOf('other') })
    const [one, two] = [cluster.at(0), cluster.at(1)]
    cluster.cut(one, two)
    other.register()
    cluster.pass(1_000)
    deregister(client, two)
    cluster.pass(SHORT.forgetMs)
    assert.deepEqual([two.entry(client.id)?.kind, one.entry(other.id)?.kind], ['tombstone', 'record'])
    cluster.heal()
    cluster.syncAll()
    assert.deepEqual(
      [kinds(cluster, client), kinds(cluster, other)],
      [
        ['tombstone', 'tombstone'],
        ['record', 'record'],
      ],
    )
    assert.ok(cluster.converged())
  })
})

describe('deregistered entities do not return', () => {
  test('T2: through a new node that first connects to a node that was absent', () => {
    const { cluster, client } = started(3)
    const [one, fresh, absent] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    cluster.isolate(absent)
    deregister(client, one)
    cluster.pass(SHORT.forgetMs)
    fresh.wipe(false)
    cluster.heal()
    cluster.sync(fresh, absent)
    assert.equal(fresh.entry(client.id)?.kind, 'record')
    cluster.sync(fresh, one)
    assert.equal(fresh.entry(client.id)?.kind, 'tombstone')
    cluster.sync(absent, one)
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone', 'tombstone'])
    assert.ok(cluster.converged())
  })

  test('T2: through beats at a node that did not receive the deregistration', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.connect(two)
    client.beat()
    cluster.cut(one, two)
    deregister(client, one)
    passBeating(cluster, SHORT.forgetMs, [client])
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'record'])
    cluster.heal()
    cluster.pass(31_000)
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
    assert.equal(client.beat().outcome, 'deregistered')
  })

  test('Zombies, T2: after a short or a long absence of a node', () => {
    for (const awayMs of [600_000, 10 * SHORT.forgetMs]) {
      const { cluster, client } = started(2)
      const [one, two] = [cluster.at(0), cluster.at(1)]
      client.beat()
      cluster.cut(one, two)
      deregister(client, one)
      cluster.pass(awayMs)
      cluster.heal()
      for (const message of cluster.sent) for (const node of cluster.nodes) cluster.replay(message, node)
      cluster.syncAll()
      for (const message of cluster.sent) for (const node of cluster.nodes) cluster.replay(message, node)
      assert.deepEqual(
        shown(cluster, client).filter((one) => one === 'active' || one === 'inactive'),
        [],
        `${awayMs} ms`,
      )
      assert.ok(cluster.converged())
      register(client, two)
      client.connect(one)
      client.beat()
      assert.deepEqual(shown(cluster, client), ['active', 'active'], 'a new registration still works')
    }
  })
})

describe('all nodes converge', () => {
  test('M4: after two registrations with the same time', () => {
    const { cluster } = started(2)
    const owner = ownerOf('twice')
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const registeredAtMs = Math.floor(one.wallMs)
    for (const [node, name] of [
      [one, 'first'],
      [two, 'second'],
    ] as const) {
      const record = recordOf(owner, { registeredAtMs, name })
      node.step({ type: 'deltas', deltas: [entryDelta(record)], from: one.id, source: 'sync' })
    }
    assert.ok(!cluster.converged(), 'the digest must differ while the bytes differ')
    cluster.syncAll()
    assert.ok(cluster.converged())
  })

  test('L3: on an active entity whose former home node fails right after it moved', () => {
    const { cluster, client } = started(3)
    passBeating(cluster, 120_000, [client])
    client.beat()
    client.connect(cluster.at(1))
    cluster.jump(1_000)
    client.beat()
    cluster.stop(cluster.at(0))
    passBeating(cluster, 3 * THRESHOLD_MS, [client], () => {
      assert.deepEqual([cluster.at(1).shown(client.id), cluster.at(2).shown(client.id)], ['active', 'active'])
    })
    assert.ok(cluster.converged())
  })

  test('L4, L7: on an activation that was gossiped but lost in a crash', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    cluster.maintain()
    cluster.pass(1_000)
    client.beat()
    assert.equal(two.shown(client.id), 'active')
    one.restart(10)
    assert.equal(one.shown(client.id), 'inactive', 'the activation is lost')
    cluster.syncAll()
    assert.deepEqual(shown(cluster, client), ['active', 'active'])
    cluster.pass(THRESHOLD_MS + 122_000)
    assert.deepEqual(shown(cluster, client), ['inactive', 'inactive'])
  })

  test('L2, L11: on an entity with the worst clock, at the fastest and at the slowest node', () => {
    const cluster = new Cluster({ count: 2, offsetsMs: [30_000, -30_000] })
    const client = clusterWith(cluster)
    const [fast, slow] = [cluster.at(0), cluster.at(1)]
    client.node = fast
    client.offsetMs = 60_000
    passBeating(cluster, 120_000, [client])
    client.connect(slow)
    client.offsetMs = -60_000
    passBeating(cluster, 2 * THRESHOLD_MS, [client], () => {
      assert.deepEqual(shown(cluster, client), ['active', 'active'])
    })
  })
})
