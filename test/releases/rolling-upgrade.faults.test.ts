import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { HeartbeatSession } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'
import { readManifest } from '../../scripts/pack/manifest.ts'
import { areEqual } from '../e2e/support/cluster-view.ts'
import { agentsNamed, listed } from '../e2e/support/many-agents.ts'
import { metricsOf } from '../e2e/support/metrics.ts'
import { NodeProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { Witness } from '../e2e/support/witness.ts'
import { call } from '../e2e/support/zynd-agent.ts'
import { builtRelease } from './build-release.ts'
import { startCallingTeam } from './calls-in-upgrade.ts'
import { RELEASE } from './release.ts'
import { SteadyWriter } from './steady-writer.ts'

const CURRENT_VERSION = readManifest('packages/command/cli').version
/** The threshold must outlast a restart, which has taken over 20 s on a busy machine. Otherwise the stored heartbeats expire, as they should. */
const SETTINGS = [
  'heartbeat.interval_seconds=2',
  'heartbeat.inactive_threshold_seconds=40',
  'heartbeat.max_clock_skew_seconds=8',
  'sync.interval_seconds=4',
  'bloom.rebuild_interval_seconds=20',
  'tombstone.retention_seconds=20',
]
/** More heartbeats than a lease lasts. A node that ignored those of the other version would show it. */
const BEATS_PER_STAGE = 30

/** The cluster and the agents of one upgrade. */
interface Upgrade {
  readonly folder: string
  readonly nodes: NodeProcess[]
  readonly sessions: HeartbeatSession[]
  /** Agents that beat, with the time from which every node showed them as active. */
  readonly activeSinceMs: Map<string, number>
  readonly beats: Map<string, number>
  /** Entities of a watcher, which sends their heartbeats itself. */
  readonly watched: string[]
}

const newUpgrade = (t: TestContext): Upgrade => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-upgrade-'))
  const upgrade: Upgrade = { folder, nodes: [], sessions: [], activeSinceMs: new Map(), beats: new Map(), watched: [] }
  t.after(async () => {
    await Promise.all(upgrade.sessions.map((session) => session.stop({ goodbye: false })))
    await Promise.allSettled(upgrade.nodes.map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  })
  return upgrade
}

/** Each node runs a link, so that an upgrade changes nothing but the program. */
const install = (folder: string, name: string, program: string): string => {
  const link = join(folder, `${name}.js`)
  rmSync(link, { force: true })
  symlinkSync(program, link)
  return link
}

const startCluster = async ({ folder, nodes }: Upgrade, program: string): Promise<void> => {
  const start = async (name: string, environment: NodeJS.ProcessEnv): Promise<NodeProcess> => {
    const dataDir = join(folder, name)
    const node = new NodeProcess({
      name,
      dataDir,
      settings: SETTINGS,
      join: [],
      environment,
      program: install(folder, name, program),
    })
    nodes.push(node)
    await (await node.start()).ready()
    return node
  }
  const founder = await start('node-a', {})
  const invite = [
    program,
    'cluster',
    'invite',
    '--data',
    founder.dataDir,
    '--address',
    founder.mesh.replace(/\/p2p\/.*/, ''),
  ]
  await Promise.all(
    ['node-b', 'node-c'].map(async (name) => {
      const { stdout } = await promisify(execFile)(process.execPath, invite)
      await start(name, { ROLLCALL_JOIN: stdout.trim() })
    }),
  )
}

const notActiveAt = async (node: NodeProcess, ids: Iterable<string>): Promise<string[]> => {
  const entities = await listed(node.url)
  return [...ids].filter((id) => entities.get(id)?.status !== 'active')
}

/** Starts agents whose heartbeats go to `home` as long as it runs. */
const startAgents = async ({ nodes, sessions, activeSinceMs, beats }: Upgrade, home: NodeProcess): Promise<void> => {
  const entities = agentsNamed(`beating-${sessions.length}-${home.name}`, 3)
  for (const agent of entities) assert.equal((await agent.register(home.url)).status, 201)
  const registries = [...new Set([home.url, ...nodes.map(({ url }) => url)])]
  const session = new HeartbeatSession({ registries, entities, WebSocket: nodeWebSocket })
  sessions.push(session)
  session.on('acked', ({ entityId }) => beats.set(entityId, (beats.get(entityId) ?? 0) + 1))
  session.start()
  const ids = entities.map(({ id }) => id)
  for (const node of nodes) {
    await until(30_000, `new agents active at ${node.name}`, async () => (await notActiveAt(node, ids)).length === 0)
  }
  for (const id of ids) activeSinceMs.set(id, Date.now())
}

const outlastLeases = async ({ activeSinceMs, beats }: Upgrade): Promise<void> => {
  beats.clear()
  await until(120_000, 'heartbeats of all agents', async () =>
    [...activeSinceMs.keys()].every((id) => (beats.get(id) ?? 0) >= BEATS_PER_STAGE),
  )
}

/** A second transition to active also counts: it reveals an agent that a restart loaded as inactive. */
const assertUndisturbed = async ({ activeSinceMs, watched }: Upgrade, node: NodeProcess): Promise<void> => {
  const { body } = await call(`${node.url}/v1/history?type=active,inactive&limit=1000`)
  assert.ok(Array.isArray(body.transitions), JSON.stringify(body))
  const changes = body.transitions.filter(
    ({ type, at, entity_id }) =>
      type === 'inactive' || (!watched.includes(entity_id) && Date.parse(at) > (activeSinceMs.get(entity_id) ?? 0)),
  )
  assert.deepEqual(changes, [], `history of ${node.name}`)
  const metrics = await metricsOf(node.url)
  const received = (outcome: string): number =>
    metrics.get(`rollcall_gossip_messages_total{direction="in",outcome="${outcome}"}`) ?? 0
  assert.ok(received('accept') > 0, `${node.name} accepted gossip`)
  assert.equal(received('reject'), 0, `gossip messages that ${node.name} rejected`)
  assert.deepEqual(node.faults, [], `log of ${node.name}`)
}

/** Operators often upgrade the command before the nodes. */
const assertCommandsWork = async ({ folder, activeSinceMs }: Upgrade, { url }: NodeProcess): Promise<void> => {
  const [id] = activeSinceMs.keys()
  const env = { PATH: process.env.PATH, HOME: folder, ROLLCALL_REGISTRY_URL: url }
  const rollcall = (...words) => promisify(execFile)(process.execPath, [ROLLCALL, ...words], { env })
  for (const words of [['ls'], ['search', 'beating'], ['info', id]]) {
    const { stdout, stderr } = await rollcall(...words)
    assert.match(stdout, /beating-/)
    assert.doesNotMatch(stderr, /warning/)
  }
  // While nodes restart, the cluster is not always healthy, and the command then fails after its output.
  assert.match((await rollcall('status').catch((failure) => failure)).stdout, /^node +node-a$/m)
}

const versionOf = async ({ url }: NodeProcess): Promise<unknown> => (await call(`${url}/v1/info`)).body.version

test(`three nodes of ${RELEASE.version} with a policy and watchers are upgraded one by one under calls, and no agent is inactive for a moment`, async (t) => {
  const upgrade = newUpgrade(t)
  const { folder, nodes, activeSinceMs, watched } = upgrade
  const program = await builtRelease()
  await startCluster(upgrade, program)
  const team = await startCallingTeam(t, nodes, program, folder)
  watched.push(...team.ids)
  const urls = nodes.map(({ url }) => url)
  const witness = new Witness(nodes)
  t.after(() => witness.stop())
  await Promise.all(nodes.map((node) => startAgents(upgrade, node)))
  await assertCommandsWork(upgrade, nodes[0])
  const writer = new SteadyWriter(urls)
  t.after(() => writer.stop())

  for (const node of nodes) {
    const acknowledged = writer.acknowledged
    assert.equal(await versionOf(node), RELEASE.version)
    await assertUndisturbed(upgrade, node)
    assert.equal(await node.kill('SIGTERM'), 0)
    install(folder, node.name, ROLLCALL)
    await (await node.start()).ready()
    assert.deepEqual(await notActiveAt(node, activeSinceMs.keys()), [], `not active at the upgraded ${node.name}`)
    assert.equal(await versionOf(node), CURRENT_VERSION)
    await startAgents(upgrade, node)
    // The commands use the time in which the leases run out.
    await Promise.all([outlastLeases(upgrade), team.assertWorks(node)])
    assert.ok(writer.acknowledged > acknowledged, 'writes were acknowledged during the stage')
  }

  await writer.stop()
  assert.deepEqual(writer.failures, [])
  await until(60_000, 'equal digests', () => areEqual(urls))
  for (const node of nodes) {
    await assertUndisturbed(upgrade, node)
    const written = [...(await listed(node.url))].filter(([id]) => !activeSinceMs.has(id) && !watched.includes(id))
    assert.deepEqual(new Map(written.map(([id, { summary }]) => [id, summary])), writer.summaries, node.name)
  }
  witness.neverInactive(activeSinceMs.keys())
  const witnessed = new Set(
    witness.of(activeSinceMs.keys(), 'active').map(({ node, entityId }) => `${node} ${entityId}`),
  )
  assert.equal(witnessed.size, nodes.length * activeSinceMs.size, 'the events of every node show every agent')
  await team.finish()
})
