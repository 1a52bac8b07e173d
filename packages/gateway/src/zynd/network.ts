/** `GET /v1/network/*`: this node and its peers in Zynd's format (zynd-wire.md §4.4). */
import { Type } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { registryId } from '../views/entity-view.ts'
import { peerJson, registeredOn } from '../views/node-view.ts'
import { responseSchemas } from '../views/schemas.ts'

const Anything = Type.Object({}, { additionalProperties: true })
const describe = (summary: string, schema = Anything) => ({
  schema: { summary, tags: ['node'], response: responseSchemas({ 200: schema }) },
})

export const networkRoutes = (app: FastifyInstance, context: GatewayContext): void => {
  const { registry, info, clock } = context
  const peers = () => registry.cluster.view().nodes.filter((node) => !node.self)

  app.get('/v1/network/status', describe('Describe this node in the format of Zynd'), async () => {
    const node = registry.cluster.self()
    return {
      registry_id: registryId(registry.cluster.nodeId),
      name: info.name,
      version: info.version,
      uptime: `${Math.max(0, Math.floor((clock.wallMs() - node.startedAtMs) / 1000))}s`,
      peer_count: peers().filter((peer) => peer.connected).length,
      local_agents: registeredOn(node),
      gossip_entries: registeredOn(node) + node.counts.tombstones + node.dormant,
      cached_cards: context.cards.size,
      node_type: node.mode,
    }
  })

  app.get('/v1/network/stats', describe('Network statistics in the format of Zynd'), async () => {
    const others = peers()
    const alive = others.filter((peer) => peer.state === 'alive').length
    return {
      estimated_registries: 1 + others.filter((peer) => peer.state !== 'dead').length,
      estimated_agents: registeredOn(registry.cluster.self()),
      // Gossip carries state changes only (G1), so their number equals that of the gossip messages.
      gossip_messages_per_hour: context.hourly.transitions.total(),
      searches_per_hour: context.hourly.searches.total(),
      mesh_connectivity: others.length === 0 ? 1 : alive / others.length,
    }
  })

  app.get('/v1/network/peers', describe('List the other nodes'), async () => ({ peers: peers().map(peerJson) }))
}
