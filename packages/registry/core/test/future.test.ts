/** Data from the future is ignored, and removed from the node's own store (M6, C7). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Notice } from '@rollcall/core'
import { entryDelta } from '@rollcall/protocol'
import { removeFuture } from '../src/admission/withdraw.ts'
import { StepContext } from '../src/engine/step-context.ts'
import { zyndBeat } from './support/beats.ts'
import { Client, clusterWith } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { recordOf, tombstoneOf } from './support/entries.ts'
import { nodeKeys, ownerOf } from './support/keys.ts'
import type { TestNode } from './support/node.ts'
import { registration, update, zyndDeregister, zyndRegister, zyndUpdate } from './support/operations.ts'
import { unwrap } from './support/unwrap.ts'

const SKEW_MS = 60_000
const HOUR_MS = 3_600_000
const THRESHOLD_MS = 300_000

const started = (count = 2): { cluster: Cluster; client: Client } => {
  const cluster = new Cluster({ count })
  return { cluster, client: clusterWith(cluster) }
}

describe('data from the future', () => {
  test('M6: an operation is accepted up to two skews ahead, one for the owner and one for the accepting node', () => {
    const { cluster } = started()
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const limitMs = Math.floor(one.wallMs + 2 * SKEW_MS)
    for (const [timeMs, rejected] of [
      [limitMs, false],
      [limitMs + 1, true],
    ] as const) {
      const owners = ['born', 'updated', 'dead', 'zynd'].map((label) => ownerOf(`${label} ${timeMs}`))
      const [born, updated, dead, zynd] = owners
      assert.ok(born && updated && dead && zynd)
      const updates = [{ atMs: timeMs, fields: { summary: 's' } }]
      const deltas = [
        recordOf(born, { registeredAtMs: timeMs }),
        recordOf(updated, { registeredAtMs: timeMs - 1_000, updates }),
        tombstoneOf(dead, timeMs),
        recordOf(zynd, { registeredAtMs: timeMs, form: 'zynd' }),
      ].map((entry) => entryDelta(entry))
      const { notices } = one.step({ type: 'deltas', deltas, from: two.id, source: 'sync' })
      assert.deepEqual(
        notices,
        rejected ? owners.map(({ id }) => ({ type: 'rejected', id, from: two.id, reason: 'from_future' })) : [],
      )
      for (const { id } of owners) assert.equal(one.entry(id) === undefined, rejected)
    }
  })

  test('M6: a beat is accepted up to two skews ahead, and has no effect beyond', () => {
    for (const [aheadMs, shown] of [
      [2 * SKEW_MS, 'active'],
      [2 * SKEW_MS + 1, 'inactive'],
    ] as const) {
      const { cluster, client } = started()
      const [one, two] = [cluster.at(0), cluster.at(1)]
      const beat = zyndBeat(client.owner, Math.floor(one.wallMs + aheadMs))
      one.step({ type: 'deltas', deltas: [{ kind: 'beat', id: client.id, beat }], from: two.id, source: 'gossip' })
      assert.equal(one.shown(client.id), shown)
    }
  })
})

describe('a clock that is set back', () => {
  test('C7: gossips no beat that is removed in the same step', () => {
    const { cluster, client } = started(1)
    const node = cluster.at(0)
    const [peer] = nodeKeys(2).filter(({ id }) => id !== node.id)
    assert.ok(peer)
    const from = peer.id
    const beat = zyndBeat(client.owner, Math.floor(node.wallMs))
    node.step({ type: 'deltas', deltas: [{ kind: 'beat', id: client.id, beat }], from, source: 'sync' })
    assert.equal(node.shown(client.id), 'active')
    node.offsetMs = -3 * SKEW_MS
    // Peers that missed the beat report a silence, which the node answers with the beat (L8).
    const silence = { kind: 'silence', id: client.id, timeMs: Math.floor(node.wallMs) - THRESHOLD_MS } as const
    const { publish } = node.step({ type: 'deltas', deltas: [silence], from, source: 'gossip' }, { type: 'tick' })
    assert.equal(node.shown(client.id), 'inactive')
    assert.deepEqual(publish, [])
  })

  test('C7: a silence that counted while it was ahead does not block later beats, even after a restart', () => {
    for (const restarts of [false, true]) {
      const { cluster, client } = started(1)
      const node = cluster.at(0)
      const [peer] = nodeKeys(2).filter(({ id }) => id !== node.id)
      assert.ok(peer)
      client.beat()
      node.offsetMs = HOUR_MS
      const silence = { kind: 'silence', id: client.id, timeMs: Math.floor(node.wallMs) - THRESHOLD_MS } as const
      node.step({ type: 'deltas', deltas: [silence], from: peer.id, source: 'gossip' }, { type: 'tick' })
      assert.equal(node.shown(client.id), 'inactive')
      node.step({ type: 'flush', isLast: false })
      node.offsetMs = 0
      cluster.jump(1_000)
      if (restarts) node.restart()
      node.tick()
      client.beat()
      assert.equal(node.shown(client.id), 'active')
    }
  })
})

describe('a clock that was one hour ahead', () => {
  /**
   * Node 0 and its entity sign data from the future while two peers are disconnected. Then both clocks are corrected.
   */
  const corrected = (
    meanwhile: (client: Client) => void = () => undefined,
  ): { readonly cluster: Cluster; readonly client: Client; readonly node: TestNode } => {
    const cluster = new Cluster({ count: 3, offsetsMs: [HOUR_MS, 0, 0] })
    const node = cluster.at(0)
    const client = new Client({ cluster, node })
    client.offsetMs = HOUR_MS
    unwrap(node.operation({ type: 'register', operation: zyndRegister(client.owner) }))
    node.tick()
    client.beat()
    meanwhile(client)
    assert.equal(cluster.at(1).entry(client.id), undefined, 'peers ignore all of it')
    node.step({ type: 'flush', isLast: false })
    node.offsetMs = client.offsetMs = 0
    cluster.jump(1_000)
    return { cluster, client, node }
  }

  test('C7: does not block later beats, even after a restart', () => {
    for (const restarts of [false, true]) {
      const { client, node } = corrected()
      if (restarts) node.restart()
      node.tick()
      assert.equal(node.shown(client.id), 'inactive')
      assert.equal(client.beat().outcome, 'accepted')
      assert.equal(node.shown(client.id), 'active')
    }
  })

  test('C7: does not block beats of an entity that registered again meanwhile', () => {
    const { client, node } = corrected(({ node, id, owner }) => {
      unwrap(node.operation({ type: 'deregister', id, operation: zyndDeregister(owner) }))
      unwrap(node.operation({ type: 'register', operation: zyndRegister(owner) }))
    })
    node.tick()
    assert.equal(client.beat().outcome, 'accepted')
  })

  test('C7a: entries dated by the node get the correct time and are replicated; signed ones from the future are removed', () => {
    for (const restarts of [false, true]) {
      const [dead, late, native] = [ownerOf('dead'), ownerOf('late'), ownerOf('native')]
      const { cluster, node } = corrected(({ node, nowMs }) => {
        unwrap(node.operation({ type: 'register', operation: registration(native, nowMs) }))
        for (const owner of [dead, late]) unwrap(node.operation({ type: 'register', operation: zyndRegister(owner) }))
        unwrap(node.operation({ type: 'deregister', id: dead.id, operation: zyndDeregister(dead) }))
        unwrap(node.operation({ type: 'update', id: late.id, operation: zyndUpdate(late, { summary: 'ahead' }) }))
      })
      if (restarts) node.restart()
      cluster.pass(THRESHOLD_MS + 60_000)
      assert.equal(node.entry(native.id), undefined, 'the clock of its owner was one hour ahead as well')
      assert.equal(node.disk.get('entry', native.id), undefined)
      assert.ok(cluster.converged())
      for (const one of cluster.nodes) {
        assert.equal(one.entry(dead.id)?.kind, 'tombstone')
        const entry = one.entry(late.id)
        assert.ok(entry?.kind === 'record' && entry.profile.summary === 'ahead')
        assert.ok(entry.updatedAtMs <= node.wallMs)
      }
    }
  })

  test('C7: an update from the future is removed, and its record remains', () => {
    const cluster = new Cluster({ count: 1 })
    const client = clusterWith(cluster)
    const node = cluster.at(0)
    node.offsetMs = client.offsetMs = HOUR_MS
    node.tick()
    unwrap(
      node.operation({
        type: 'update',
        id: client.id,
        operation: update(client.owner, client.nowMs, { fields: { summary: 's' } }),
      }),
    )
    node.offsetMs = 0
    const notices: Notice[] = []
    node.onEffects = (effects) => notices.push(...effects.notices)
    cluster.pass(THRESHOLD_MS + 2_000)
    const entry = node.entry(client.id)
    assert.ok(entry?.kind === 'record' && entry.profile.summary === '')
    assert.deepEqual(notices, [
      { type: 'clock_step', stepMs: -HOUR_MS },
      { type: 'future_removed', entries: 1 },
    ])
  })
})

