/** Tests the failover of a thousand agents when their node restarts. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { FailoverAgent } from './support/beating.ts'
import { agentsNamed, registerAll } from './support/many-agents.ts'
import { Cluster } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { Witness } from './support/witness.ts'

const SECOND = 1_000
const CROWD = 1_000

const CALM: readonly string[] = [
  'heartbeat.interval_seconds=5',
  'heartbeat.inactive_threshold_seconds=20',
  'heartbeat.max_clock_skew_seconds=2.5',
  'sync.interval_seconds=2',
]

let cluster: Cluster
const beating: FailoverAgent[] = []

before(async () => {
  cluster = await Cluster.start(2, CALM)
})

after(async () => {
  await Promise.all(beating.map((agent) => agent.stop()))
  await cluster?.stop()
})

const living = async (name: string, count: number, urls: readonly string[]): Promise<readonly FailoverAgent[]> => {
  const agents = agentsNamed(name, count)
  const registrations = agents.map((agent) => ({ id: agent.id, body: agent.registration() }))
  assert.deepEqual(await registerAll(urls[0] ?? '', registrations), [])
  const started = agents.map((agent) => new FailoverAgent(agent, urls))
  beating.push(...started)
  await until(30 * SECOND, `a beat of each ${name}`, async () => started.every(({ acks }) => acks > 0))
  return started
}

test(`Mass false death, L4: when a node with ${CROWD} agents is killed and restarted, no agent becomes inactive and the other node goes on answering`, async (t) => {
  const [dying, other] = cluster.nodes
  assert.ok(dying && other)
  const crowd = await living('crowd', CROWD, [dying.url, other.url])
  const others = await living('other', 20, [other.url])
  const witness = new Witness([other])
  t.after(() => witness.stop())
  const gaps: number[] = []
  for (const { session } of others) {
    let lastMs = performance.now()
    session.on('acked', () => {
      gaps.push(performance.now() - lastMs)
      lastMs = performance.now()
    })
  }
  const before = beating.map(({ acks }) => acks)
  const diedMs = performance.now()
  await dying.kill('SIGKILL')
  await dying.start()
  await until(60 * SECOND, 'two more beats of each agent', async () =>
    beating.every(({ acks }, at) => acks >= (before[at] ?? 0) + 2),
  )
  t.diagnostic(`all ${CROWD} agents reconnected ${((performance.now() - diedMs) / SECOND).toFixed(1)} s after SIGKILL`)
  const worstMs = Math.max(...gaps)
  t.diagnostic(`longest time between two acknowledgements of the other agents: ${(worstMs / SECOND).toFixed(1)} s`)
  witness.neverInactive([...crowd, ...others].map(({ agent }) => agent.id))
})
