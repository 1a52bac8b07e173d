/**
 * Status of entities while nodes restart, stop, hang and die, and while entities move between them (L1–L8a). The event
 * streams of all nodes would show an entity that was inactive for a millisecond.
 */
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import {
  BEAT_INTERVAL_MS,
  type BeatingAgent,
  FailoverAgent,
  moreBeats,
  RoamingAgent,
  SingleNodeAgent,
} from './support/beating.ts'
import { areEqual, stateOf } from './support/cluster-view.ts'
import { agentsNamed } from './support/many-agents.ts'
import { NativeSession } from './support/native-agent.ts'
import { Cluster, type NodeProcess } from './support/node-process.ts'
import { stretched, until } from './support/wait.ts'
import { Witness } from './support/witness.ts'
import { search, type ZyndAgent } from './support/zynd-agent.ts'

const THRESHOLD_MS = 10_000
/** Time from the last gossiped beat to the end of the lease: threshold plus renewal period (L4). */
const LEASE_MS = 14_000
/** Maximum age of the last gossiped beat when a node crashes. */
const RENEWAL_MS = 5_000

let cluster: Cluster
let a: NodeProcess
let b: NodeProcess
let c: NodeProcess
let urls: readonly string[]
let witness: Witness
/** Agents that change nodes continuously during all tests. */
let roamers: readonly RoamingAgent[] = []
let beating: BeatingAgent[] = []

before(async () => {
  cluster = await Cluster.start(3)
  ;[a, b, c] = [cluster.node(0), cluster.node(1), cluster.node(2)]
  urls = cluster.nodes.map((node) => node.url)
  witness = new Witness(cluster.nodes)
  const agents = await registered('roamer', 2)
  roamers = agents.map((agent, at) => new RoamingAgent(agent, [...urls.slice(at), ...urls.slice(0, at)], 2 * 2 ** at))
})

afterEach(async () => {
  await Promise.all(beating.map((one) => one.stop()))
  beating = []
})

after(async () => {
  await Promise.all(roamers.map((one) => one.stop()))
  await witness?.stop()
  await cluster?.stop()
})

/** Registers agents and waits until every node knows them. */
const registered = async (name: string, count: number): Promise<ZyndAgent[]> => {
  const agents = agentsNamed(name, count)
  for (const agent of agents) assert.equal((await agent.register(a.url)).status, 201)
  await until(5_000, `${name} everywhere`, async () => {
    return witness.of(idsOf(agents), 'registered').length === count * cluster.nodes.length
  })
  return agents
}

const idsOf = (agents: readonly ZyndAgent[]): string[] => agents.map(({ id }) => id)
const agentsOf = (many: readonly BeatingAgent[]): ZyndAgent[] => many.map(({ agent }) => agent)

/** Waits until every node shows the agents as active. They are stopped after the test. */
const startAll = async <T extends BeatingAgent>(started: readonly T[]): Promise<readonly T[]> => {
  beating.push(...started)
  await activeEverywhere(agentsOf(started))
  return started
}

const activeEverywhere = async (agents: readonly ZyndAgent[], nodes = urls): Promise<void> => {
  await until(10_000, 'active everywhere', async () => {
    const statuses = await Promise.all(nodes.flatMap((url) => agents.map((agent) => agent.status(url))))
    return statuses.every((status) => status === 'active')
  })
}

/** Starts six agents with the home node `node`: two know only this node, four fail over. */
const startAgents = async (
  name: string,
  node: NodeProcess,
): Promise<{ pinned: readonly SingleNodeAgent[]; faithful: readonly FailoverAgent[] }> => {
  const agents = await registered(name, 6)
  const home = [node.url, ...urls.filter((url) => url !== node.url)]
  const pinned = agents.slice(0, 2).map((agent) => new SingleNodeAgent(agent, node))
  const faithful = agents.slice(2).map((agent) => new FailoverAgent(agent, home))
  await startAll<BeatingAgent>([...pinned, ...faithful])
  return { pinned, faithful }
}

/** Starts an agent that moves on after each beat, a dozen times a second. That keeps all nodes busy, so only some tests have one. */
const startRestless = async (name: string): Promise<readonly RoamingAgent[]> =>
  startAll((await registered(name, 1)).map((agent) => new RoamingAgent(agent, urls, 1)))

test('L4: no beating agent becomes inactive on any node when a node restarts after SIGKILL', async () => {
  const { pinned, faithful } = await startAgents('restart', a)
  const all = [...pinned, ...faithful, ...(await startRestless('restless-at-restart'))]
  await a.kill('SIGKILL')
  await a.start()
  await Promise.all([a.ready(), moreBeats(all, 3)])
  await activeEverywhere(agentsOf(all))
  witness.neverInactive(idsOf(agentsOf(all)))
})

