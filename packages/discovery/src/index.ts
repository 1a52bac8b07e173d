/**
 * Active entities in the formats of other tools: DNS, Consul, Traefik, Prometheus, ARD and MCP.
 *
 * @example
 * const instances = new InstanceIndex(registry, clock)
 * const gateway = createGateway({ ...init, extension: discoveryRoutes(instances) })
 * const dns = await startDns({ ...init, host: '127.0.0.1', port: 5300, domain: 'rollcall.internal', instances })
 */
export { type DnsInit, type DnsServer, startDns } from './dns/server.ts'
export { discoveryRoutes } from './extension.ts'
export { domainOf } from './host.ts'
export { InstanceIndex } from './instances/instance-index.ts'
