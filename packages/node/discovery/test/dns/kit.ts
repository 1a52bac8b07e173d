/** Registry with a few entities, and a DNS server in front of it. */

import type { TestContext } from 'node:test'
import type { EntityView, Log, RegistryEvent } from '@rollcall/core'
import { type EntityId, type EntityType, entityIdOf, type Profile, type Status } from '@rollcall/protocol'
import { CountingMetrics, ManualClock } from '@rollcall/testkit'
import { decode, encode, type Packet, type Question } from 'dns-packet'
import { KnownViews, scriptedCatalog } from '../../../gateway/test/support/scripted-catalog.ts'
import { startDns } from '../../src/dns/server.ts'
import type { DnsRegistry } from '../../src/dns/zone.ts'
import { InstanceIndex } from '../../src/instances/instance-index.ts'

export const DOMAIN = 'rollcall.internal'

export class FakeRegistry implements DnsRegistry {
  ready: ReturnType<DnsRegistry['cluster']['readiness']> = { ready: true }
  /** Number of entities read. */
  reads = 0
  /** Largest page that was requested. */
  limitMax = 0
  readonly #views = new KnownViews()
  readonly #listeners = new Set<(event: RegistryEvent) => void>()

  readonly entities: DnsRegistry['entities'] = {
    list: ({ idPrefix = '', after = '', limit }) => {
      const all = [...this.#views.values()].filter(({ id }) => id.startsWith(idPrefix) && id > after)
      const entities = all.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, limit)
      this.reads += entities.length
      this.limitMax = Math.max(this.limitMax, limit)
      return { entities, total: all.length }
    },
  }
  readonly events: DnsRegistry['events'] = {
    subscribe: ({ listener }) => {
      this.#listeners.add(listener)
      return () => void this.#listeners.delete(listener)
    },
  }
  readonly names: DnsRegistry['names'] = { handleOf: () => undefined, holderOf: () => undefined }
  readonly catalog: DnsRegistry['catalog'] = scriptedCatalog(this.#views)
  readonly cluster: DnsRegistry['cluster'] = { readiness: () => this.ready }

  get listeners(): number {
    return this.#listeners.size
  }

  /** Removes an entity without an event. */
  remove(id: EntityId): void {
    this.#views.delete(id)
  }

  /** Registers an entity or changes it, and publishes the event. */
  set(
    seed: number,
    { type = 'agent', status = 'active', ...fields }: Partial<Profile> & { readonly status?: Status } = {},
  ): EntityId {
    const view = viewOf(seed, type, status, fields)
    const from = this.#views.get(view.id)?.status ?? 'unknown'
    this.#views.set(view.id, view)
    const { name } = view.record.profile
    const event: RegistryEvent = { cursor: '', type: status, atMs: 0, entityId: view.id, name, from, to: status }
    for (const listener of this.#listeners) listener(event)
    return view.id
  }
}

const viewOf = (seed: number, type: EntityType, status: Status, fields: Partial<Profile>): EntityView => {
  const publicKey = new Uint8Array(32)
  new DataView(publicKey.buffer).setUint32(0, seed)
  const id = entityIdOf(type, publicKey)
  const profile: Profile = {
    name: 'Weather',
    url: `http://10.0.0.${seed % 256}:5000`,
    category: '',
    tags: [],
    summary: '',
    type,
    ...fields,
  }
  const times = { registeredAtMs: 0, updatedAtMs: 0, nameClaimMs: 0 }
  return {
    id,
    record: {
      kind: 'record',
      id,
      publicKey,
      form: 'native',
      ...times,
      profile,
      name: profile.name,
      category: 'general',
      developerId: undefined,
      bindings: [],
      bytes: new Uint8Array(),
    },
    status,
    lastBeatMs: undefined,
    asOfMs: 0,
    homeNode: undefined,
    duplicateInstance: false,
    health: undefined,
    developerHandle: undefined,
    fqan: undefined,
    nameProblem: undefined,
    lastRejection: undefined,
  }
}

const silentLog: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: (message, fields) => {
    throw new Error(message, { cause: fields?.error })
  },
}

/** Always selects the first entity. */
const random = { next: () => 0, bytes: (length: number) => new Uint8Array(length) }

export const serverParts = (registry: FakeRegistry) => {
  const clock = new ManualClock()
  const metrics = new CountingMetrics()
  const instances = new InstanceIndex(registry, clock)
  return { instances, host: '127.0.0.1', port: 0, domain: DOMAIN, registry, clock, random, metrics, log: silentLog }
}

export const startServer = async (t: TestContext, registry = new FakeRegistry()) => {
  const parts = serverParts(registry)
  const { port, stop } = await startDns(parts)
  t.after(stop)
  return { ...parts, port }
}

export const queryFor = (name: string, type: Question['type'] = 'A', more: Packet = {}): Buffer =>
  encode({ type: 'query', id: 7, questions: [{ name, type }], ...more })

/** Decodes a response. The codec adds `rcode` and `opcode`, which its types lack. */
export const read = (response: Buffer | undefined) => {
  if (response === undefined) throw new Error('there is no response')
  const { flags = 0, ...packet } = decode(response)
  return { ...packet, flags, code: flags & 15 }
}
