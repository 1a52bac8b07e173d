import { ANONYMOUS } from '@rollcall/core'
import { inView, listenAt, noteRefusal, ReadAccess } from '@rollcall/http'
import type { Host, Part } from '@rollcall/module'
import type { Failure } from '@rollcall/protocol'
import { ardRoutes } from './ard/routes.ts'
import { consulAgentRoutes } from './consul/agent.ts'
import { BlockingQueries } from './consul/blocking-queries.ts'
import { consulRoutes } from './consul/routes.ts'
import { type DnsServer, startDns } from './dns/server.ts'
import { domainOf } from './host.ts'
import { InstanceIndex } from './instances/instance-index.ts'
import { KeptNames } from './mcp/kept-names.ts'
import { mcpRegistryRoutes } from './mcp/registry.ts'
import { LazyServerIndex } from './mcp/server-index.ts'
import type { METRICS } from './metrics.ts'
import { prometheusRoutes } from './prometheus.ts'
import type { DISCOVERY_SETTINGS } from './settings.ts'
import { traefikRoutes } from './traefik.ts'

export type DiscoveryHost = Host<typeof DISCOVERY_SETTINGS, typeof METRICS>

export const createPart = async (host: DiscoveryHost): Promise<Part> => {
  const { config, registry, clock } = host
  const instances = new InstanceIndex(registry, clock)
  const queries = new BlockingQueries(host)
  const kept = new KeptNames(host)
  await kept.load()
  const servers = new LazyServerIndex(registry, config.node.registryHost, kept)
  const routes = [
    ...inView('prometheus', prometheusRoutes),
    ...inView('traefik', traefikRoutes(instances)),
    ...inView('consul', [...consulRoutes(instances, queries), ...consulAgentRoutes]),
    ...inView('mcp_registry', mcpRegistryRoutes(servers)),
    ...inView('ard', ardRoutes),
  ]
  let dns: DnsServer | undefined
  return {
    routes: routes.map((route) => ({ ...route, isForeign: true })),
    answer: (body) => kept.answer(body),
    async start(indexed) {
      await indexed()
      if (config.node.mode !== 'edge') kept.start()
      if (config.dns.listen !== '') dns = await openDns(host, instances)
    },
    endRequests: () => queries.end(),
    async stop() {
      await dns?.stop()
      instances.stop()
      servers.stop()
      await kept.stop()
    },
  }
}

const openDns = async (host: DiscoveryHost, instances: InstanceIndex): Promise<DnsServer> => {
  const { config, log, registry } = host
  const domain = domainOf(config.node.registryHost)
  const access = new ReadAccess(registry.cluster)
  const denialOf = (address: string): Failure | undefined => {
    const denial = access.denial(ANONYMOUS, address, 'dns')
    return denial && noteRefusal(host, address, ANONYMOUS, denial)
  }
  const server = await listenAt('dns.listen', config.dns.listen, async (at) => {
    const started = await startDns({ ...host, ...at, domain, instances, denialOf })
    log.info(`DNS server started: ${at.host}:${started.port}, zone ${domain}`)
    return started
  })
  const { policy } = registry.cluster
  registry.cluster.watchFor('dns_closed', () => {
    const isClosed = policy.current.readLimits.some(
      ({ openNetworks, openViews }) => openNetworks.length === 0 || !openViews.includes('dns'),
    )
    // A new node is closed until it has the policy.
    return isClosed && policy.certainty === 'sure' ? '' : undefined
  })
  return server
}
