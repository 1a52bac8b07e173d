/** Services as the API returns them, and the requests that read them. */
import { isJsonObject, type Json, type JsonObject, type ServiceState } from '@rollcall/protocol'
import { type Entity, unexpectedAnswer } from './answers.ts'
import type { Answer } from './http/exchange.ts'
import { type Selection, selectionParams } from './search.ts'

/** A name under which any number of instances run. Times are ISO 8601 strings. Nodes of release 0.2 omit optional members. */
export interface Service extends JsonObject {
  readonly service_id: string
  readonly name: string
  /** `TEAM/NAME`, or the name if the owner has no handle. */
  readonly title?: string
  /** Nobody declared it. It consists of the entities with this developer and name. */
  readonly implied?: boolean
  /** Empty for an implied service without a developer. */
  readonly developer_id: string
  readonly developer_handle?: string
  /** True if the name without a handle reaches this service. */
  readonly holds_name: boolean
  /** The holder of the name without a handle, or an older claim to it. */
  readonly name_rival?: { readonly id: string; readonly name: string; readonly developer_handle?: string }
  readonly state?: ServiceState
  readonly cause?: string
  /** Since when it is not healthy. */
  readonly since?: string
  /** It has been stopped for more than a day. */
  readonly idle?: boolean
  /** The state in three words: stopped and unknown are down, and not checked is healthy. */
  readonly status: 'healthy' | 'degraded' | 'down'
  /** `total` counts the instances that should run, and no stopped ones. */
  readonly counts: Readonly<Record<'total' | 'healthy' | 'suspect' | 'failed' | 'stopped', number>> &
    Readonly<Partial<Record<'not_checked' | 'unknown' | 'starting', number>>>
  readonly versions: readonly string[]
  /** Keys of the secrets that may create instances. Those of earlier secrets have an end. */
  readonly keys: readonly { readonly public_key: string; readonly until?: string }[]
  /** Keys of the latest secrets that were rotated without an overlap. */
  readonly revoked_keys?: readonly string[]
  /** Time after which inactive instances disappear, unless a team's watcher lists them. */
  readonly expire_seconds: number
  /** Name in the MCP registry that the owner has reserved. */
  readonly mcp_name?: string
}

export interface ServiceDetail extends Service {
  /** One page of the selected instances, healthy ones first. */
  readonly instances: readonly Entity[]
  readonly instances_total: number
  /** Anybody can join this name, and its instances may have different owners. */
  readonly contested?: boolean
}

export interface ServicePage {
  readonly services: readonly Service[]
  /** Number of services on all pages. */
  readonly total: number
  /** With `implied`: the numbers of all services, whatever the filters. */
  readonly states?: Readonly<Record<ServiceState | 'idle', number>>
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
}

export interface InstancesQuery extends PageQuery, Selection {}

export const servicesPath = ({ name, developer, implied, sort, idle, limit, offset }: ServicesQuery): string =>
  withQuery('/v1/services', new URLSearchParams(), { name, developer, implied, sort, idle, limit, offset })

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

export const servicePageOf = ({ body: { services, total, states }, registry }: Answer): ServicePage => {
  if (Array.isArray(services) && services.every(isService) && typeof total === 'number')
    return { services, total, ...(isJsonObject(states) && { states: states as NonNullable<ServicePage['states']> }) }
  throw unexpectedAnswer(registry, 'a list of services')
}
