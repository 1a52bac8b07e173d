/** Deregistration of entities: permissions, replication, and protection against reappearance (T1, T2, I3). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Entry, entryDelta, tombstoneFields } from '@rollcall/protocol'
import { Client, clusterWith } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf, signerOf } from './support/keys.ts'
import type { TestNode } from './support/node.ts'
import { deregistration, registration, update } from './support/operations.ts'
import { SETTINGS } from './support/settings.ts'
import { unwrap } from './support/unwrap.ts'

/** Time until nodes are forgotten, short enough for tests. */
const SHORT = { ...SETTINGS, forgetMs: 1_200_000 }

const started = (count: number): { cluster: Cluster; client: Client } => {
  const cluster = new Cluster({ count, settings: SHORT })
  return { cluster, client: clusterWith(cluster) }
}

const deregister = (client: Client, node: TestNode = client.node): void => {
  client.cluster.jump(1)
  unwrap(node.operation({ type: 'deregister', id: client.id, operation: deregistration(client.owner, client.nowMs) }))
}

const kinds = (cluster: Cluster, client: Client): (string | undefined)[] =>
  cluster.nodes.map((node) => node.entry(client.id)?.kind)

const learn = (node: TestNode, from: TestNode, ...entries: readonly Entry[]): string[] =>
  node
    .step({ type: 'deltas', deltas: entries.map((entry) => entryDelta(entry)), from: from.id, source: 'sync' })
    .notices.flatMap((notice) => (notice.type === 'rejected' ? [notice.reason] : []))

describe('a deregistration', () => {
  test('T1b: is durable, gossiped immediately, hides the entity on all nodes and ends its sessions', () => {
    const { cluster, client } = started(2)
    client.beat()
    const revoked: unknown[] = []
    const two = cluster.at(1)
    two.onEffects = ((before) => (effects) => {
      revoked.push(...effects.revoke)
      before(effects)
    })(two.onEffects)
    deregister(client)
    assert.deepEqual([cluster.at(0).shown(client.id), two.shown(client.id)], ['tombstone', 'tombstone'])
    assert.deepEqual(revoked, [{ id: client.id, reason: 'deregistered' }])
    const entry = two.entry(client.id)
    assert.ok(entry?.kind === 'tombstone')
    assert.deepEqual([...tombstoneFields(entry).publicKey], [...client.owner.signer.publicKey])
    assert.deepEqual(two.state.counts, { active: 0, inactive: 0, tombstones: 1 })
  })

  test('T2: keeps nothing of the heartbeats but the time of the last one', () => {
    const { cluster, client } = started(2)
    client.beat()
    const beatMs = cluster.at(0).state.entities.get(client.id)?.live.newest?.timeMs
    assert.ok(beatMs !== undefined)
    deregister(client)
    for (const { state } of cluster.nodes)
      assert.deepEqual(state.entities.get(client.id)?.live, { active: false, silenceMs: beatMs })
  })

  test('T1, M1: ends the registration regardless of updates on other nodes, and allows a later registration', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    cluster.cut(one, two)
    deregister(client)
    cluster.jump(60_000)
    const operation = update(client.owner, client.nowMs, { fields: { summary: 'did not hear of it' } })
    unwrap(two.operation({ type: 'update', id: client.id, operation }))
    cluster.heal()
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
    cluster.jump(1)
    unwrap(two.operation({ type: 'register', operation: registration(client.owner, client.nowMs) }))
    assert.deepEqual(kinds(cluster, client), ['record', 'record'])
    assert.ok(cluster.converged())
  })

  test('M1, A1: followed by a registration is reported as a registration, not as a change to inactive', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    client.beat()
    cluster.cut(one, two)
    deregister(client)
    cluster.jump(1)
    unwrap(one.operation({ type: 'register', operation: registration(client.owner, client.nowMs) }))
    const record = one.entry(client.id)
    assert.ok(record)
    const { transitions } = two.step({ type: 'deltas', deltas: [entryDelta(record)], from: one.id, source: 'sync' })
    const [note] = transitions
    assert.deepEqual([note?.kind, note?.from, note?.to, note?.reason], ['registered', 'active', 'inactive', 'owner'])
  })

  test('T1: of an unknown entity is accepted with its proof, and the ended record is rejected afterwards', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const record = one.entry(client.id)
    assert.ok(record)
    two.wipe()
    cluster.cut(one, two)
    deregister(client)
    const tombstone = one.entry(client.id)
    assert.ok(tombstone)
    assert.deepEqual(learn(two, one, tombstone, record), [])
    assert.equal(two.entry(client.id), tombstone)
  })

  test('L1, T2: makes later beats and delayed messages ineffective', () => {
    const { cluster, client } = started(2)
    client.form = 'zynd'
    client.beat()
    const before = [...cluster.sent]
    deregister(client)
    const digest = cluster.at(1).digest()
    for (const message of before) for (const node of cluster.nodes) cluster.replay(message, node)
    cluster.jump(1_000)
    for (const node of cluster.nodes) {
      client.connect(node)
      assert.equal(client.beat().outcome, 'deregistered')
      assert.equal(node.digest(), digest)
    }
  })
})

