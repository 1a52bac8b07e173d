import type { ClusterNode } from '@rollcall/client'
import type { Invocation } from '@rollcall/connection'
import { ago, EXIT, statusStyle, type Terminal, table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { healthLines, problemsIn } from './cluster-health.ts'
import { countsOf, textOf } from './node-status.ts'

/** `rollcall node peers`: lists the nodes of the cluster from the view of one node. */
export const nodePeers = (command: Command) => {
  command.description('list the nodes of the cluster from the view of one node')
  return async ({ terminal, connection }: Invocation): Promise<number> => {
    const cluster = await terminal.progress('fetching the list of nodes', connection.client().cluster())
    const { nodes } = cluster
    const hasProblems = !cluster.healthy || problemsIn(cluster).length > 0
    terminal.result({
      json: nodes,
      quiet: nodes.map(({ name }) => name),
      human: [
        ...table(
          ['NODE', 'STATE', 'READY', 'LAST SEEN', 'ROUND TRIP', 'CLOCK', 'RUNNING', 'URL', 'ID'],
          nodes.map((node) => row(terminal, node)),
        ),
        ...(hasProblems ? healthLines(terminal, cluster) : []),
      ],
    })
    return EXIT.ok
  }
}

const row = (terminal: Terminal, node: ClusterNode): readonly string[] => {
  const self = node.self === true
  const offsetMs = numberOf(node, 'clock_offset_ms')
  const roundTripMs = numberOf(node, 'round_trip_ms')
  return [
    textOf(node, 'mode') === 'edge' ? `${node.name} (edge)` : node.name,
    self ? 'this node' : statusStyle(terminal.style, textOf(node, 'state') ?? ''),
    node.ready === true ? 'yes' : 'no',
    self ? '-' : ago(textOf(node, 'last_seen'), Date.now()),
    self || roundTripMs === undefined ? '-' : `${Math.round(roundTripMs)} ms`,
    self || offsetMs === undefined ? '-' : `${offsetMs > 0 ? '+' : ''}${Math.round(offsetMs)} ms`,
    String(countsOf(node).active ?? '-'),
    node.url === '' ? '-' : node.url,
    node.node_id,
  ]
}

const numberOf = (node: ClusterNode, field: string): number | undefined => {
  const value = node[field]
  return typeof value === 'number' ? value : undefined
}
