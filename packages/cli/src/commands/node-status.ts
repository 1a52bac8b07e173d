import type { ClusterNode } from '@rollcall/client'
import type { Command } from 'commander'
import { statusStyle } from '../output/style.ts'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'
import { EXIT } from '../program/failure.ts'
import { printAnswer, type WatchOptions, withWatchOption } from '../remote/answer.ts'
import { type ClusterStatus, healthLines, healthWord } from '../remote/cluster-health.ts'

/** `rollcall node status`: prints the state of a node and of its cluster. */
export const nodeStatus = (command: Command) => {
  withWatchOption(
    command.description('show the state of a node and of its cluster; exits with 1 unless the cluster is healthy'),
  )
  return (context: Context, options: WatchOptions): Promise<number> => {
    const client = context.client()
    return printAnswer(context, options, async (signal) => {
      const answers = Promise.all([client.cluster({ signal }), client.read('/health', { signal })])
      const [cluster, { not_ready: problem }] = await context.progress('fetching the status', answers)
      const self = cluster.nodes.find((node) => node.self === true)
      return {
        exit: cluster.healthy ? EXIT.ok : EXIT.failed,
        json: { ...cluster, self: self ?? null },
        quiet: [healthWord(cluster)],
        human: [
          ...facts([
            ...(self === undefined ? [] : nodeFacts(self, problem)),
            ...modelFacts(cluster),
            ...peerFacts(context, cluster),
          ]),
          ...healthLines(context, cluster),
        ],
      }
    })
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
    ...(node.full === true ? [['full', 'rejects registrations; `rollcall remove --unused` frees space'] as const] : []),
    [
      'instances',
      `${counts.active ?? 0} active, ${counts.inactive ?? 0} inactive, ${counts.tombstones ?? 0} tombstones`,
    ],
    ['digest', textOf(node, 'digest')],
  ]
}

const modelFacts = ({ search_model: model }: ClusterStatus): Facts =>
  model === undefined
    ? []
    : [['model', `${model.name}${model.fingerprint && ` (${model.fingerprint})`}: ${model.progress}`]]

const peerFacts = (context: Context, cluster: ClusterStatus): Facts => {
  const { nodes, lag_seconds: lagSeconds } = cluster
  const { style } = context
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
