import { type ClusterNode, pause, RollcallError, systemClock } from '@rollcall/client'
import {
  type Answer,
  type Connection,
  type Invocation,
  printAnswer,
  type WatchOptions,
  withWatchOption,
} from '@rollcall/connection'
import { durationMs, EXIT, facts, statusStyle, type Terminal } from '@rollcall/terminal'
import { type Command, Option } from 'commander'
import { type ClusterStatus, healthLines, healthWord } from './cluster-health.ts'
import { machineProblems } from './silent-machines.ts'

interface Options extends WatchOptions {
  readonly wait?: number
}

const POLL_MS = 500

/** `rollcall node status`: prints the state of a node and of its cluster. */
export const nodeStatus = (command: Command) => {
  withWatchOption(
    command.description('show the state of a node and of its cluster; exits with 1 unless the cluster is healthy'),
  ).addOption(
    new Option('--wait <time>', 'wait up to this long for a healthy cluster, such as 2m')
      .argParser(durationMs)
      .conflicts('watch'),
  )
  return ({ terminal, connection }: Invocation, options: Options): Promise<number> =>
    printAnswer(terminal, options, async (signal) => {
      const endMs = performance.now() + (options.wait ?? 0)
      const untilHealthy = async (): Promise<Answer> => {
        while (performance.now() < endMs) {
          // Nodes that start do not answer, or cannot check a token yet.
          const answer = await fetchStatus(terminal, connection, signal).catch((error: unknown) => {
            if (!(error instanceof RollcallError)) throw error
          })
          if (answer?.exit === EXIT.ok) return answer
          await pause(systemClock, POLL_MS, signal)
        }
        return fetchStatus(terminal, connection, signal)
      }
      return terminal.progress(options.wait ? 'waiting for a healthy cluster' : 'fetching the status', untilHealthy())
    })
}

const fetchStatus = async (terminal: Terminal, connection: Connection, signal: AbortSignal): Promise<Answer> => {
  const client = connection.client()
  const [asked] = await Promise.allSettled([client.cluster({ signal })])
  const problems = await machineProblems(connection, asked.status === 'fulfilled' ? asked.value : undefined, signal)
  if (asked.status === 'rejected') {
    if (problems.length === 0 || asked.reason?.http === 401) throw asked.reason
    // No node of a new cluster is ready until all are connected, and only their own reasons say which are not.
    const human = [terminal.style.red('no node has described the cluster'), ...problems.map((text) => `  ${text}`)]
    return { exit: EXIT.failed, json: { healthy: false, reasons: problems }, quiet: ['unhealthy'], human }
  }
  const { healthy, reasons } = asked.value
  const cluster = { ...asked.value, healthy: healthy && problems.length === 0, reasons: [...reasons, ...problems] }
  const { not_ready: problem } = await client.read('/health', { signal })
  const self = cluster.nodes.find((node) => node.self === true)
  return {
    exit: cluster.healthy ? EXIT.ok : EXIT.failed,
    json: { ...cluster, self: self ?? null },
    quiet: [healthWord(cluster)],
    human: [
      ...facts([
        ...(self === undefined ? [] : nodeFacts(self, problem)),
        ...modelFacts(cluster),
        ...peerFacts(terminal, cluster),
      ]),
      ...healthLines(terminal, { ...cluster, reasons }, problems),
    ],
  }
}

type Facts = Parameters<typeof facts>[0]

const nodeFacts = (node: ClusterNode, problem: unknown): Facts => {
  const counts = countsOf(node)
  return [
    ['node', node.name],
    ['id', node.node_id],
    ['url', node.url],
    ['mode', textOf(node, 'mode')],
    ['version', textOf(node, 'version')],
    ['ready', problem === undefined ? 'yes' : `no: ${problem}`],
    [
      'instances',
      `${counts.active ?? 0} running, ${counts.inactive ?? 0} not running, ${counts.tombstones ?? 0} removed`,
    ],
    ['digest', textOf(node, 'digest')],
  ]
}

const modelFacts = ({ search_model: model }: ClusterStatus): Facts =>
  model === undefined
    ? []
    : [['model', `${model.name}${model.fingerprint && ` (${model.fingerprint})`}: ${model.progress}`]]

const peerFacts = (terminal: Terminal, cluster: ClusterStatus): Facts => {
  const { nodes, lag_seconds: lagSeconds } = cluster
  const { style } = terminal
  const states = ['alive', 'suspect', 'dead'].map((state) => {
    const names = nodes.filter((node) => node.self !== true && node.state === state)
    return names.length === 0 ? undefined : `${names.length} ${statusStyle(style, state)}`
  })
  const peers = states.filter((part) => part !== undefined).join(', ') || 'none'
  return [
    ['peers', peers],
    ['lag', lagSeconds === null ? undefined : `${lagSeconds.toFixed(1)} s`],
  ]
}

export const textOf = (node: ClusterNode, field: string): string | undefined => {
  const value = node[field]
  return typeof value === 'string' ? value : undefined
}

export const countsOf = (node: ClusterNode): Readonly<Record<string, number>> =>
  Object.fromEntries(Object.entries(node.entities ?? {}).filter(([, count]) => typeof count === 'number'))
