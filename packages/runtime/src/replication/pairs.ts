/**
 * Finds the pairs of full nodes that are not connected (S3d). Gossip reaches them through a third node, so nothing else looks wrong.
 * But calls do not pass between them, and the cluster splits when that node stops.
 */

import type { Clock, Mesh } from '@rollcall/core'
import { isRefused, nodeName, type RegistryState } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { compareText, formatHostPort } from '@rollcall/protocol'

interface Node {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
}

/** Pairs grow with the square of the members, and one closed port usually explains them all. */
const NAMED_MAX = 10

/** Returns the full members whose status arrives, although this node has no connection to them. */
export const unconnectedMembers = ({ state, mesh, clock }: Node): readonly NodeId[] => {
  if (state.isEdge()) return []
  const connected = new Set(mesh.connectedPeers())
  return [...state.members.all()]
    .filter((member) => member.status?.mode === 'full' && state.members.state(member, clock.monotonicMs()) === 'alive')
    .map(({ id }) => id)
    .filter((id) => !connected.has(id) && !isRefused(state, id))
}

/** Returns a sentence for each pair that this node is part of, or that a peer reports. */
export const unconnectedPairs = (node: Node, ownName: string): readonly string[] => {
  const { state, mesh } = node
  const connected = new Set(mesh.connectedPeers())
  const reported = state.members
    .reporting()
    .filter(({ id }) => connected.has(id))
    .flatMap(({ id, report }) => report.unconnected.filter((other) => connected.has(other)).map((other) => [id, other]))
  const pairs = [...unconnectedMembers(node).map((other) => [state.self, other]), ...reported]
  const distinct = new Map(pairs.map((pair) => [pair.toSorted().join(), pair]))
  const nameOf = (id: NodeId): string => (id === state.self ? ownName : nodeName(id, state.members.get(id)))
  const whereIs = (id: NodeId): string => {
    const addresses = id === state.self ? mesh.addresses() : (state.members.get(id)?.status?.addresses ?? [])
    return `${nameOf(id)} at ${addresses.map(hostAndPort).join(' or ')}`
  }
  return [...distinct.values()]
    .slice(0, NAMED_MAX)
    .map((pair) => pair.toSorted((one, other) => compareText(nameOf(one), nameOf(other))))
    .map(
      (pair) =>
        `${pair.map(nameOf).join(' and ')} are not connected. They look for ${pair.map(whereIs).join(', and for ')}. Open that port between them, or if an address is wrong, set node.address at that node`,
    )
}

const hostAndPort = (multiaddr: string): string => {
  const [, , host = '', , port] = multiaddr.split('/')
  return formatHostPort({ host, port: Number(port) })
}