test('Mass false death, L5: no agent becomes inactive when a node is suspended for less than the threshold', async () => {
  const { pinned, faithful } = await startAgents('suspended', b)
  b.signal('SIGSTOP')
  try {
    await until(THRESHOLD_MS, 'suspect on its peers', async () => {
      const states = await Promise.all([a, c].map((node) => stateOf(node.url, b.nodeId)))
      return states.every((state) => state === 'suspect')
    })
  } finally {
    b.signal('SIGCONT')
  }
  const all = [...pinned, ...faithful]
  await moreBeats(all, 3)
  await activeEverywhere(agentsOf(all))
  witness.neverInactive(idsOf(agentsOf(all)))
})

test('Mass false death, L5, L7: a node suspended for longer keeps its entities active, and their next beats reactivate them on its peers', async (t) => {
  const { pinned, faithful } = await startAgents('hung', b)
  const ids = idsOf(agentsOf(pinned))
  b.signal('SIGSTOP')
  try {
    await until(2 * THRESHOLD_MS, 'gone on its peers', async () => {
      const states = await Promise.all([a, c].map((node) => stateOf(node.url, b.nodeId)))
      return states.every((state) => state === 'dead')
    })
    await until(LEASE_MS, 'its silent entities inactive there', async () => witness.of(ids, 'inactive').length === 4)
    await moreBeats(faithful, 1)
  } finally {
    b.signal('SIGCONT')
  }
  const woken = performance.now()
  await until(RENEWAL_MS, 'active again everywhere', async () => witness.of(ids, 'active').length === 3 * 2 + 4)
  t.diagnostic(`active again on the peers ${(performance.now() - woken).toFixed(0)} ms after it resumed`)
  await moreBeats([...pinned, ...faithful], 2)
  assert.deepEqual(
    witness
      .of(ids, 'inactive')
      .map(({ node, reason }) => `${node} ${reason}`)
      .sort(),
    ['node-0 lease_ended', 'node-0 lease_ended', 'node-2 lease_ended', 'node-2 lease_ended'],
  )
  await activeEverywhere(agentsOf(pinned))
  witness.neverInactive(idsOf(agentsOf(faithful)))
})

test('L8c: a second native session with the same key on the same node ends the first with 4409', async () => {
  const [agent] = await registered('twice', 1)
  assert.ok(agent)
  const [oldest] = await startAll([new FailoverAgent(agent, urls)])
  assert.ok(oldest)
  const newer = await NativeSession.open(a.url, [agent])
  await newer.beat(agent)
  const end = await until(2_000, 'the end of the older session', () =>
    Promise.race([oldest.session.stopped, undefined]),
  )
  assert.equal(end.value.closeCode, 4409)

  for (let i = 0; i < 3; i++) assert.equal((await newer.beat(agent)).status, 'active')
  assert.ok(newer.socket.isOpen)
  await activeEverywhere([agent])
  witness.neverInactive([agent.id])
  await newer.socket.close()
})

test('L8b, L8c: two Zynd processes with the same key keep running and are reported as duplicates', async (t) => {
  const [agent] = await registered('twin', 1)
  assert.ok(agent)
  const firstMs = performance.now()
  const [first] = await startAll([new SingleNodeAgent(agent, a)])
  // Zynd's timestamps have whole seconds, so the processes must beat at different times to be distinguishable.
  const isBetweenBeats = (): boolean =>
    Math.abs(((performance.now() - firstMs) % BEAT_INTERVAL_MS) - BEAT_INTERVAL_MS / 2) < BEAT_INTERVAL_MS / 8
  await until(10 * BEAT_INTERVAL_MS, 'the middle between two beats', async () => isBetweenBeats())
  const [second] = await startAll([new SingleNodeAgent(agent, b)])
  assert.ok(first && second)
  const twins = [first, second]
  const started = performance.now()
  // On a busy machine, beats of both processes often have equal times, which are no evidence.
  await until(30_000, 'the duplicate is reported', async () => {
    const shown = await Promise.all([a, b].map(async ({ url }) => (await agent.get(url)).body.duplicate_instance))
    return shown.includes(true)
  })
  t.diagnostic(`detected after ${(performance.now() - started).toFixed(0)} ms`)
  const duplicates = cluster.nodes.flatMap(({ log }) =>
    log.filter((line) => line.includes('two processes send heartbeats with the same key')),
  )
  assert.ok(duplicates.some((line) => line.includes(agent.id) && line.includes('"address":"127.0.0.1"')))
  await atBuiltDesk(async (desk) => {
    const { stdout } = await desk.run(['doctor', agent.id, '--registry', a.url, '--quiet'])
    assert.equal(stdout.trim(), 'instances')
  })
  await moreBeats(twins, 10)
  witness.neverInactive([agent.id])
})

