import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signDecision } from '@rollcall/protocol'
import { testClusterSigner } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { withCluster } from './support/cluster.ts'

const PENDING = /the disk of this node .* may still be applied/
const REJECTED = /the disk of this node .* was not applied/

/** Returns the message of a failure, which must come before the store is tried again. */
const failureOf = async (cluster, node, write) => {
  const startedMs = node.nowMs()
  const { message } = await cluster.until(write).catch((error) => error)
  assert.ok(node.nowMs() - startedMs < 1_000, `answered after ${node.nowMs() - startedMs} ms: ${message}`)
  return message
}

const ban = (node, { id }) =>
  node.registry.cluster.decide(
    signDecision(testClusterSigner, { kind: 'ban', subjects: [id], issuedAtMs: Math.floor(node.nowMs()) }),
  )

test('L9: the write that finds a disk full learns of it at once, as do those that wait behind it', () =>
  withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    const { write } = node.store
    const rejects = []
    node.store.write = () => new Promise((_, reject) => rejects.push(reject))
    const agents = [new Agent(1), new Agent(2)]
    const answers = []
    for (const agent of agents) {
      void node.registry.entities
        .register(agent.registration(node.nowMs()), { requestId: 'r' })
        .then((one) => answers.push(one))
      await cluster.pass(100)
    }
    node.store.write = write
    for (const reject of rejects)
      reject(new Error('cannot write to the store in /srv/store: IO error: /srv/store/3.log: No space left on device'))
    await cluster.pass(1)
    const message =
      'store write failed: the disk of this node is full; the change may still be applied when the disk works again'
    assert.deepEqual(
      answers.map(({ code, message }) => [code, message]),
      agents.map(() => ['timeout', message]),
    )
    await cluster.pass(2_000)
    for (const agent of agents) assert.equal(await node.status(agent), 'inactive')
  }))

test('L9: a decision is applied after the repair only if its answer said so', () =>
  withCluster(1, async (cluster) => {
    const node = cluster.node(0)
    const [first, second] = [new Agent(1), new Agent(2)]
    node.failWrites(true)
    assert.match(await failureOf(cluster, node, ban(node, first)), PENDING)
    assert.match(await failureOf(cluster, node, ban(node, second)), REJECTED)
    node.failWrites(false)
    await cluster.pass(2_000)
    assert.deepEqual(
      node.registry.cluster.bans().map(({ subject }) => subject),
      [first.id],
    )
  }))

test('L9: forgetting a node does not wait for a disk that fails', () =>
  withCluster(3, async (cluster) => {
    const [node, ...gone] = cluster.nodes
    for (const other of gone) await other.crash()
    await cluster.pass(node.state.settings.thresholdMs + 10_000)
    node.failWrites(true)
    assert.match(await failureOf(cluster, node, node.registry.cluster.forget(gone[0].id)), PENDING)
    assert.match(await failureOf(cluster, node, node.registry.cluster.forget(gone[1].id)), REJECTED)
    node.failWrites(false)
    await cluster.pass(2_000)
    assert.deepEqual(
      gone.map(({ id }) => node.registry.cluster.isMember(id)),
      [false, true],
    )
  }))

test('L9: a write that must first fetch its entity does not wait for a disk that fails', () =>
  withCluster(2, async (cluster) => {
    const [node, agent] = [cluster.node(0), new Agent(1)]
    cluster.network.blockTopics(true)
    await cluster.node(1).register(agent)
    node.failWrites(true)
    const written = node.registry.entities.update(agent.id, agent.update(node.nowMs(), { summary: 'new' }), {
      requestId: 'u',
    })
    assert.match(await failureOf(cluster, node, written), REJECTED)
    node.failWrites(false)
  }))
