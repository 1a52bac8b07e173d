/** `GET /v1/network/*`: this node and its peers in Zynd's format (zynd-wire.md §4.4). */

import { AnyObject } from '@rollcall/answers'
import type { ClusterNodeView, Registry } from '@rollcall/core'
import type { RouteDocs } from '@rollcall/http'
import { ok } from '@rollcall/protocol'
import { type Route, route } from '../route.ts'
import { registryId } from '../views/entity-view.ts'
import { peerJson, registeredOn } from '../views/node-view.ts'

const docsOf = (summary: string): RouteDocs => ({ summary, tag: 'node', responses: { 200: AnyObject } })

const peersOf = ({ cluster }: Registry): readonly ClusterNodeView[] => cluster.view().nodes.filter((node) => !node.self)

export const networkRoutes: readonly Route[] = [
  route({
    id: 'getNetworkStatus',
    endpoint: 'GET /v1/network/status',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: docsOf('Describe this node in the format of Zynd'),
    handler: ({ context: { registry, info, clock, cards } }) => {
      const node = registry.cluster.self()
      return ok({
        registry_id: registryId(registry.cluster.nodeId),
        name: info.name,
        version: info.version,
        uptime: `${Math.max(0, Math.floor((clock.wallMs() - node.startedAtMs) / 1000))}s`,
        peer_count: peersOf(registry).filter((peer) => peer.connected).length,
        local_agents: registeredOn(node),
        gossip_entries: registeredOn(node) + node.counts.tombstones + node.dormant,
        cached_cards: cards.size,
        node_type: node.mode,
      })
    },
  }),
  route({
    id: 'getNetworkStatistics',
    endpoint: 'GET /v1/network/stats',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: docsOf('Network statistics in the format of Zynd'),
    handler: ({ context: { registry, hourly } }) => {
      const others = peersOf(registry)
      const alive = others.filter((peer) => peer.state === 'alive').length
      return ok({
        estimated_registries: 1 + others.filter((peer) => peer.state !== 'dead').length,
        estimated_agents: registeredOn(registry.cluster.self()),
        // Gossip carries state changes only (G1), so their number equals that of the gossip messages.
        gossip_messages_per_hour: hourly.transitions.total(),
        searches_per_hour: hourly.searches.total(),
        mesh_connectivity: others.length === 0 ? 1 : alive / others.length,
      })
    },
  }),
  route({
    id: 'listPeers',
    endpoint: 'GET /v1/network/peers',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'local',
    docs: docsOf('List the other nodes'),
    handler: ({ context }) => ok({ peers: peersOf(context.registry).map(peerJson) }),
  }),
]