describe('a tombstone', () => {
  /** Two nodes have the tombstone of an entity. A third one was absent and still has its record. */
  const withAbsent = (): { cluster: Cluster; client: Client; absent: TestNode } => {
    const { cluster, client } = started(3)
    client.beat()
    const absent = cluster.at(2)
    cluster.isolate(absent)
    deregister(client)
    cluster.pass(SHORT.forgetMs)
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone', 'record'])
    return { cluster, client, absent }
  }

  test('T2: is kept forever, also over restarts, and causes no messages', () => {
    const { cluster, client } = started(2)
    deregister(client)
    const digest = cluster.at(0).digest()
    for (const node of cluster.nodes) {
      node.onEffects = (effects) => assert.deepEqual([effects.publish, effects.transitions], [[], []])
    }
    cluster.pass(SHORT.forgetMs + 60_000)
    for (const node of cluster.nodes) node.restart()
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
    assert.equal(cluster.at(0).digest(), digest)
    assert.deepEqual(cluster.at(0).state.counts, { active: 0, inactive: 0, tombstones: 1 })
  })

  test('T2: ends the entity on a node after any absence, even if it was updated there', () => {
    const { cluster, client, absent } = withAbsent()
    const operation = update(client.owner, client.nowMs, { fields: { summary: 'still here' } })
    unwrap(absent.operation({ type: 'update', id: client.id, operation }))
    client.connect(absent)
    client.beat()
    cluster.heal()
    cluster.prompt = false
    const zombie = absent.entry(client.id)
    assert.ok(zombie)
    assert.deepEqual(learn(cluster.at(0), absent, zombie), [])
    assert.equal(cluster.at(0).entry(client.id)?.kind, 'tombstone')
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone', 'tombstone'])
    assert.ok(cluster.converged())
    assert.equal(client.beat().outcome, 'deregistered')
  })

  test('T2: is replicated to a node restored from an old copy by its first sync', () => {
    const { cluster, client } = started(2)
    const copy = cluster.at(1).disk.copy()
    deregister(client)
    cluster.pass(SHORT.forgetMs)
    cluster.at(1).restore(copy)
    assert.equal(cluster.at(1).entry(client.id)?.kind, 'record')
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
    assert.ok(cluster.converged())
  })

  test('M1: is replaced on all nodes by a new registration of the owner', () => {
    const { cluster, client } = withAbsent()
    cluster.heal()
    cluster.syncAll()
    cluster.jump(1_000)
    client.connect(cluster.at(0))
    unwrap(cluster.at(0).operation({ type: 'register', operation: registration(client.owner, client.nowMs) }))
    client.beat()
    assert.deepEqual(
      cluster.nodes.map((node) => node.shown(client.id)),
      ['active', 'active', 'active'],
    )
    assert.ok(cluster.converged())
  })

  test('T1: cannot be forged by a peer for a node restored from a backup', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const copy = one.disk.copy()
    cluster.pass(SHORT.forgetMs)
    one.restore(copy)
    two.wipe()
    cluster.syncAll()
    assert.deepEqual(kinds(cluster, client), ['record', 'record'])
  })
})

describe('a member that combines previously signed operations to new entries', () => {
  test('M2: cannot undo an update by omitting it', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const before = one.entry(client.id)
    assert.ok(before)
    cluster.jump(1_000)
    const operation = update(client.owner, client.nowMs, { fields: { entity_url: 'https://moved.example/' } })
    unwrap(one.operation({ type: 'update', id: client.id, operation }))
    assert.deepEqual(learn(one, two, before), [])
    for (const node of cluster.nodes) {
      const entry = node.entry(client.id)
      assert.ok(entry?.kind === 'record' && entry.profile.url === 'https://moved.example/')
    }
  })

  test('M1: cannot restore an entity after its deregistration', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    const before = one.entry(client.id)
    assert.ok(before)
    deregister(client)
    for (const node of cluster.nodes) assert.deepEqual(learn(node, two, before), [])
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
    assert.ok(cluster.converged())
    assert.ok(one.entry(client.id))
  })

  test('M1: cannot end an entity with an earlier deregistration', () => {
    const { cluster, client } = started(2)
    const [one, two] = [cluster.at(0), cluster.at(1)]
    deregister(client)
    const end = one.entry(client.id)
    assert.ok(end)
    cluster.jump(1_000)
    unwrap(one.operation({ type: 'register', operation: registration(client.owner, client.nowMs) }))
    assert.deepEqual(learn(one, two, end), [])
    assert.deepEqual(kinds(cluster, client), ['record', 'record'])
  })
})

describe('permission to deregister an entity', () => {
  const developer = signerOf('a developer')

  const withDeveloper = (): { cluster: Cluster; client: Client } => {
    const cluster = new Cluster({ count: 2, settings: SHORT })
    const client = new Client({ cluster, node: cluster.at(0), owner: ownerOf('developed') })
    unwrap(
      cluster.at(0).operation({ type: 'register', operation: registration(client.owner, client.nowMs, { developer }) }),
    )
    return { cluster, client }
  }

  test('I3a: includes its developer, on all nodes', () => {
    const { cluster, client } = withDeveloper()
    cluster.jump(1)
    const operation = deregistration(client.owner, client.nowMs, developer)
    unwrap(cluster.at(0).operation({ type: 'deregister', id: client.id, operation, developerKey: developer.publicKey }))
    assert.deepEqual(kinds(cluster, client), ['tombstone', 'tombstone'])
  })
})
