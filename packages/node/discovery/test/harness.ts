/** The gateway of its own tests, and readers of the views of this package. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import type { TestContext } from 'node:test'
import type { EntityView } from '@rollcall/core'
import type { EntityId, EntityRecord, JsonObject, Profile } from '@rollcall/protocol'
import * as gateway from '../../gateway/test/support/harness.ts'
import { type ScriptedRegistry, WALL_MS } from '../../gateway/test/support/scripted-registry.ts'
import { dnsPortIn } from '../../gateway/test/support/with-modules.ts'

export { addEntity, postJson, startGateway } from '../../gateway/test/support/harness.ts'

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
export const startViews = async (t: TestContext, settings = {}) => {
  const harness = await gateway.startGateway(t, { 'dns.listen': '127.0.0.1:0', ...settings })
  const { registry, url, log } = harness
  const dnsPort = dnsPortIn(log)
  /** `stored` is not validated, like the fields of a record that an earlier release stored. */
  const add = (seed: number, stored: Partial<Profile> = {}, more: Partial<EntityRecord> = {}): EntityId => {
    const id = gateway.addEntity(registry, seed, { entity_url: `http://127.0.0.1:${seed}` })
    const { record } = registry.known.get(id) ?? assert.fail(id)
    const profile = { ...record.profile, ...stored }
    const own = { ...record, bytes: record.bytes, publicKey: record.publicKey, bindings: record.bindings }
    change(registry, id, { record: { ...own, profile, name: profile.name, nameClaimMs: seed, ...more } })
    return id
  }
  return { ...harness, dnsPort, add, ...readersOf(url, dnsPort) }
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
