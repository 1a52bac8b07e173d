/** Answers questions about the names of active entities. */

import type { Cluster, Names, Random } from '@rollcall/core'
import type { Question } from 'dns-packet'
import type { InstanceIndex, InstanceRegistry } from '../instances/instance-index.ts'
import type { Code, Reply, ResourceRecord } from './message.ts'
import { readName } from './names.ts'
import { recordsOf, TTL_SECONDS } from './records.ts'
import { Rotation } from './rotation.ts'

/** Maximum records per answer over TCP. */
export const RECORDS_MAX = 256
/** Least size of a record of each type with its compressed name. */
const RECORD_BYTES = { A: 16, AAAA: 28, SRV: 21, TXT: 64 } as const

/** Parts of the registry port that the DNS server uses. */
export interface DnsRegistry extends InstanceRegistry {
  readonly names: Pick<Names, 'handleOf' | 'holderOf'>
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
  readonly #rotation: Rotation

  constructor(init: ZoneInit) {
    this.#init = init
    this.#rotation = new Rotation(init.instances, init.random)
    const { domain } = init
    const intervals = { refresh: TTL_SECONDS, retry: TTL_SECONDS, expire: TTL_SECONDS, minimum: TTL_SECONDS }
    // There are no zone transfers, which would compare the serial.
    const data = { mname: domain, rname: `hostmaster.${domain}`, serial: 1, ...intervals }
    this.#authority = { type: 'SOA', name: domain, ttl: TTL_SECONDS, data }
  }

  /** The reply may have more records than fit into `bytesMax`. */
  answer(question: Question, bytesMax: number): Reply {
    const { domain, registry } = this.#init
    const name = question.name.toLowerCase()
    const isInternet = question.class === 'IN' || question.class === 'ANY'
    if (!isInternet || !`.${name}`.endsWith(`.${domain}`)) return { code: 'REFUSED' }
    // Without the state of the cluster, "no such name" would be a guess. Clients ask another server.
    if (!registry.cluster.readiness('reads').ready) return { code: 'SERVFAIL' }
    const label = name.slice(0, -domain.length - 1)
    if (label === '') return question.type === 'SOA' ? this.#reply([this.#authority]) : this.#nothing('NOERROR')
    // Resolvers ask for this parent first and stop at NXDOMAIN (RFC 8020, RFC 9156).
    if (/^_tcp(?:\.|$)/.test(label)) return this.#nothing('NOERROR')
    const asked = readName(label)
    const type: string = question.type
    const owner = question.name
    const isListed = type === 'A' || type === 'AAAA' || type === 'SRV' || type === 'TXT'
    const limit = isListed ? Math.min(RECORDS_MAX, 1 + Math.floor(bytesMax / RECORD_BYTES[type])) : 0
    const instances = this.#rotation.next(asked, isListed ? type : 'TXT', limit)
    if (instances === undefined) {
      // Longer names can exist below a handle, and below one of several alternative tags.
      const isParent = asked.oneOf.length > 0 || registry.names.holderOf(label) !== undefined
      return this.#nothing(isParent ? 'NOERROR' : 'NXDOMAIN')
    }
    // All records of a name would help mostly attackers, who send them to others (RFC 8482).
    if (type === 'ANY')
      return this.#reply([{ type: 'HINFO', name: owner, ttl: TTL_SECONDS, data: { cpu: 'RFC8482', os: '' } }])
    if (!isListed) return this.#nothing('NOERROR')
    const { answers, additionals } = recordsOf(instances, { name: owner, type, domain })
    return this.#reply(answers, additionals)
  }

  #reply(answers: readonly ResourceRecord[], additionals: readonly ResourceRecord[] = []): Reply {
    return answers.length === 0 ? this.#nothing('NOERROR') : { code: 'NOERROR', answers, additionals }
  }

  /** The SOA record tells resolvers how long they may remember that there is nothing (RFC 2308). */
  #nothing(code: Code): Reply {
    return { code, authorities: [this.#authority] }
  }
}
