/** DNS records of active entities. */

import { isIP } from 'node:net'
import type { EntityView } from '@rollcall/core'
import { addressOf } from '../instances/address.ts'
import type { ResourceRecord } from './message.ts'

/** Seconds for which resolvers keep an answer. Short, because agents come and go. */
export const TTL_SECONDS = 5

/** Maximum length of a string in a TXT record. */
const TEXT_BYTES_MAX = 255

/** Types of address records by IP version. */
const RECORD_TYPES: Readonly<Record<number, 'A' | 'AAAA'>> = { 4: 'A', 6: 'AAAA' }

interface Target {
  readonly host: string
  readonly port: number
  /** Type of the address record; undefined if the host is a name. */
  readonly type: 'A' | 'AAAA' | undefined
}

/** Returns the A or AAAA records of the entities whose URL contains an address of this type. */
export const addressRecords = (
  entities: readonly EntityView[],
  { name, type }: { readonly name: string; readonly type: 'A' | 'AAAA' },
): ResourceRecord[] => {
  const hosts = entities.map(targetOf).flatMap((address) => (address?.type === type ? address.host : []))
  // Several agents can run on one host, and equal records are not allowed.
  return [...new Set(hosts)].map((data) => ({ type, name, ttl: TTL_SECONDS, data }))
}

/** Returns the SRV records, and the addresses of those targets that are in this zone. */
export const serviceRecords = (
  entities: readonly EntityView[],
  { name, domain }: { readonly name: string; readonly domain: string },
): { readonly answers: ResourceRecord[]; readonly additionals: ResourceRecord[] } => {
  const answers: ResourceRecord[] = []
  const additionals: ResourceRecord[] = []
  for (const entity of entities) {
    const address = targetOf(entity)
    if (address === undefined) continue
    const { host, port, type } = address
    // The target of an SRV record must be a name.
    const target = type === undefined ? host : `${entity.id.slice(-32)}.${domain}`
    answers.push({ type: 'SRV', name, ttl: TTL_SECONDS, data: { priority: 1, weight: 1, port, target } })
    if (type !== undefined) additionals.push({ type, name: target, ttl: TTL_SECONDS, data: host })
  }
  return { answers, additionals }
}

export const textRecords = (entities: readonly EntityView[], name: string): ResourceRecord[] =>
  entities.map((entity) => {
    const url = addressOf(entity)?.url.href
    const texts = [`id=${entity.id}`, ...(url === undefined ? [] : [`url=${url}`]), `status=${entity.status}`]
    const data = texts.filter((text) => Buffer.byteLength(text) <= TEXT_BYTES_MAX)
    return { type: 'TXT', name, ttl: TTL_SECONDS, data }
  })

const targetOf = (entity: EntityView): Target | undefined => {
  const { host, port } = addressOf(entity) ?? {}
  if (host === undefined || port === undefined) return undefined
  return { host, port, type: RECORD_TYPES[isIP(host)] }
}
