/**
 * Runs three nodes for an hour with everything that happens to a cluster in daily use: agents come, go and move to other nodes,
 * clients search, and each node restarts once. Finds slow leaks and rare errors that short tests miss.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { selfOf } from '../e2e/support/cluster-view.ts'
import { Cluster, type NodeProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure, Goal } from './bench.ts'
import { CommandProcess } from './load/command-process.ts'
import type { SoakCommand, SoakCounts } from './load/soak.ts'
import { SoakWatch } from './soak-watch.ts'

const NODES = 3
/** Preloaded into the nodes. */
const COLLECTOR = new URL('./load/collect-garbage.mjs', import.meta.url)
/** As in the image and in the systemd unit. */
const ENVIRONMENT = { NODE_OPTIONS: `--import=${COLLECTOR.href}`, MALLOC_ARENA_MAX: '2' }

interface Plan {
  readonly agents: number
  readonly agentsPerSession: number
  readonly intervalSeconds: number
  /** Time between two samples, and their number. */
  readonly sampleMs: number
  readonly samples: number
  readonly settings: readonly string[]
}

/**
 * Default settings. Some growth of memory is expected: nodes keep signed deregistrations (T2), which need 1 to 2 KB each, and
 * their caches of keys, events and transitions fill within hours.
 */
const FULL: Plan = {
  agents: 10_000,
  agentsPerSession: 100,
  intervalSeconds: 30,
  sampleMs: 60_000,
  samples: 60,
  settings: [],
}

/** Shorter leases, so that they can end within the run. */
const QUICK: Plan = {
  agents: 500,
  agentsPerSession: 50,
  intervalSeconds: 5,
  sampleMs: 10_000,
  samples: 12,
  settings: [
    'heartbeat.interval_seconds=5',
    'heartbeat.max_clock_skew_seconds=10',
    'heartbeat.inactive_threshold_seconds=50',
  ],
}

/** Samples before which a node restarts, as shares of all samples: in an hour at 15, 25 and 35 minutes. */
const RESTARTS = [15 / 60, 25 / 60, 35 / 60]

const NONE: Goal = { is: 'at most', value: 0 }

const sum = (values: Iterable<number>): number => [...values].reduce((total, value) => total + value, 0)

/** Stops a node as an operator does and starts it again on its data. Returns the seconds until it was ready. */
const restart = async (node: NodeProcess, say: BenchOptions['say']): Promise<void> => {
  const startedMs = performance.now()
  const code = await node.kill('SIGTERM')
  const stoppedMs = performance.now()
  await node.start()
  await node.ready()
  const seconds = (fromMs: number, toMs: number): string => ((toMs - fromMs) / 1_000).toFixed(1)
  say(
    `${node.name} restarted: stopped with code ${code} in ${seconds(startedMs, stoppedMs)} s, ready after another ${seconds(stoppedMs, performance.now())} s`,
  )
}

const progress = (counts: SoakCounts): string => {
  const { agents, acknowledged, rejected, lost, searches, lookups, failed, seenInactive } = counts
  return [
    `${agents} agents`,
    `${acknowledged} beats acknowledged, ${sum(Object.values(rejected))} rejected, ${lost} lost`,
    `${failed.searches} of ${searches} searches and ${failed.lookups} of ${lookups} look-ups failed`,
    `${seenInactive} seen inactive`,
  ].join('; ')
}

/** Waits until all nodes have equal digests and show exactly these agents as active. Returns the number of unequal nodes. */
const unequalNodes = async (nodes: readonly NodeProcess[], agents: number, say: BenchOptions['say']) => {
  const state = async (): Promise<string[]> => {
    const all = await Promise.all(nodes.map((node) => selfOf(node.url)))
    return all.map(({ digest, entities }) => `${digest}, ${entities.active} active, ${entities.inactive} inactive`)
  }
  try {
    await until(60_000, 'equal nodes', async () => {
      const [first, ...others] = await state()
      const isComplete = first?.endsWith(`, ${agents} active, 0 inactive`) ?? false
      if (isComplete && others.every((other) => other === first)) return true
      await pause(500)
      return false
    })
    return 0
  } catch (error) {
    const last = await state()
    say(`${String(error)}: ${agents} agents; ${last.join('; ')}`)
    return Math.max(1, new Set(last).size - 1)
  }
}