describe('a clock that is one hour behind', () => {
  test('C7a: causes no removal of operations if it is corrected soon, for example by NTP after the start', () => {
    const cluster = new Cluster({ count: 1 })
    const client = clusterWith(cluster)
    const node = cluster.at(0)
    node.offsetMs = -HOUR_MS
    node.restart()
    cluster.pass(60_000)
    node.offsetMs = 0
    cluster.pass(2 * THRESHOLD_MS)
    assert.ok(node.entry(client.id))
    assert.equal(client.beat().outcome, 'accepted')
  })

  test('C7: causes one of two nodes to remove operations, which it gets back once the clock is correct', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clusterWith(cluster)
    const node = cluster.at(0)
    cluster.jump(1_000)
    const operation = update(client.owner, client.nowMs, { fields: { summary: 'kept' } })
    unwrap(node.operation({ type: 'update', id: client.id, operation }))
    node.offsetMs = -HOUR_MS
    cluster.pass(2 * THRESHOLD_MS)
    assert.equal(node.entry(client.id), undefined, 'neither node can know whose clock is wrong')
    node.offsetMs = 0
    cluster.pass(60_000)
    const entry = node.entry(client.id)
    assert.ok(entry?.kind === 'record' && entry.profile.summary === 'kept')
    assert.ok(node.disk.get('entry', client.id))
  })

  test('C6, C7: removes nothing while most members contradict it, nor operations within a threshold after that', () => {
    const cluster = new Cluster({ count: 3 })
    const client = clusterWith(cluster)
    const [node, one, two] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    client.beat()
    node.offsetMs = -HOUR_MS
    cluster.pass(2 * THRESHOLD_MS)
    assert.ok(node.entry(client.id))
    assert.ok(node.disk.get('beat', client.id))
    for (const peer of [one, two]) cluster.stop(peer)
    cluster.pass(THRESHOLD_MS)
    assert.equal(node.state.clockWrongSinceMs, undefined, 'nobody is left to contradict it')
    assert.ok(node.entry(client.id))
    cluster.pass(THRESHOLD_MS)
    assert.equal(node.entry(client.id), undefined)
  })
})

