/** An edge node beside full nodes: it accepts heartbeats, and passes all other requests on (F3). */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { FailoverAgent, moreBeats, SingleNodeAgent } from './support/beating.ts'
import { selfOf } from './support/cluster-view.ts'
import { agentsNamed, registerAll, signRegistrations } from './support/many-agents.ts'
import { Cluster, FAST, type NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { Witness } from './support/witness.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

const FOREIGN = 300

let cluster: Cluster
let full: readonly NodeProcess[]
let edge: NodeProcess
let witness: Witness
/** Beats at the edge node during all tests. */
let resident: SingleNodeAgent

before(async () => {
  // Stalls of a busy machine must not make agents inactive.
  cluster = await Cluster.start(2, [...FAST, 'heartbeat.inactive_threshold_seconds=30'])
  full = [...cluster.nodes]
  edge = await cluster.add({ settings: ['node.mode=edge'] })
  await edge.ready()
  witness = new Witness(full)
  assert.deepEqual(await registerAll(edge.url, signRegistrations('foreign', FOREIGN)), [])
  const agent = new ZyndAgent('resident')
  assert.equal((await agent.register(edge.url)).status, 201)
  resident = new SingleNodeAgent(agent, edge)
})

after(async () => {
  await resident?.stop()
  await witness?.stop()
  await cluster?.stop()
})

const activeOnFullNodes = async (agent: ZyndAgent): Promise<void> => {
  for (const node of full) await until(5_000, 'active', async () => (await agent.status(node.url)) === 'active')
}

test('an agent that beats at the edge node is active everywhere, and the nodes converge', async (t) => {
  await activeOnFullNodes(resident.agent)
  assert.equal((await resident.agent.get(edge.url)).body.home_node, edge.nodeId)
  for (const node of cluster.nodes) {
    const isConverged = async () => (await call(`${node.url}/v1/cluster`)).body.converged === true
    const { tookMs } = await until(20_000, 'converged', isConverged)
    t.diagnostic(`${node.name} converged after ${tookMs.toFixed(0)} ms`)
  }
})

test('the edge node holds no foreign entities', async () => {
  await until(5_000, 'entities', async () => (await selfOf(full[0]?.url ?? '')).entities.inactive === FOREIGN)
  const { active, inactive, tombstones } = (await selfOf(edge.url)).entities
  assert.deepEqual({ active, inactive, tombstones }, { active: 1, inactive: 0, tombstones: 0 })
})

/** Requests of many kinds, with and without results. */
const reads = function* (): Generator<readonly [path: string, body?: JsonObject]> {
  const words = ['foreign', 'foreign-7', 'resident', 'agnt called', 'testing', 'e2e', 'nothing at all', '']
  for (const query of words) {
    for (const status of ['any', 'active', 'inactive']) {
      for (const max_results of [1, 20]) {
        yield ['/v1/search', { query, status, max_results }]
        yield [`/v1/search?q=${encodeURIComponent(query)}&status=${status}&limit=${max_results}`]
      }
    }
  }
  for (let offset = 0; offset < FOREIGN; offset += 17) yield [`/v1/entities?limit=17&offset=${offset}`]
  for (const { id } of agentsNamed('foreign', 20)) yield [`/v1/entities/${id}`]
  for (const { id } of agentsNamed('unknown', 5)) yield [`/v1/entities/${id}`]
  for (const path of [
    ...['/v1/entities/x', '/v1/developers/x', '/v1/developers', '/v1/handles', '/v1/handles/x', '/v1/names/x/y'],
    ...['/v1/tombstones', '/v1/cluster/bans', '/v1/catalog/services', '/v1/health/service/resident'],
    ...['/v1/discovery/prometheus', '/v1/discovery/traefik', '/v0.1/servers', '/ard/agents', '/nowhere'],
  ])
    yield [path]
  yield ['/mcp', { jsonrpc: '2.0', id: 1, method: 'tools/list' }]
  yield ['/ard/search', { query: { text: 'foreign' } }]
  yield ['/v1/search', { query: 7 }]
}

/** Returns the response without the time of the answer. */
const answerOf = async (node: NodeProcess, path: string, body: JsonObject | undefined): Promise<string> => {
  const headers = { 'x-request-id': 'r', accept: 'application/json, text/event-stream' }
  const init = body === undefined ? { headers } : { method: 'POST', body: JSON.stringify(body), headers }
  const response = await fetch(node.url + path, init)
  const text = (await response.text()).replace(/"(as_of|latency_ms)":[^,}]*/g, '')
  return `${response.status} ${response.headers.get('content-type')} ${text}`
}

test('the edge node answers like a full node', async (t) => {
  let compared = 0
  for (const [path, body] of reads()) {
    // The heartbeats of the resident change its answers all the time.
    await until(5_000, `${path} ${JSON.stringify(body)}`, async () => {
      const [own, ...others] = await Promise.all([edge, ...full].map((node) => answerOf(node, path, body)))
      return others.includes(own ?? '')
    })
    compared++
  }
  t.diagnostic(`${compared} equal answers`)
})

test('a deregistration at a full node ends the session at the edge node', async () => {
  const agent = new ZyndAgent('leaving')
  await agent.register(edge.url)
  const socket = await agent.connect(edge.url)
  socket.send(agent.frame())
  await activeOnFullNodes(agent)
  const closed = once(socket, 'close')
  assert.equal((await agent.deregister(full[0]?.url ?? '')).status, 200)
  assert.equal((await closed)[0], 4410)
  assert.equal(await agent.status(edge.url), 404)
})

test('when the full node that it uses dies, the edge node continues to answer', async () => {
  for (const node of full) {
    await node.kill()
    try {
      for (let i = 0; i < 10; i++) assert.equal((await resident.agent.get(edge.url)).status, 200)
    } finally {
      await node.start()
      await cluster.connected()
    }
  }
})

test('when the edge node dies, its agents move to another node and stay active', async () => {
  const agent = new ZyndAgent('moving')
  await agent.register(edge.url)
  const moving = new FailoverAgent(agent, [edge.url, ...full.map((node) => node.url)])
  try {
    await moreBeats([moving], 2)
    assert.equal((await agent.get(full[0]?.url ?? '')).body.home_node, edge.nodeId)
    await edge.kill()
    await moreBeats([moving], 3)
    await activeOnFullNodes(agent)
    witness.neverInactive([agent.id])
  } finally {
    await moving.stop()
  }
})
