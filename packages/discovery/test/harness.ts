/** The gateway of its own tests, with the routes of this package. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import type { TestContext } from 'node:test'
import type { EntityView } from '@rollcall/core'
import type { GatewaySettings } from '@rollcall/gateway'
import type { EntityId, EntityRecord, JsonObject, Profile } from '@rollcall/protocol'
import { SeededRandom } from '@rollcall/testkit'
import * as gateway from '../../gateway/test/support/harness.ts'
import { type ScriptedRegistry, WALL_MS } from '../../gateway/test/support/scripted-registry.ts'
import { discoveryRoutes, InstanceIndex, startDns } from '../src/index.ts'

export { addEntity, postJson } from '../../gateway/test/support/harness.ts'

export const startGateway: typeof gateway.startGateway = (t, settings, change = {}) => {
  const extension = (context) => discoveryRoutes(new InstanceIndex(context.registry, context.clock))(context)
  return gateway.startGateway(t, settings, { extension, ...change })
}

/** Changes an entity and reports it as the registry does. */
export const change = (registry: ScriptedRegistry, id: EntityId, fields: Partial<EntityView> | undefined): void => {
  const entity = registry.known.get(id) ?? assert.fail(id)
  if (fields === undefined) registry.known.delete(id)
  else registry.known.set(id, { ...entity, ...fields })
  registry.emit({ cursor: 'c1', type: fields === undefined ? 'deregistered' : 'updated', atMs: WALL_MS, entityId: id })
}

interface TraefikConfiguration {
  readonly routers: Record<string, { readonly rule: string; readonly service: string }>
  readonly services: Record<string, { readonly loadBalancer: { readonly servers: readonly { url: string }[] } }>
}

/** Starts all views of one registry. An entity has its seed as its port, and claims its name at that time. */
export const startViews = async (t: TestContext, settings: Partial<GatewaySettings> = {}) => {
  const clock = gateway.systemClock
  let instances: InstanceIndex | undefined
  const extension = (context) => {
    instances = new InstanceIndex(context.registry, clock)
    return discoveryRoutes(instances)(context)
  }
  const harness = await gateway.startGateway(t, settings, { extension })
  const { registry, url, log, metrics } = harness
  const parts = { registry, instances, clock, log, metrics, random: new SeededRandom(1) }
  const dns = await startDns({ ...parts, host: '127.0.0.1', port: 0, domain: 'rollcall.internal' })
  t.after(dns.stop)
  /** `stored` is not validated, like the fields of a record that an earlier release stored. */
  const add = (seed: number, stored: Partial<Profile> = {}, more: Partial<EntityRecord> = {}): EntityId => {
    const id = gateway.addEntity(registry, seed, { entity_url: `http://127.0.0.1:${seed}` })
    const { record } = registry.known.get(id) ?? assert.fail(id)
    const profile = { ...record.profile, ...stored }
    const own = { ...record, bytes: record.bytes, publicKey: record.publicKey, bindings: record.bindings }
    change(registry, id, { record: { ...own, profile, name: profile.name, nameClaimMs: seed, ...more } })
    return id
  }
  return { ...harness, dnsPort: dns.port, add, ...readersOf(url, dns.port) }
}

/** Returns functions that read the views of a node. Those for routing return the ports of the entities. */
export const readersOf = (url: string, dnsPort: number) => {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${dnsPort}`])
  const json = async (path: string) => (await fetch(url + path)).json()
  const sorted = (ports: readonly number[]): readonly number[] => [...ports].sort((a, b) => a - b)

  const viaDns = async (name: string): Promise<readonly number[]> => {
    const records = await resolver.resolveSrv(`${name}.rollcall.internal`).catch((error) => {
      assert.match(error.code, /ENOTFOUND|ENODATA/)
      return []
    })
    return sorted(records.map(({ port }) => port))
  }
  const viaConsul = async (name: string, query = ''): Promise<readonly number[]> => {
    const entries = await json(`/v1/health/service/${encodeURIComponent(name)}?passing&${query}`)
    return sorted(entries.map(({ Service }: { Service: { Port: number } }) => Service.Port))
  }
  const viaTraefik = async (name: string, query = ''): Promise<readonly number[]> => {
    const { routers = {}, services = {} }: TraefikConfiguration =
      (await json(`/v1/discovery/traefik?${query}`)).http ?? {}
    const found = Object.values(routers).filter(({ rule }) => rule.includes(`\`${name}.rollcall.internal\``))
    const servers = found.flatMap(({ service }) => services[service]?.loadBalancer.servers ?? assert.fail(service))
    return sorted(servers.map((server) => Number(new URL(server.url).port)))
  }
  /** Returns the seeds of the entities that a name reaches. They must be the same in DNS, Consul and Traefik. */
  const reached = async (name: string): Promise<readonly number[]> => {
    const ports = await viaDns(name)
    assert.deepEqual([await viaConsul(name), await viaTraefik(name)], [ports, ports], name)
    return ports
  }
  const tool = async (name: string, input: JsonObject) => {
    const body = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name, arguments: input } }
    const response = await gateway.postJson(`${url}/mcp`, body, { accept: 'application/json, text/event-stream' })
    return JSON.parse(/^data: (.+)$/m.exec(await response.text())?.[1] ?? '').result
  }
  return { resolver, json, viaDns, viaConsul, viaTraefik, reached, tool }
}
