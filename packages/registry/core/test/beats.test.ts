/** Acceptance of beats and their effect on the entity (L1, L2). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { entryDelta } from '@rollcall/protocol'
import { documentedBeat, goodbye, nativeBeat, zyndBeat } from './support/beats.ts'
import { type Client, clusterWith } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'
import type { TestNode } from './support/node.ts'
import { deregistration, registration } from './support/operations.ts'
import { unwrap } from './support/unwrap.ts'

const owner = ownerOf('e')
const SKEW_MS = 60_000

const alone = (settings: Partial<Cluster['settings']> = {}): { cluster: Cluster; node: TestNode; client: Client } => {
  const base = new Cluster({ count: 1 })
  const cluster = new Cluster({ count: 1, settings: { ...base.settings, ...settings } })
  return { cluster, node: cluster.at(0), client: clusterWith(cluster) }
}

describe('the status of an entity', () => {
  test('L1: is inactive after registration, active after the first beat, and ends with a deregistration', () => {
    const { node, client } = alone()
    assert.equal(node.shown(owner.id), 'inactive')
    const { outcome, status, effects } = client.beat()
    assert.deepEqual([outcome, status, node.shown(owner.id)], ['accepted', 'active', 'active'])
    const [note] = effects.transitions
    assert.deepEqual([note?.kind, note?.from, note?.to, note?.reason], ['active', 'inactive', 'active', 'beat'])
    client.cluster.jump(1)
    const end = node.step({
      type: 'deregister',
      token: 1,
      id: owner.id,
      operation: deregistration(owner, client.nowMs),
    })
    assert.equal(node.shown(owner.id), 'tombstone')
    assert.deepEqual(end.revoke, [{ id: owner.id, reason: 'deregistered' }])
  })

  test('L1a: is not changed to active by an update or a registration', () => {
    const { cluster, node, client } = alone()
    client.beat()
    cluster.jump(1)
    unwrap(node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, client.nowMs) }))
    cluster.jump(1)
    unwrap(node.operation({ type: 'register', operation: registration(owner, client.nowMs) }))
    assert.equal(node.shown(owner.id), 'inactive')
  })

  test('L2, L9: is reported for beats of unregistered and deregistered entities', () => {
    const { cluster, node, client } = alone()
    const stranger = ownerOf('stranger')
    assert.equal(node.beat(stranger.id, nativeBeat(stranger, node.id, node.wallMs)).outcome, 'not_found')
    unwrap(
      node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, cluster.time.wallMs + 1) }),
    )
    cluster.jump(10)
    const { outcome, status } = client.beat()
    assert.deepEqual([outcome, status], ['deregistered', 'inactive'])
    assert.equal(node.state.entities.size, 1, 'a beat of an unknown entity leaves no state')
  })
})

describe('a beat', () => {
  test('L2: is accepted if its time is within the skew of the node’s clock, to the millisecond', () => {
    for (const [offMs, outcome] of [
      [SKEW_MS, 'accepted'],
      [SKEW_MS + 1, 'skew'],
      [-SKEW_MS, 'accepted'],
      [-SKEW_MS - 1, 'skew'],
    ] as const) {
      const { node } = alone()
      assert.equal(node.beat(owner.id, nativeBeat(owner, node.id, node.wallMs + offMs)).outcome, outcome, `${offMs} ms`)
      assert.equal(node.shown(owner.id), outcome === 'accepted' ? 'active' : 'inactive')
    }
  })

  test('L2a: is a duplicate if its time is known, stale if it is older, and changes nothing in both cases', () => {
    const { cluster, node, client } = alone()
    client.beat()
    const digest = node.digest()
    const deadline = node.state.deadlines.deadlineMs(owner.id)
    cluster.jump(1_000)
    for (const [ms, outcome] of [
      [client.nowMs - 1_000, 'duplicate'],
      [client.nowMs - 1_001, 'stale'],
    ] as const) {
      const answer = node.beat(owner.id, nativeBeat(owner, node.id, ms))
      assert.deepEqual([answer.outcome, answer.status], [outcome, 'active'])
      assert.deepEqual(answer.effects.store, [])
      assert.deepEqual(answer.effects.publish, [])
    }
    assert.equal(node.digest(), digest)
    assert.equal(node.state.deadlines.deadlineMs(owner.id), deadline)
  })

  test('L2: does not reactivate a silent entity when replayed', () => {
    const { cluster, node, client } = alone()
    client.form = 'zynd'
    const beat = zyndBeat(owner, client.nowMs + SKEW_MS)
    assert.equal(node.beat(owner.id, beat).outcome, 'accepted')
    cluster.pass(301_000)
    assert.equal(node.shown(owner.id), 'inactive')
    assert.equal(node.beat(owner.id, beat).outcome, 'skew')
  })

  test('L2: is compared with the newest known beat, even if that was not gossiped', () => {
    const { cluster, node, client } = alone()
    client.beat()
    const announced = node.digest()
    cluster.jump(30_000)
    client.beat()
    assert.equal(node.digest(), announced, 'the second beat is not gossiped')
    assert.equal(node.beat(owner.id, zyndBeat(owner, client.nowMs - 10_000)).outcome, 'stale')
  })

  test('L2: is compared with the newest known beat, even if that came from another node', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    client.form = 'zynd'
    const beat = zyndBeat(owner, client.nowMs)
    client.beat()
    assert.equal(cluster.at(1).shown(owner.id), 'active')
    assert.equal(cluster.at(1).beat(owner.id, beat).outcome, 'duplicate')
    assert.equal(cluster.at(1).beat(owner.id, zyndBeat(owner, client.nowMs - 1)).outcome, 'stale')
  })

  test('L2: activates nothing when replayed after a deregistration and a registration', () => {
    const { cluster, node, client } = alone()
    client.form = 'zynd'
    const beat = zyndBeat(owner, client.nowMs)
    client.beat()
    unwrap(
      node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, cluster.time.wallMs + 1) }),
    )
    assert.equal(node.beat(owner.id, beat).outcome, 'deregistered')
    cluster.jump(1_000)
    unwrap(node.operation({ type: 'register', operation: registration(owner, cluster.time.wallMs + 2) }))
    for (const at of [0, 20_000, 39_000]) {
      cluster.pass(at)
      assert.equal(node.beat(owner.id, beat).outcome, 'duplicate')
      assert.equal(node.shown(owner.id), 'inactive')
    }
    assert.equal(client.beat().outcome, 'accepted')
    assert.equal(node.shown(owner.id), 'active')
  })

  test('L2: activates nothing on a node that received both operations from another node', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const beat = zyndBeat(owner, client.nowMs)
    one.beat(owner.id, beat)
    unwrap(
      one.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, cluster.time.wallMs + 1) }),
    )
    unwrap(one.operation({ type: 'register', operation: registration(owner, cluster.time.wallMs + 2) }))
    assert.equal(two.entry(owner.id)?.kind, 'record')
    assert.equal(two.beat(owner.id, beat).outcome, 'duplicate')
    assert.equal(two.shown(owner.id), 'inactive')
  })

  test('L10: is accepted in each of the three forms and gossiped with its signature', () => {
    for (const make of [
      (node: TestNode) => nativeBeat(owner, node.id, node.wallMs),
      (node: TestNode) => zyndBeat(owner, node.wallMs),
      (node: TestNode) => documentedBeat(owner, node.wallMs),
    ]) {
      const cluster = new Cluster({ count: 2 })
      clusterWith(cluster)
      const [one, two] = [cluster.at(0), cluster.at(1)]
      assert.equal(one.beat(owner.id, make(one)).outcome, 'accepted')
      assert.equal(two.shown(owner.id), 'active')
    }
  })

  test('L10a: is rejected in forms that can be replayed if these are disabled', () => {
    const { node } = alone({ zyndSignatures: false })
    assert.equal(node.beat(owner.id, zyndBeat(owner, node.wallMs)).outcome, 'signature_invalid')
    assert.equal(node.beat(owner.id, documentedBeat(owner, node.wallMs)).outcome, 'signature_invalid')
    assert.equal(node.beat(owner.id, nativeBeat(owner, node.id, node.wallMs)).outcome, 'accepted')
  })

  test('L10: is rejected if it is bound to another node', () => {
    const cluster = new Cluster({ count: 2 })
    clusterWith(cluster)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const captured = nativeBeat(owner, two.id, two.wallMs)
    assert.equal(one.beat(owner.id, captured).outcome, 'signature_invalid')
    assert.equal(one.shown(owner.id), 'inactive')
  })

  test('Liveness that lies, L2: extends the deadline from its time of acceptance, not from its own time', () => {
    for (const offMs of [-50_000, 0, 50_000]) {
      const { cluster, node, client } = alone()
      client.offsetMs = offMs
      client.beat()
      cluster.pass(299_000)
      assert.equal(node.shown(owner.id), 'active', `${offMs} ms`)
      cluster.pass(2_000)
      assert.equal(node.shown(owner.id), 'inactive', `${offMs} ms`)
    }
  })

  test('L3c: is written to the store only if it is gossiped', () => {
    const { cluster, client } = alone()
    client.beat()
    const writes = Array.from({ length: 12 }, () => {
      cluster.jump(27_000)
      const { store } = client.beat().effects
      cluster.jump(3_000)
      return store.length + cluster.at(0).tick().store.length
    })
    assert.deepEqual(new Set(writes), new Set([0, 1]))
    assert.equal(
      writes.reduce((sum, count) => sum + count),
      3,
      'one write in each renewal period of 120 s',
    )
  })

  test('S4: is rejected by a new node until it is ready', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    two.wipe(false)
    const entry = one.entry(client.id)
    assert.ok(entry)
    two.step({ type: 'deltas', deltas: [entryDelta(entry)], from: one.id, source: 'sync' })
    client.connect(two)
    const { outcome, effects } = client.beat()
    assert.deepEqual([outcome, effects.publish, two.shown(client.id)], ['storage_error', [], 'inactive'])
    cluster.sync(one, two)
    two.step({ type: 'ready' })
    assert.equal(client.beat().outcome, 'accepted')
  })

  test('L10: keeps the last health report if it has none', () => {
    const { cluster, node, client } = alone()
    const said = { type: 'beat', token: 1, id: owner.id, sessionId: 1, address: 'here' } as const
    node.step({ ...said, beat: zyndBeat(owner, client.nowMs), health: { load: 1 } })
    cluster.jump(1_000)
    node.step({ ...said, beat: zyndBeat(owner, client.nowMs) })
    assert.deepEqual(node.state.entities.get(owner.id)?.live.accepted?.health, { load: 1 })
  })
})

describe('a goodbye', () => {
  test('I3, L1: is signed by the entity and makes it inactive on all nodes immediately', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    client.beat()
    cluster.jump(1_000)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const { outcome, status, effects } = one.beat(owner.id, goodbye(owner, one.id, client.nowMs))
    assert.deepEqual([outcome, status], ['accepted', 'inactive'])
    assert.equal(effects.transitions[0]?.reason, 'goodbye')
    assert.deepEqual([one.shown(owner.id), two.shown(owner.id)], ['inactive', 'inactive'])
    assert.deepEqual([one.state.leases.size, one.state.deadlines.size], [0, 0])
  })

  test('I3: counts as a beat: older beats have no effect afterwards, newer ones do', () => {
    const { cluster, node, client } = alone()
    client.beat()
    cluster.jump(1_000)
    node.beat(owner.id, goodbye(owner, node.id, client.nowMs))
    assert.equal(node.beat(owner.id, nativeBeat(owner, node.id, client.nowMs - 1)).outcome, 'stale')
    cluster.jump(1_000)
    assert.equal(client.beat().status, 'active')
  })

  test('L3b: is gossiped by a node that never received a beat of the entity', () => {
    const cluster = new Cluster({ count: 3 })
    const client = clusterWith(cluster)
    client.beat()
    cluster.jump(1_000)
    const two = cluster.at(1)
    two.beat(owner.id, goodbye(owner, two.id, client.nowMs))
    for (const node of cluster.nodes) assert.equal(node.shown(owner.id), 'inactive')
    assert.ok(cluster.converged())
  })

  test('L3: takes effect on all nodes even if it arrives before the activity of the entity is known', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    cluster.prompt = false
    client.connect(two)
    client.beat()
    cluster.jump(1_000)
    // Node 0 does not know yet that the entity is active when it receives the goodbye.
    assert.equal(one.beat(owner.id, goodbye(owner, one.id, client.nowMs)).outcome, 'accepted')
    cluster.prompt = true
    cluster.deliverAll()
    assert.deepEqual([one.shown(owner.id), two.shown(owner.id)], ['inactive', 'inactive'])
    assert.ok(cluster.converged())
  })

  test('L1: has no visible effect before the first beat', () => {
    const { node } = alone()
    const digest = node.digest()
    assert.equal(node.beat(owner.id, goodbye(owner, node.id, node.wallMs)).outcome, 'accepted')
    assert.deepEqual([node.shown(owner.id), node.digest()], ['inactive', digest])
  })
})
