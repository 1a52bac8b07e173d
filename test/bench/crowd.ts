/** Connects 10,000 instances to one of three nodes with default times, and counts false suspicions. */
import { availableParallelism } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { areEqual } from '../e2e/support/cluster-view.ts'
import { metricsOf } from '../e2e/support/metrics.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { CommandProcess } from './load/command-process.ts'
import type { CrowdCommand } from './load/crowd.ts'

const SERVICES = 2_000
const INSTANCES_EACH = 5
const COUNT = SERVICES * INSTANCES_EACH
const INTERVAL_MS = 30_000
/** A socket with this many instances is never silent long enough for a ping. */
const SHARED = 20
const NO_LIMITS = [
  'limits.registrations_per_address_per_minute=0',
  'limits.registrations_per_address_per_day=0',
  'limits.reads_per_address_per_minute=0',
  'limits.sockets_per_address=0',
]

const read = async <T>(node: BenchNode, path: string): Promise<T> => (await fetch(node.url + path)).json() as Promise<T>

const sumOf = async (nodes: readonly BenchNode[], metric: string): Promise<number> => {
  const samples = (await Promise.all(nodes.map((node) => metricsOf(node.url)))).flatMap((metrics) => [...metrics])
  return samples.reduce((sum, [name, value]) => (name.replace(/\{.*/, '') === metric ? sum + value : sum), 0)
}

const suspicions = (nodes: readonly BenchNode[]): Promise<number> => sumOf(nodes, 'rollcall_suspicions_total')

/** Returns the share of one core that the node uses, in percent. */
const cpuShare = async (node: BenchNode, ms: number): Promise<number> => {
  await node.look()
  await pause(ms)
  return (100 * (await node.look()).cpuMs) / ms
}

/** Returns the share of a core that pings add, in percent. Shared sockets are no baseline: their heartbeats arrive in batches. */
const pingShare = async (node: BenchNode, rounds: number): Promise<number> => {
  let sum = 0
  for (let round = 0; round < rounds; round++) {
    await node.sendPings(false)
    sum -= await cpuShare(node, INTERVAL_MS)
    await node.sendPings(true)
    sum += await cpuShare(node, INTERVAL_MS)
  }
  return sum / rounds
}

/** Keeps each core busy three times over. Returns the least number of services for which a node had a route. */
const routesWhileBusy = async (nodes: readonly BenchNode[], ms: number): Promise<number> => {
  const spinners = Array.from({ length: 3 * availableParallelism() }, () => new Worker('for (;;);', { eval: true }))
  let least = Number.POSITIVE_INFINITY
  try {
    for (const endMs = performance.now() + ms; performance.now() < endMs; await pause(2_000)) {
      for (const node of nodes) {
        const { http } = await read<{ readonly http?: { readonly services?: object } }>(node, '/v1/discovery/traefik')
        least = Math.min(least, Object.keys(http?.services ?? {}).length)
      }
    }
  } finally {
    await Promise.all(spinners.map((spinner) => spinner.terminate()))
  }
  return least
}

const attached = async (node: BenchNode): Promise<number> => {
  type Line = { readonly self: boolean; readonly attached_entities: number | null }
  const { nodes } = await read<{ readonly nodes: readonly Line[] }>(node, '/v1/cluster')
  return nodes.find(({ self }) => self)?.attached_entities ?? 0
}

/** Registers the instances. Returns a function that attaches them all to the first node. */
const startCrowd = async (ending: AsyncDisposableStack, nodes: readonly BenchNode[]) => {
  const crowd = new CommandProcess<CrowdCommand>(new URL('./load/crowd.ts', import.meta.url))
  ending.defer(() => crowd.end())
  for (const node of nodes) await until(60_000, 'a ready node', async () => (await fetch(`${node.url}/ready`)).ok)
  const [home] = nodes
  await crowd.do({ type: 'register', url: home.url, services: SERVICES, instancesEach: INSTANCES_EACH })
  await until(120_000, 'equal digests', () => areEqual(nodes.map(({ url }) => url)))
  return async (perSocket: number): Promise<void> => {
    await crowd.do({ type: 'connect', urls: nodes.map(({ url }) => url), perSocket, overMs: INTERVAL_MS })
    await until(
      60_000,
      'all instances at one node',
      async () => (await attached(home)) === COUNT || (await pause(1_000, false)),
    )
  }
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const quietMs = quick ? 60_000 : 900_000
  await using ending = new AsyncDisposableStack()
  const { nodes } = ending.adopt(await BenchNodes.of(3, NO_LIMITS), (all) => all.stop())
  const [home] = nodes
  await Promise.all(
    nodes.map((node) => node.start({ join: nodes.flatMap((other) => (other === node ? [] : [other.mesh])) })),
  )
  const connect = await startCrowd(ending, nodes)
  say(`${COUNT} instances registered; ${SHARED} on each socket, which needs no pings`)
  await connect(SHARED)
  const shared = await cpuShare(home, 2 * INTERVAL_MS)
  say(`one socket each, for ${quietMs / 60_000} min`)
  await connect(1)
  const alone = await cpuShare(home, quietMs)
  const pings = await pingShare(home, quick ? 2 : 4)
  const quiet = await suspicions(nodes)
  say('busy machine')
  const routes = await routesWhileBusy(nodes, 2 * INTERVAL_MS)
  const busy = (await suspicions(nodes)) - quiet
  return [
    { what: 'quiet machine: suspicions at all nodes', value: quiet, unit: '', goal: { is: 'at most', value: 0 } },
    { what: '… CPU time of the node', value: alone, unit: '% of a core' },
    { what: '… for pings', value: pings, unit: '% of a core', goal: { is: 'at most', value: 5 } },
    { what: `… with ${SHARED} instances on each socket`, value: shared, unit: '% of a core' },
    { what: 'busy machine: suspicions at all nodes', value: busy, unit: '' },
    { what: '… services without a route', value: SERVICES - routes, unit: '', goal: { is: 'at most', value: 0 } },
  ]
}

export const crowd: Bench = {
  name: 'crowd',
  what: 'suspicions and pings with 10 000 connected instances',
  run,
}
