/**
 * Finds the pairs of full nodes that are not connected (S3d). Gossip reaches them through a third node, so nothing else looks wrong.
 * But calls do not pass between them, and the cluster splits when that node stops.
 */

import type { ProblemFinding } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { compareText, formatHostPort } from '@rollcall/protocol'
import { unconnectedMembers } from '../replication/report-exchange.ts'
import type { Sight } from './sight.ts'

/** Pairs grow with the square of the members, and one closed port usually explains them all. */
const NAMED_MAX = 10

/** Finds each pair that this node is part of, or that a peer reports. */
export const unconnectedPairs = (sight: Sight): readonly ProblemFinding[] => {
  const { state, mesh, nameOf } = sight
  const connected = new Set(mesh.connectedPeers())
  const reported = sight.reporting.flatMap(({ id, report }) =>
    report.unconnected.filter((other) => connected.has(other)).map((other) => [id, other]),
  )
  const pairs = [...unconnectedMembers(sight).map((other) => [state.self, other]), ...reported]
  const distinct = new Map(pairs.map((pair) => [pair.toSorted().join(), pair]))
  const whereIs = (id: NodeId): string => {
    const addresses = id === state.self ? mesh.addresses() : (state.members.get(id)?.status?.addresses ?? [])
    return `${nameOf(id)} at ${addresses.map(hostAndPort).join(' or ')}`
  }
  return [...distinct]
    .sort(([one], [other]) => compareText(one, other))
    .slice(0, NAMED_MAX)
    .map(([, nodes]) => ({
      kind: 'nodes_unconnected',
      nodes,
      detail: nodes.map(whereIs).sort(compareText).join(', and for '),
    }))
}

const hostAndPort = (multiaddr: string): string => {
  const [, , host = '', , port] = multiaddr.split('/')
  return formatHostPort({ host, port: Number(port) })
}
