import { type Extension, inView, type SharedContext } from '@rollcall/gateway'
import { ardRoutes } from './ard/routes.ts'
import { consulAgentRoutes } from './consul/agent.ts'
import { BlockingQueries } from './consul/blocking-queries.ts'
import { consulRoutes } from './consul/routes.ts'
import type { InstanceIndexes } from './instances/instance-index.ts'
import { mcpRegistryRoutes } from './mcp/registry.ts'
import { mcpRoutes } from './mcp/routes.ts'
import { ServerIndexes } from './mcp/server-index.ts'
import { prometheusRoutes } from './prometheus.ts'
import { traefikRoutes } from './traefik.ts'

/** Returns the routes for Consul, Traefik, Prometheus, ARD and MCP clients, as an extension of the gateway. */
export const discoveryRoutes =
  (indexes: InstanceIndexes) =>
  (shared: SharedContext): Extension => {
    const queries = new BlockingQueries(shared)
    const servers = new ServerIndexes()
    return {
      routes: [
        ...inView('prometheus', prometheusRoutes),
        ...inView('traefik', traefikRoutes(indexes)),
        ...inView('consul', [...consulRoutes(indexes, queries), ...consulAgentRoutes]),
        ...inView('mcp_registry', mcpRegistryRoutes(servers)),
        ...inView('ard', ardRoutes),
        ...(shared.settings.hasMcp ? inView('mcp', mcpRoutes()) : []),
      ],
      stop: () => {
        queries.end()
        indexes.stop()
        servers.stop()
      },
    }
  }