const loadFigures = (counts: SoakCounts): readonly Figure[] => {
  const { failed, rejected } = counts
  return [
    { what: 'agents', value: counts.agents, unit: '' },
    { what: 'agents replaced', value: counts.replaced, unit: '' },
    { what: 'sessions moved', value: counts.moved, unit: '' },
    { what: 'beats acknowledged', value: counts.acknowledged, unit: '' },
    { what: 'beats rejected', value: sum(Object.values(rejected)), unit: '', goal: NONE },
    { what: 'beats without an answer when their connection closed', value: counts.lost, unit: '' },
    { what: 'longest time between two acknowledgments of an agent', value: counts.longestGapMs / 1_000, unit: 's' },
    { what: 'sessions ended by a node', value: counts.sessionsEnded, unit: '', goal: NONE },
    { what: 'searches', value: counts.searches, unit: '' },
    { what: 'failed searches', value: failed.searches, unit: '', goal: NONE },
    { what: 'failed look-ups', value: failed.lookups, unit: '', goal: NONE },
    { what: 'failed registrations and deregistrations', value: failed.changes, unit: '', goal: NONE },
    { what: 'look-ups that showed an active agent as inactive', value: counts.seenInactive, unit: '', goal: NONE },
  ]
}

const measure = async (
  { nodes }: Cluster,
  load: CommandProcess<SoakCommand>,
  { plan, say }: { readonly plan: Plan; readonly say: BenchOptions['say'] },
): Promise<readonly Figure[]> => {
  const { agents, agentsPerSession, intervalSeconds, samples, sampleMs } = plan
  say(`registering ${agents} agents`)
  const urls = nodes.map((node) => node.url)
  await load.do({ type: 'start', urls, agents, agentsPerSession, spreadMs: intervalSeconds * 1_000 })
  const watch = new SoakWatch(nodes)
  await watch.sample({ collects: false })
  const startedMs = performance.now()
  const restarts = RESTARTS.map((share) => Math.round(share * samples))
  let reported = 0
  for (let number = 1; number <= samples; number++) {
    await pause(Math.max(0, startedMs + number * sampleMs - performance.now()))
    const restarted = nodes[restarts.indexOf(number)]
    if (restarted !== undefined) await restart(restarted, say)
    const collects = number === Math.round(samples / 6) || number === samples
    const resources = await watch.sample({ collects })
    const counts = await load.do<SoakCounts>({ type: 'counts' })
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(0)
    say(`${seconds} s: ${progress(counts)}; ${resources}`)
    for (const failure of counts.failures.slice(reported)) say(`  ${failure}`)
    reported = counts.failures.length
  }
  const counts = await load.do<SoakCounts>({ type: 'calm' })
  const unequal = await unequalNodes(nodes, counts.agents, say)
  await watch.sample({ collects: false })
  for (const transition of watch.falseTransitions.slice(0, 20)) say(`false transition: ${transition}`)
  for (const fault of watch.faults) say(`log: ${fault}`)
  return [
    { what: 'transitions to inactive, all nodes', value: watch.falseTransitions.length, unit: '', goal: NONE },
    { what: 'nodes with another digest or other active agents at the end', value: unequal, unit: '', goal: NONE },
    { what: 'errors in the logs of the nodes', value: watch.faults.size, unit: '', goal: NONE },
    ...loadFigures(counts),
    ...watch.figures(),
  ]
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const plan = quick ? QUICK : FULL
  const cluster = await Cluster.start(NODES, plan.settings, ENVIRONMENT)
  const load = new CommandProcess<SoakCommand>(new URL('./load/soak.ts', import.meta.url))
  try {
    return await measure(cluster, load, { plan, say })
  } finally {
    await load.end()
    await cluster.stop()
  }
}

export const soak: Bench = {
  name: 'soak',
  what: '10 000 agents on three nodes for an hour, with restarts, moving and replaced agents, and searches',
  run,
}
