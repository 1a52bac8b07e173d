import { type Extension, type GatewayContext, inView } from '@rollcall/gateway'
import { ardRoutes } from './ard/routes.ts'
import { consulAgentRoutes } from './consul/agent.ts'
import { BlockingQueries } from './consul/blocking-queries.ts'
import { consulRoutes } from './consul/routes.ts'
import type { InstanceIndex } from './instances/instance-index.ts'
import { mcpRegistryRoutes } from './mcp/registry.ts'
import { mcpRoutes } from './mcp/routes.ts'
import { LazyServerIndex } from './mcp/server-index.ts'
import { prometheusRoutes } from './prometheus.ts'
import { traefikRoutes } from './traefik.ts'

/** Returns the routes for Consul, Traefik, Prometheus, ARD and MCP clients, as an extension of the gateway. */
export const discoveryRoutes =
  (instances: InstanceIndex) =>
  (shared: GatewayContext): Extension => {
    const queries = new BlockingQueries(shared)
    const servers = new LazyServerIndex(shared.registry, shared.settings.registryHost)
    return {
      routes: [
        ...inView('prometheus', prometheusRoutes),
        ...inView('traefik', traefikRoutes(instances)),
        ...inView('consul', [...consulRoutes(instances, queries), ...consulAgentRoutes]),
        ...inView('mcp_registry', mcpRegistryRoutes(servers)),
        ...inView('ard', ardRoutes),
        ...(shared.settings.hasMcp ? inView('mcp', mcpRoutes()) : []),
      ],
      stop: () => {
        queries.end()
        instances.stop()
        servers.stop()
      },
    }
  }
