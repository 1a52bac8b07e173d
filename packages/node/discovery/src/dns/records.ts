/** DNS records of active entities. */

import { isIP } from 'node:net'
import { type EntityView, routable } from '@rollcall/core'
import { endpointOf } from '../instances/address.ts'
import { labelOfId } from '../instances/labels.ts'
import type { Reply, ResourceRecord } from './message.ts'
import { selectorsOf } from './names.ts'

/** Seconds for which resolvers keep an answer. A dead instance stays in their caches for this long. */
export const TTL_SECONDS = 1

/** Maximum length of a string in a TXT record. */
const TEXT_BYTES_MAX = 255

/** Types of address records by IP version. */
const ADDRESS_TYPES: Readonly<Record<number, 'A' | 'AAAA'>> = { 4: 'A', 6: 'AAAA' }

export type RecordType = 'A' | 'AAAA' | 'SRV' | 'TXT'

/** What answers need of an entity. */
export interface Instance {
  readonly entity: EntityView
  selectors(): readonly string[]
  /** Undefined if it has no valid URL. */
  readonly target: Target | undefined
}

interface Target {
  readonly href: string
  readonly host: string
  readonly port: number
  /** Type of the address record; undefined if the host is a name. */
  readonly type: 'A' | 'AAAA' | undefined
}

export const instanceOf = (entity: EntityView): Instance => {
  const url = endpointOf(entity)
  const target = url && { href: url.href, host: url.host, port: url.port, type: ADDRESS_TYPES[isIP(url.host)] }
  // Most questions have no selector.
  let known: readonly string[] | undefined
  const selectors = (): readonly string[] => {
    known ??= selectorsOf(entity)
    return known
  }
  return { entity, selectors, target }
}

/** Returns one instance for each record of a type, of the routes among those that have such a record. */
export const withRecord = (instances: readonly Instance[], type: RecordType): readonly Instance[] => {
  const able = instances.filter(({ target }) => type === 'TXT' || (type === 'SRV' ? target : target?.type === type))
  const routes = new Set(routable(able.map(({ entity }) => entity)))
  // Several agents can have one address, and equal records are not allowed.
  const seen = new Set<string>()
  return able.filter((instance) => routes.has(instance.entity) && seen.size < seen.add(dataOf(instance, type)).size)
}

const dataOf = ({ entity: { id }, target }: Instance, type: RecordType): string => {
  if (target === undefined || type === 'TXT') return id
  if (type !== 'SRV') return target.host
  return target.type === undefined ? `${target.host}:${target.port}` : id
}

/** Returns the records of instances, and the addresses of those targets that are in this zone. */
export const recordsOf = (
  instances: readonly Instance[],
  { name, type, domain }: { readonly name: string; readonly type: RecordType; readonly domain: string },
): Required<Pick<Reply, 'answers' | 'additionals'>> => {
  const answers: ResourceRecord[] = []
  const additionals: ResourceRecord[] = []
  const ttl = TTL_SECONDS
  for (const {
    entity: { id },
    target,
  } of instances) {
    if (type === 'TXT') {
      const texts = [`id=${id}`, ...(target === undefined ? [] : [`url=${target.href}`]), 'status=active']
      answers.push({ type, name, ttl, data: texts.filter((text) => Buffer.byteLength(text) <= TEXT_BYTES_MAX) })
    } else if (target === undefined) continue
    else if (type !== 'SRV') answers.push({ type, name, ttl, data: target.host })
    else {
      // The target of an SRV record must be a name.
      const host = target.type === undefined ? target.host : `${labelOfId(id)}.${domain}`
      answers.push({ type, name, ttl, data: { priority: 1, weight: 1, port: target.port, target: host } })
      if (target.type !== undefined) additionals.push({ type: target.type, name: host, ttl, data: target.host })
    }
  }
  return { answers, additionals }
}
