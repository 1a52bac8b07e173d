/** Services as the API returns them, and the requests that read them. */
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { type Entity, unexpectedAnswer } from './answers.ts'
import type { Answer } from './http/exchange.ts'
import { type Selection, selectionParams } from './search.ts'

/** A name that a developer owns, and under which any number of instances run. Times are ISO 8601 strings. */
export interface Service extends JsonObject {
  readonly service_id: string
  readonly name: string
  readonly developer_id: string
  readonly developer_handle?: string
  /** True if the name without a handle reaches this service. */
  readonly holds_name: boolean
  /** The holder of the name without a handle, or an older claim to it. */
  readonly name_rival?: { readonly id: string; readonly name: string; readonly developer_handle?: string }
  readonly status: 'healthy' | 'degraded' | 'down'
  /** `total` counts the instances that should run, and no stopped ones. */
  readonly counts: Readonly<Record<'total' | 'healthy' | 'suspect' | 'failed' | 'stopped', number>>
  readonly versions: readonly string[]
  /** Keys of the secrets that may create instances. Those of earlier secrets have an end. */
  readonly keys: readonly { readonly public_key: string; readonly until?: string }[]
  /** Time after which inactive instances disappear. */
  readonly expire_seconds: number
}

export interface ServiceDetail extends Service {
  /** One page of the selected instances, healthy ones first. */
  readonly instances: readonly Entity[]
  readonly instances_total: number
}

export interface ServicePage {
  readonly services: readonly Service[]
  /** Number of services on all pages. */
  readonly total: number
}

export interface PageQuery {
  readonly limit?: number
  readonly offset?: number
}

export interface ServicesQuery extends PageQuery {
  readonly name?: string
  /** Id or handle of the owner. */
  readonly developer?: string
}

export interface InstancesQuery extends PageQuery, Selection {}

export const servicesPath = ({ name, developer, limit, offset }: ServicesQuery): string =>
  withQuery('/v1/services', new URLSearchParams(), { name, developer, limit, offset })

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

export const servicePageOf = ({ body: { services, total }, registry }: Answer): ServicePage => {
  if (Array.isArray(services) && services.every(isService) && typeof total === 'number') return { services, total }
  throw unexpectedAnswer(registry, 'a list of services')
}
