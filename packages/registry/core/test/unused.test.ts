/** Removal of registrations that never had a heartbeat (B2). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deltaOf } from '@rollcall/core'
import { entryDelta } from '@rollcall/protocol'
import { Client } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { ownerOf } from './support/keys.ts'
import { registration } from './support/operations.ts'
import { unwrap } from './support/unwrap.ts'

const DAY_MS = 86_400_000
/** Registrations are checked in intervals of a thousandth of their lifetime. */
const PATIENCE_MS = DAY_MS / 1_000

const clientOf = (cluster: Cluster, name: string): Client =>
  new Client({ cluster, node: cluster.at(0), owner: ownerOf(name) })

/** Creates a cluster with two registrations: one sent a heartbeat a day ago, the other never did. */
const aged = (count: number): { readonly cluster: Cluster; readonly used: Client; readonly unused: Client } => {
  const cluster = new Cluster({ count })
  const [used, unused] = [clientOf(cluster, 'used'), clientOf(cluster, 'unused')]
  used.register()
  unused.register()
  used.beat()
  cluster.jump(DAY_MS + 2 * PATIENCE_MS)
  return { cluster, used, unused }
}

describe('B2: a registration that was never used', () => {
  test('is removed on all nodes after its lifetime and not before', () => {
    const cluster = new Cluster({ count: 2 })
    const client = clientOf(cluster, 'unused')
    client.register()
    cluster.jump(DAY_MS)
    for (const node of cluster.nodes) node.tick()
    for (const node of cluster.nodes) assert.equal(node.shown(client.id), 'inactive')
    cluster.jump(2 * PATIENCE_MS)
    for (const node of cluster.nodes) {
      node.tick()
      assert.equal(node.entry(client.id), undefined)
      node.restart()
      assert.equal(node.entry(client.id), undefined, 'its row must be deleted too')
    }
    unwrap(cluster.at(1).operation({ type: 'register', operation: registration(client.owner, client.nowMs) }))
  })

  test('is rejected when a peer still sends it', () => {
    const { cluster, unused } = aged(2)
    const [a, b] = [cluster.at(0), cluster.at(1)]
    b.wipe()
    cluster.sync(a, b)
    assert.equal(b.entry(unused.id), undefined)
  })
})

describe('B2a: a registration that was used once', () => {
  test('is kept forever, even by nodes that never received its heartbeat, and after restarts', () => {
    const { cluster, used } = aged(3)
    const [a, b, c] = [cluster.at(0), cluster.at(1), cluster.at(2)]
    for (const node of [b, c]) node.wipe()
    cluster.sync(a, b)
    b.restart()
    cluster.sync(b, c)
    for (const node of cluster.nodes) {
      node.tick()
      assert.equal(node.entry(used.id)?.kind, 'record')
    }
    assert.ok(cluster.converged())
  })

  test('is accepted without a heartbeat only if one is known', () => {
    const { cluster, used } = aged(2)
    const [a, b] = [cluster.at(0), cluster.at(1)]
    const entity = a.state.entities.get(used.id)
    assert.ok(entity)
    const tell = (delta: ReturnType<typeof deltaOf>): void =>
      void b.step({ type: 'deltas', deltas: [delta], from: a.id, source: 'sync' })
    b.wipe()
    tell(entryDelta(entity.entry))
    assert.equal(b.entry(used.id), undefined)
    tell(deltaOf(entity))
    tell(entryDelta(entity.entry))
    assert.equal(b.shown(used.id), 'inactive')
  })
})