test('L3, L4: a node that shuts down lists other nodes to its sessions and closes them with 1001, and no agent becomes inactive while it restarts', async () => {
  const { pinned, faithful } = await startAgents('moving', c)
  const [agent] = await registered('told', 1)
  assert.ok(agent)
  const session = await NativeSession.open(c.url, [agent])
  await session.beat(agent)
  const stopped = c.kill('SIGTERM')
  const moved = await session.socket.nextOf('moved')
  assert.deepEqual([...listing(moved)].sort(), [a.url, b.url].sort())
  assert.deepEqual(await session.socket.closed(), { code: 1001, reason: 'going_away' })
  const elsewhere = await NativeSession.open(String(listing(moved)[0]), [agent])
  await elsewhere.beat(agent)
  await moreBeats(faithful, 3)
  assert.equal(await stopped, 0)
  // This agent sends no further beats, and the restart can take longer than the threshold.
  witness.neverInactive([agent.id])
  await elsewhere.socket.close()
  await c.start()
  const all = [...pinned, ...faithful]
  await Promise.all([c.ready(), moreBeats(all, 3)])
  await activeEverywhere(agentsOf(all))
  witness.neverInactive(idsOf(agentsOf(all)))
})

const listing = ({ nodes }: Readonly<Record<string, unknown>>): readonly unknown[] =>
  Array.isArray(nodes) ? nodes : []

test('The registrar dies, L3: entities that change nodes continuously never become inactive on any node', async (t) => {
  const restless = await startRestless('restless')
  await Promise.all([moreBeats(roamers, 3), moreBeats(restless, 30)])
  const all = [...restless, ...roamers]
  t.diagnostic(`moves: ${all.map(({ moves }) => moves).join(', ')}`)
  await activeEverywhere(agentsOf(all))
  witness.neverInactive(idsOf(agentsOf(all)))
})

test('The registrar dies, L4: silent entities of a killed node leave the search results once, when their leases end', async (t) => {
  const { pinned, faithful } = await startAgents('bereft', c)
  const ids = idsOf(agentsOf(pinned))
  const survivors = [a, b]
  await c.kill('SIGKILL')
  const diedMs = performance.now()
  const found = async (): Promise<boolean[]> => {
    const answers = await Promise.all(survivors.map(({ url }) => search(url, { query: 'bereft', max_results: 100 })))
    return answers.flatMap((hits) => ids.map((id) => hits.includes(id)))
  }
  const first = await until(2 * LEASE_MS, 'the first entity missing from search', async () =>
    (await found()).includes(false),
  )
  const last = await until(
    THRESHOLD_MS,
    'all entities missing from search',
    async () => !(await found()).includes(true),
  )
  const lastMs = first.tookMs + last.tookMs
  t.diagnostic(`missing from search ${first.tookMs.toFixed(0)} to ${lastMs.toFixed(0)} ms after SIGKILL of their node`)
  assert.ok(first.tookMs >= LEASE_MS - RENEWAL_MS, `${first.tookMs} ms`)
  assert.ok(lastMs <= stretched(LEASE_MS + 2_500), `${lastMs} ms`)
  for (const { atMs } of witness.of(ids, 'inactive')) assert.ok(atMs - diedMs >= LEASE_MS - RENEWAL_MS)

  await moreBeats(faithful, 2)
  await c.start()
  await moreBeats([...pinned, ...faithful], 2)
  await activeEverywhere(agentsOf(pinned))
  const gone = witness.of(ids, 'inactive').filter(({ node }) => node !== c.name)
  assert.deepEqual(gone.map(({ node, reason }) => `${node} ${reason}`).sort(), [
    'node-0 lease_ended',
    'node-0 lease_ended',
    'node-1 lease_ended',
    'node-1 lease_ended',
  ])
  // The restarted node may show outdated statuses until it has synced.
  const elsewhere = idsOf([...agentsOf(faithful), ...agentsOf(roamers)])
  witness.neverInactive(
    elsewhere,
    survivors.map(({ name }) => name),
  )
  await activeEverywhere([...agentsOf(faithful), ...agentsOf(roamers)])
})

test('S3: after all tests, the nodes have equal digests and logged no errors', async () => {
  await until(10_000, 'equal digests', () => areEqual(urls))
  for (const node of cluster.nodes) assert.deepEqual(node.faults, [])
})
