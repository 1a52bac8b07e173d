/** Look-ups of entities that a node does not know. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Agent } from './support/agent.ts'
import { type TestCluster, type TestNode, withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'

/** Runs `work` with an agent that only `other` knows, because gossip is lost. */
const withMissedAgent = (
  nodes: number,
  work: (
    cluster: TestCluster,
    of: { readonly node: TestNode; readonly other: TestNode; readonly agent: Agent },
  ) => Promise<void>,
): Promise<void> =>
  withCluster(nodes, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    cluster.network.blockTopics(true)
    await other.register(agent)
    await work(cluster, { node, other, agent })
  })

test('G3b: an entity is not reported as unknown if no peer answered', async () => {
  await withMissedAgent(2, async (cluster, { node, agent }) => {
    cluster.network.setFaults({ requestLossRatio: 1 })
    assert.equal(await node.beat(agent), 'storage_error')
    const located = await cluster.until(node.registry.entities.locate(agent.id))
    assert.equal(located.ok ? '' : located.code, 'node_not_ready')
    const developer = new Developer(1)
    const found = await cluster.until(node.registry.developers.get(developer.id))
    assert.equal(found.ok ? '' : found.code, 'node_not_ready')
    cluster.network.setFaults({ requestLossRatio: 0 })
    assert.equal(await node.beat(agent), 'accepted')
    assert.equal(await node.beat(new Agent(2)), 'not_found')
  })
})

test('G3b: look-ups at the same time share requests, and bring the heartbeats that make entities active', async () => {
  await withMissedAgent(3, async (cluster, { node, other, agent }) => {
    assert.equal(await other.beat(agent), 'accepted')
    assert.ok(node.mesh)
    let requests = 0
    const request = node.mesh.request.bind(node.mesh)
    node.mesh.request = (...call) => {
      requests++
      return request(...call)
    }
    const unknown = Array.from({ length: 200 }, (_, number) => new Agent(10 + number))
    const found = await cluster.until(
      Promise.all([agent, ...unknown].map(({ id }) => node.registry.entities.locate(id))),
    )
    assert.deepEqual(
      found.slice(0, 2).map((result) => (result.ok ? result.value.status : result.code)),
      ['active', 'entity_not_found'],
    )
    assert.ok(requests < 10, `${requests} requests`)
  })
})

test('G3b: deregistered and unknown entities can be looked up at the same time', async () => {
  await withCluster(2, async (cluster) => {
    const node = cluster.node(0)
    const deregistered = new Agent(1)
    await node.register(deregistered)
    await node.deregister(deregistered)
    await cluster.pass(1_000)
    // The first one is requested alone.
    const ids = [new Agent(2), deregistered, new Agent(3)].map(({ id }) => id)
    const found = await cluster.until(Promise.all(ids.map((id) => node.registry.entities.locate(id))))
    assert.deepEqual(
      found.map((result) => (result.ok ? result.value.status : result.code)),
      ['entity_not_found', 'entity_deregistered', 'entity_not_found'],
    )
  })
})

test('G3b: a look-up of many entities brings the heartbeat of each active one', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    cluster.network.blockTopics(true)
    // The first is requested alone and the second is inactive, so a message would end between an entry and its heartbeat.
    const agents = Array.from({ length: 70 }, (_, number) => new Agent(number))
    for (const agent of agents) await other.register(agent)
    for (const agent of agents.slice(2)) assert.equal(await other.beat(agent), 'accepted')
    const found = await cluster.until(Promise.all(agents.map(({ id }) => node.registry.entities.locate(id))))
    assert.deepEqual(
      found.map((result) => (result.ok ? result.value.status : result.code)),
      agents.map((_, number) => (number < 2 ? 'inactive' : 'active')),
    )
  })
})

test('G7: clients that request the newest heartbeat of an entity at the same time cause one request', async () => {
  await withCluster(2, async (cluster) => {
    const [node, home] = [cluster.node(0), cluster.node(1)]
    const agent = new Agent(1)
    await home.register(agent)
    for (const passedMs of [1_000, 30_000]) {
      assert.equal(await home.beat(agent), 'accepted')
      await cluster.pass(passedMs)
    }
    assert.ok(node.mesh)
    let requests = 0
    const request = node.mesh.request.bind(node.mesh)
    node.mesh.request = (...call) => {
      requests++
      return request(...call)
    }
    const views = await cluster.until(
      Promise.all(Array.from({ length: 100 }, () => node.registry.entities.get(agent.id, 'fresh'))),
    )
    const newestMs = home.runtime?.inside.state.entities.get(agent.id)?.live.newest?.timeMs
    assert.deepEqual(new Set(views.map((view) => view.ok && view.value.lastBeatMs)), new Set([newestMs]))
    assert.equal(requests, 1)
  })
})

test('G3b: while its store fails, a node delays look-ups once and answers further ones at once', async () => {
  await withCluster(2, async (cluster) => {
    const [node, other] = [cluster.node(0), cluster.node(1)]
    const [first, second, third] = [new Agent(1), new Agent(2), new Agent(3)]
    cluster.network.blockTopics(true)
    for (const agent of [first, second, third]) await other.register(agent)
    const locate = async (agents: readonly Agent[]): Promise<number> => {
      const startMs = node.nowMs()
      await cluster.until(Promise.all(agents.map(({ id }) => node.registry.entities.locate(id))))
      return node.nowMs() - startMs
    }
    node.failWrites(true)
    const delayMs = await locate([first, second])
    assert.ok(delayMs < 11_000, `${delayMs} ms`)
    assert.ok((await locate([third])) < 100)
    node.failWrites(false)
    await cluster.pass(2_000)
    await locate([third])
    assert.equal(await node.status(third), 'inactive')
  })
})

/** Runs `work` just after the restart of a node that cannot reach the other one. */
const withRestartedNode = (work: (cluster: TestCluster, node: TestNode) => Promise<void>): Promise<void> =>
  withCluster(2, async (cluster) => {
    const [other, node] = [cluster.node(0), cluster.node(1)]
    await node.register(new Agent(1))
    // Until the members are on disk.
    await cluster.pass(2 * cluster.settings.flushIntervalMs)
    await node.crash()
    cluster.network.partition([other.id], [node.id])
    await cluster.until(node.start())
    await work(cluster, node)
  })

test('G3c: a look-up just after a restart is answered when the first peer connects', async () => {
  await withRestartedNode(async (cluster, node) => {
    const startMs = node.nowMs()
    const lookup = node.registry.entities.locate(new Agent(2).id)
    await cluster.pass(1_000)
    cluster.network.heal()
    const found = await cluster.until(lookup)
    assert.equal(found.ok ? '' : found.code, 'entity_not_found')
    assert.ok(node.nowMs() - startMs < 2_000)
  })
})

test('G3c: a restarted node without peers delays only its first look-ups', async () => {
  await withRestartedNode(async (cluster, node) => {
    for (const longestMs of [4_100, 100]) {
      const startMs = node.nowMs()
      const found = await cluster.until(node.registry.entities.locate(new Agent(2).id))
      assert.equal(found.ok ? '' : found.code, 'node_not_ready')
      assert.ok(node.nowMs() - startMs < longestMs)
    }
  })
})
