/** Services as the API returns them, and the requests that read them. */

import type { Members, Received, ServiceDetailSchema, ServiceListSchema, ServiceSchema } from '@rollcall/answers'
import type { RuleAction } from '@rollcall/protocol'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { type Entity, unexpectedAnswer } from './answers.ts'
import type { Answer } from './http/exchange.ts'
import { type Selection, selectionParams } from './search.ts'

type DetailMembers = Received<typeof ServiceDetailSchema>
type Always = 'service_id' | 'name' | 'developer_id' | 'holds_name' | 'status' | 'versions' | 'keys' | 'expire_seconds'

/** A name under which any number of instances run. Times are ISO 8601 strings. */
export interface Service extends JsonObject, Omit<Members<Received<typeof ServiceSchema>, Always>, 'counts'> {
  /** `total` counts the instances that should run, and no stopped ones. */
  readonly counts: Members<DetailMembers['counts'], 'total' | 'healthy' | 'suspect' | 'failed' | 'stopped'>
}

export interface ServiceDetail
  extends Service,
    Pick<Members<DetailMembers, 'instances_total'>, 'instances_total' | 'contested'> {
  /** One page of the selected instances, healthy ones first. */
  readonly instances: readonly Entity[]
}

export interface ServicePage extends Pick<Received<typeof ServiceListSchema>, 'total' | 'states' | 'not_callable'> {
  readonly services: readonly Service[]
}

export interface PageQuery {
  readonly limit?: number
  readonly offset?: number
}

export interface ServicesQuery extends PageQuery {
  readonly name?: string
  /** Id or handle of the owner. */
  readonly developer?: string
  /** Also lists implied services. */
  readonly implied?: boolean
  readonly sort?: 'name' | 'worst'
  /** Only services that have been stopped for more than a day, or only the others. */
  readonly idle?: boolean
  /** Only services that run, but to which no call passes. */
  readonly callable?: false
}

export interface InstancesQuery extends PageQuery, Selection {}

export const servicesPath = ({
  name,
  developer,
  implied,
  sort,
  idle,
  callable,
  limit,
  offset,
}: ServicesQuery): string =>
  withQuery('/v1/services', new URLSearchParams(), { name, developer, implied, sort, idle, callable, limit, offset })

/** @param service an id, `name` or `handle/name`. A registry host before the handle is ignored. */
export const servicePath = (service: string, query: InstancesQuery = {}): string => {
  const segments = service.trim().replace(/^@/, '').split('/').slice(-2).map(encodeURIComponent)
  return withQuery(`/v1/services/${segments.join('/')}`, selectionParams(query), {
    limit: query.limit,
    offset: query.offset,
  })
}

const withQuery = (path: string, params: URLSearchParams, more: Readonly<Record<string, Json | undefined>>): string => {
  for (const [name, value] of Object.entries(more)) if (value !== undefined) params.set(name, String(value))
  return String(params) === '' ? path : `${path}?${params}`
}

export const isService = (value: Json | undefined): value is Service =>
  isJsonObject(value) && typeof value.service_id === 'string' && isJsonObject(value.counts) && Array.isArray(value.keys)

export const serviceDetailOf = ({ body, registry }: Answer): ServiceDetail => {
  if (isService(body) && Array.isArray(body.instances)) return body as ServiceDetail
  throw unexpectedAnswer(registry, 'a service')
}

export const servicePageOf = ({ body, registry }: Answer): ServicePage => {
  const { services, total, states, not_callable } = body
  if (!Array.isArray(services) || !services.every(isService) || typeof total !== 'number')
    throw unexpectedAnswer(registry, 'a list of services')
  return {
    services,
    total,
    ...(isJsonObject(states) && { states: states as NonNullable<ServicePage['states']> }),
    ...(typeof not_callable === 'number' && { not_callable }),
  }
}

export interface RuleChange {
  readonly action: RuleAction
  /** `TEAM/NAME`, `TEAM/NAME:TOOL` with `*` for any characters, or `TEAM/*`. */
  readonly target: string
  /** Of teams or watchers. */
  readonly names?: readonly string[]
  /** Of a disable. */
  readonly reason?: string
}
