/** An exposed agent stays reachable while its nodes drain, stop, die and return. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { Tunnel } from '@rollcall/client/node'
import { metricsOf } from '../../../../../../test/e2e/support/metrics.ts'
import { Cluster, FAST, type NodeProcess } from '../../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../../test/e2e/support/wait.ts'
import { type AgentServer, startAgentServer } from './support/agent-server.ts'
import { expose, newSigner, RELAY, reachable, relayOf } from './support/exposed.ts'

let cluster: Cluster
let server: AgentServer
let agent: Awaited<ReturnType<typeof expose>>

before(async () => {
  cluster = await Cluster.start(1, FAST)
  await Promise.all([1, 2].map(() => cluster.add({ join: [cluster.node(0).mesh], settings: [RELAY] })))
  await cluster.connected()
  server = await startAgentServer()
  agent = await expose([cluster.node(0).url, cluster.node(1).url], server.port, { allow: ['anyone'] })
})

after(async () => {
  await agent?.stop()
  server?.close()
  const faults = cluster.nodes.flatMap((node) => node.faults)
  await cluster.stop()
  assert.deepEqual(faults, [])
})

const rootAt = async (node: NodeProcess): Promise<string> => `${await relayOf(node)}/${agent.id}`
const tunnelAt = (node: NodeProcess) =>
  until(20_000, `a tunnel at ${node.name}`, async () => (await metricsOf(node.url)).get('rollcall_relay_tunnels') === 1)

test('a node without relay.listen takes no tunnel and shows no address of its own', async () => {
  const { url } = cluster.node(0)
  await assert.rejects(
    Tunnel.prepare({ registries: [url], signer: newSigner(), expose: server.port }),
    /set relay.listen/,
  )
  await tunnelAt(cluster.node(1))
  const entity = await (await fetch(`${url}/v1/entities/${agent.id}`)).json()
  assert.deepEqual([entity.entity_url, entity.relay_url], [`${await rootAt(cluster.node(1))}/`, undefined])
})

test('R3: no call fails while the node with the tunnel stops, and the record follows the tunnel', async () => {
  const root = await rootAt(cluster.node(2))
  await reachable(root)
  let isStopped = false
  const stopped = cluster
    .node(1)
    .kill('SIGTERM')
    .finally(() => (isStopped = true))
  const answers = new Set<string>()
  while (!isStopped) answers.add(await (await fetch(`${root}/hello`)).text())
  assert.deepEqual([[...answers], await stopped], [['agent'], 0])
  await until(10_000, 'the new address', async () => (await agent.client.get(agent.id)).entity_url === `${root}/`)
})

test('R6: after its node is killed, an open stream breaks and the agent is reached through a node that has restarted', async () => {
  await cluster.node(1).start()
  const root = await rootAt(cluster.node(1))
  await reachable(root)
  const stream = await fetch(`${root}/events`)
  const broken = assert.rejects(stream.text())
  await cluster.node(2).kill()
  await broken
  await tunnelAt(cluster.node(1))
  await reachable(root)
})
