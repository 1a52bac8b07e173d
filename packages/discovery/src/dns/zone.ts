/** Answers questions about the names of active entities. */

import type { Cluster, EntityView, Random } from '@rollcall/core'
import type { Question } from 'dns-packet'
import type { InstanceIndex, InstanceRegistry } from '../instances/instance-index.ts'
import type { Code, Reply, ResourceRecord } from './message.ts'
import { addressRecords, serviceRecords, TTL_SECONDS, textRecords } from './records.ts'

/** Maximum entities per answer. */
const ENTITIES_MAX = 16

/** Parts of the registry port that the DNS server uses. */
export interface DnsRegistry extends InstanceRegistry {
  readonly cluster: Pick<Cluster, 'readiness'>
}

export interface ZoneInit {
  /** Name of the zone, such as `rollcall.internal`. */
  readonly domain: string
  readonly registry: DnsRegistry
  readonly instances: InstanceIndex
  readonly random: Random
}

export class Zone {
  readonly #init: ZoneInit
  readonly #authority: ResourceRecord

  constructor(init: ZoneInit) {
    this.#init = init
    const { domain } = init
    const intervals = { refresh: TTL_SECONDS, retry: TTL_SECONDS, expire: TTL_SECONDS, minimum: TTL_SECONDS }
    // There are no zone transfers, which would compare the serial.
    const data = { mname: domain, rname: `hostmaster.${domain}`, serial: 1, ...intervals }
    this.#authority = { type: 'SOA', name: domain, ttl: TTL_SECONDS, data }
  }

  answer(question: Question): Reply {
    const { domain, registry } = this.#init
    const name = question.name.toLowerCase()
    const isInternet = question.class === 'IN' || question.class === 'ANY'
    if (!isInternet || !`.${name}`.endsWith(`.${domain}`)) return { code: 'REFUSED' }
    // Without the state of the cluster, "no such name" would be a guess. Clients ask another server.
    if (!registry.cluster.readiness('reads').ready) return { code: 'SERVFAIL' }
    const label = name.slice(0, -domain.length - 1)
    if (label === '') return question.type === 'SOA' ? this.#reply([this.#authority]) : this.#nothing('NOERROR')
    // Resolvers ask for this parent first and stop at NXDOMAIN (RFC 8020, RFC 9156).
    if (label === '_tcp') return this.#nothing('NOERROR')
    const entities = this.#find(/^_([^.]+)\._tcp$/.exec(label)?.[1] ?? label)
    if (entities.length === 0) return this.#nothing('NXDOMAIN')
    const type: string = question.type
    const owner = question.name
    switch (type) {
      case 'A':
      case 'AAAA':
        return this.#reply(addressRecords(entities, { name: owner, type }))
      case 'SRV': {
        const { answers, additionals } = serviceRecords(entities, { name: owner, domain })
        return this.#reply(answers, additionals)
      }
      case 'TXT':
        return this.#reply(textRecords(entities, owner))
      case 'ANY':
        // All records of a name would help mostly attackers, who send them to others (RFC 8482).
        return this.#reply([{ type: 'HINFO', name: owner, ttl: TTL_SECONDS, data: { cpu: 'RFC8482', os: '' } }])
      default:
        return this.#nothing('NOERROR')
    }
  }

  /** Begins at a random instance, because many clients use only the first address. */
  #find(label: string): readonly EntityView[] {
    const live = this.#init.instances.active(label, ENTITIES_MAX)
    const first = Math.floor(this.#init.random.next() * live.length)
    return [...live.slice(first), ...live.slice(0, first)]
  }

  #reply(answers: readonly ResourceRecord[], additionals: readonly ResourceRecord[] = []): Reply {
    return answers.length === 0 ? this.#nothing('NOERROR') : { code: 'NOERROR', answers, additionals }
  }

  /** The SOA record tells resolvers how long they may remember that there is nothing (RFC 2308). */
  #nothing(code: Code): Reply {
    return { code, authorities: [this.#authority] }
  }
}