describe('many entries from the future', () => {
  const COUNT = 80

  /** Returns a node whose next tick starts to remove all its entries. */
  const due = (): { readonly cluster: Cluster; readonly node: TestNode } => {
    const cluster = new Cluster({ count: 1, offsetsMs: [HOUR_MS] })
    const node = cluster.at(0)
    node.tick()
    for (let number = 0; number < COUNT; number++)
      unwrap(node.operation({ type: 'register', operation: registration(ownerOf(`${number}`), node.wallMs) }))
    node.offsetMs = 0
    node.tick()
    cluster.jump(THRESHOLD_MS)
    return { cluster, node }
  }

  test('C7a: are removed in several steps, and reported once', () => {
    const { node } = due()
    assert.ok(node.tick().isUnfinished)
    assert.ok(node.state.entities.size > COUNT / 2)
    const notices = [node.tick(), node.tick(), node.tick()].flatMap((effects) => effects.notices)
    assert.equal(node.state.entities.size, 0)
    assert.deepEqual(notices, [{ type: 'future_removed', entries: COUNT }])
  })

  test('C7a: are kept for one more threshold if the clock steps back during their removal', () => {
    const { cluster, node } = due()
    node.tick()
    const left = node.state.entities.size
    assert.ok(left > 0)
    node.offsetMs = -HOUR_MS
    cluster.pass(5_000)
    assert.equal(node.state.entities.size, left)
    cluster.jump(THRESHOLD_MS)
    cluster.pass(5_000)
    assert.equal(node.state.entities.size, 0)
  })
})

test('C7: new beats count before the scan for beats from the future reaches their entity', () => {
  const cluster = new Cluster({ count: 1, offsetsMs: [HOUR_MS] })
  const node = cluster.at(0)
  node.tick()
  const clients = Array.from({ length: 40 }, (_, number) => new Client({ cluster, node, owner: ownerOf(`${number}`) }))
  for (const client of clients) {
    client.offsetMs = HOUR_MS
    client.register()
    client.beat()
    client.offsetMs = 0
  }
  node.offsetMs = 0
  assert.ok(node.tick().isUnfinished)
  const [local, remote] = clients.slice(-2)
  const from = nodeKeys(2).find(({ id }) => id !== node.id)?.id
  assert.ok(local && remote && from)
  assert.equal(local.beat().outcome, 'accepted')
  const beat = zyndBeat(remote.owner, Math.floor(node.wallMs))
  node.step({ type: 'deltas', deltas: [{ kind: 'beat', id: remote.id, beat }], from, source: 'gossip' })
  node.tick()
  assert.deepEqual([node.shown(local.id), node.shown(remote.id), node.state.counts.active], ['active', 'active', 2])
})

test('C7, C7a: both scans after a start check a limited number of entries at a time, and end', () => {
  const cluster = new Cluster({ count: 1 })
  const node = cluster.at(0)
  for (let number = 0; number < 100; number++) new Client({ cluster, node, owner: ownerOf(`${number}`) }).register()
  const scan = (): number => removeFuture(new StepContext(node.state, cluster.time), 1)
  for (const due of ['beatRemovalMs', 'operationRemovalMs'] as const) {
    node.state[due] = cluster.time.monotonicMs
    assert.deepEqual([scan(), scan(), scan()], [1, 0, 0])
  }
})
