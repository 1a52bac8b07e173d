/** Effect of the operator's decisions on entities and developers (C3). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type DecisionKind,
  decodeDecision,
  developerIdOf,
  type SignedDecision,
  type Subject,
  signDecision,
  UNUSED,
} from '@rollcall/protocol'
import { Client } from './support/clients.ts'
import { Cluster } from './support/cluster.ts'
import { type Owner, ownerOf } from './support/keys.ts'
import type { TestNode } from './support/node.ts'
import { registration } from './support/operations.ts'
import { unwrap } from './support/unwrap.ts'

const operator = nativeSigner(new Uint8Array(32).fill(9))
const developer = ownerOf('developer').signer

const decided = (kind: DecisionKind, issuedAtMs: number, subjects: readonly Subject[]): SignedDecision =>
  unwrap(decodeDecision(signDecision(operator, { kind, issuedAtMs, subjects })))

const register = (node: TestNode, owner: Owner, name: string): string => {
  const result = node.operation({ type: 'register', operation: registration(owner, node.wallMs, { name, developer }) })
  return result.ok ? 'ok' : result.code
}

const started = (): { cluster: Cluster; owned: Client; other: Client } => {
  const cluster = new Cluster({ count: 2 })
  const [owned, other] = ['owned', 'other'].map(
    (label) => new Client({ cluster, node: cluster.at(0), owner: ownerOf(label) }),
  )
  assert.ok(owned && other)
  assert.equal(register(cluster.at(0), owned.owner, 'a name'), 'ok')
  other.register()
  for (const client of [owned, other]) client.beat()
  cluster.jump(1_000)
  return { cluster, owned, other }
}

describe('C3: a decision of the operator', () => {
  test('removes an entity on all nodes and ends its sessions; the entity can register again', () => {
    const { cluster, owned } = started()
    const [a, b] = [cluster.at(0), cluster.at(1)]
    const decision = decided('remove', a.wallMs, [owned.id])
    assert.ok(a.step({ type: 'decision', decision }).isUnfinished, 'the next tick follows immediately')
    assert.deepEqual(a.tick().revoke, [{ id: owned.id, reason: 'removed' }])
    assert.equal(a.entry(owned.id), undefined)
    cluster.syncAll()
    assert.equal(a.entry(owned.id), undefined, 'a node without the decision cannot restore it')
    b.step({ type: 'decision', decision })
    b.tick()
    assert.ok(cluster.converged())
    a.restart()
    assert.equal(a.entry(owned.id), undefined)
    assert.equal(register(a, owned.owner, 'a name'), 'removed')
    cluster.jump(1)
    assert.equal(register(a, owned.owner, 'a name'), 'ok')
    assert.ok(b.entry(owned.id))
  })

  test('C3b: removes unused entities; a node that knows a heartbeat restores the entity to those that missed it', () => {
    const cluster = new Cluster({ count: 2 })
    const [a, b] = [cluster.at(0), cluster.at(1)]
    const [unused, used, later] = ['unused', 'used', 'later'].map(
      (label) => new Client({ cluster, node: a, owner: ownerOf(label) }),
    )
    assert.ok(unused && used && later)
    unused.register()
    used.register()
    cluster.isolate(b)
    used.beat()
    const decision = decided('remove', a.wallMs, [UNUSED])
    cluster.jump(1)
    later.register()
    for (const node of cluster.nodes) {
      node.step({ type: 'decision', decision })
      node.tick()
    }
    assert.deepEqual(
      [unused, used, later].map(({ id }) => a.entry(id) !== undefined),
      [false, true, true],
    )
    assert.equal(b.entry(used.id), undefined, 'this node knows no heartbeat')
    cluster.heal()
    cluster.syncAll()
    assert.ok(cluster.converged())
    assert.deepEqual(
      [unused, used, later].map(({ id }) => b.entry(id) !== undefined),
      [false, true, true],
    )
    a.restart()
    assert.ok(a.entry(used.id))
  })

  test('bans a developer with all of its entities until the ban ends', () => {
    const { cluster, owned, other } = started()
    const [a, b] = [cluster.at(0), cluster.at(1)]
    const id = developerIdOf(developer.publicKey)
    for (const node of cluster.nodes) {
      node.step({ type: 'decision', decision: decided('ban', a.wallMs, [id]) })
      node.tick()
      assert.equal(node.entry(owned.id), undefined)
      assert.ok(node.entry(other.id))
    }
    cluster.jump(1_000)
    assert.equal(register(b, ownerOf('next'), 'next'), 'banned')
    for (const node of cluster.nodes) node.step({ type: 'decision', decision: decided('unban', a.wallMs, [id]) })
    assert.equal(register(b, ownerOf('next'), 'next'), 'ok')
  })

  test('removes a node at once, also if a status of it is still waiting', () => {
    const cluster = new Cluster({ count: 2 })
    const [a, b] = [cluster.at(0), cluster.at(1)]
    const status = { type: 'status', origin: b.id, status: b.status(), isConnected: true } as const
    a.step({ ...status, certifiedAtMs: 0 })
    assert.ok(a.state.members.get(b.id))
    a.step({ type: 'decision', decision: decided('remove', a.wallMs, [b.id]) })
    a.step({ ...status, certifiedAtMs: a.wallMs - 1 })
    assert.equal(a.state.members.get(b.id), undefined)
    a.step({ ...status, certifiedAtMs: a.wallMs + 1 })
    assert.ok(a.state.members.get(b.id), 'it was invited again')
  })

  test('removes many entities in batches', () => {
    const cluster = new Cluster({ count: 1 })
    const node = cluster.at(0)
    const owners = Array.from({ length: 50 }, (_, i) => ownerOf(`many ${i}`))
    for (const [i, owner] of owners.entries()) register(node, owner, `many ${i}`)
    const id = developerIdOf(developer.publicKey)
    node.step({ type: 'decision', decision: decided('remove', node.wallMs, [id]) })
    assert.deepEqual([node.tick().isUnfinished, node.state.entities.size > 0], [true, true])
    assert.deepEqual([node.tick().isUnfinished, node.state.entities.size], [false, 0])
  })
})
