/**
 * Active entities in the formats of other tools: DNS, Consul, Traefik, Prometheus, ARD and MCP.
 *
 * @example
 * const indexes = new InstanceIndexes(clock)
 * const gateway = createGateway({ ...init, extension: discoveryRoutes(indexes) })
 * const dns = await startDns({ ...init, host: '127.0.0.1', port: 5300, domain: 'rollcall.internal', principal, indexes })
 */
export { type DnsInit, type DnsServer, startDns } from './dns/server.ts'
export { discoveryRoutes } from './extension.ts'
export { domainOf } from './host.ts'
export { InstanceIndexes } from './instances/instance-index.ts'
