/**
 * Types and parsers of registry responses. Field names equal those of the HTTP API, so that curl and programs see the
 * same. Validates only the fields that the client uses, and keeps unknown fields of newer nodes.
 */
import type {
  ClusterSchema,
  EntitySchema,
  EventSchema,
  GroupedAnswerSchema,
  GroupedHitSchema,
  LinksReportSchema,
  Members,
  Received,
} from '@rollcall/answers'
import { isJsonObject, type Json, type JsonObject, type Tool } from '@rollcall/protocol'
import { comparableText } from './comparable-text.ts'
import { RollcallError } from './errors.ts'
import type { Answer } from './http/exchange.ts'
import type { Service } from './services.ts'

/** Fields that the owner sets. A registration requires at least `name`. */
export interface EntityFields {
  readonly name?: string
  readonly entity_url?: string
  readonly category?: string
  readonly tags?: readonly string[]
  readonly summary?: string
  readonly service_endpoint?: string | null
  readonly openapi_url?: string | null
  readonly entity_pricing?: Json
  readonly capability_summary?: Json
  readonly entity_name?: string | null
  readonly version?: string | null
  readonly labels?: Readonly<Record<string, string>> | null
  /** Tools of an MCP server or skills of an A2A agent. Search finds the entity by them. Lists and hits omit them. */
  readonly tools?: readonly Tool[] | null
  /** What an MCP server tells the model about its use. */
  readonly instructions?: string | null
  /** Description of an MCP server in the format of the MCP registry. */
  readonly server_json?: Json
  /** Of an MCP server: `streamable-http`, `sse` or `stdio`. */
  readonly transport?: string | null
  /** Name of the watcher that sends the heartbeats in the place of the entity. */
  readonly observed_by?: string | null
  /** Who may call through the relay. `Tunnel` of @rollcall/client/node provides it. */
  readonly relay_allow?: readonly string[] | null
  /** Set by a watcher: its own entity, and its signature of the key of this one. */
  readonly watcher_proof?: Json
  /** Set by a watcher while the check does not pass, or if there is none. */
  readonly verdict?: Json
  /** Set by a watcher that passes calls of tools on: who may call which. */
  readonly callable?: Json
}

type EntityMembers = Received<typeof EntitySchema>
type HitMembers = Received<typeof GroupedHitSchema>
type ClusterMembers = Received<typeof ClusterSchema>

/** Entity as one node returns it. Times are ISO 8601 strings. */
export interface Entity
  extends EntityFields,
    JsonObject,
    Omit<Members<EntityMembers, 'entity_id' | 'status'>, keyof EntityFields | 'entity_type' | 'last_rejection'> {
  readonly entity_type?: string
  /** Last heartbeat that the answering node rejected, while the entity is inactive. */
  readonly last_rejection?: BeatRejection
  /** Present for an entity of a linked registry. */
  readonly registry?: LinkedRegistry
  /** Parts of the request that the node ignored. */
  readonly warnings?: readonly string[]
}

export interface LinkedRegistry extends JsonObject, NonNullable<HitMembers['registry']> {}

/** Names of the links of a search. Those that were late or failed are among the asked ones. */
export interface LinksReport extends JsonObject, Received<typeof LinksReportSchema> {}

export interface BeatRejection extends JsonObject, Omit<NonNullable<EntityMembers['last_rejection']>, 'error'> {
  /** Later releases may add codes. */
  readonly error: string
}

export interface SearchHit
  extends Entity,
    Omit<Members<HitMembers, 'score'>, keyof EntityMembers | 'registry' | 'service'> {
  /** In a search with `group`: the service for which this instance stands. */
  readonly service?: Service
}

type PageMembers = Members<Received<typeof GroupedAnswerSchema>, 'total_found' | 'complete'>

export interface SearchPage
  extends Pick<
    PageMembers,
    'total_found' | 'inactive_found' | 'weak' | 'next_cursor' | 'node_id' | 'as_of' | 'complete'
  > {
  readonly results: readonly SearchHit[]
  /** Present in a federated search if the caller may use any link. */
  readonly links?: LinksReport
  /** Parts of the request that the node ignored. */
  readonly warnings?: readonly string[]
}

export interface ClusterNode extends JsonObject, Pick<ClusterMembers['nodes'][number], 'node_id' | 'name' | 'url'> {}

export interface ClusterWarning extends JsonObject, Readonly<ClusterMembers['warnings'][number]> {}

export interface ClusterProblem extends JsonObject, Readonly<ClusterMembers['problems'][number]> {}

export interface ClusterHealth
  extends Pick<ClusterMembers, 'missing' | 'whole' | 'healthy' | 'search_model' | 'refused_without_token'> {
  /** Age of the oldest change that a reachable node may still lack. Null if the node does not report it. */
  readonly lag_seconds: number | null
  readonly warnings: readonly ClusterWarning[]
  /** The problems of all nodes, the errors first. Absent if the node is older than this list. */
  readonly problems?: readonly ClusterProblem[]
}

/** `converged` is also true on each side of a split: see `healthy`. */
export interface Cluster extends Pick<ClusterMembers, 'converged' | 'reasons'> {
  readonly nodes: readonly ClusterNode[]
}

/** Event of the feed. `gap` means that events before the next one are missing. */
export interface TransitionEvent extends JsonObject, Members<Received<typeof EventSchema>, 'cursor' | 'type'> {}

export const entityOf = ({ body, registry }: Answer): Entity => {
  if (isEntity(body)) return body
  throw unexpectedAnswer(registry, 'an entity')
}

const isEntity = (value: Json | undefined): value is Entity =>
  isJsonObject(value) &&
  typeof value.entity_id === 'string' &&
  (value.status === 'active' || value.status === 'inactive')

export const searchPageOf = ({ body, registry }: Answer): SearchPage => {
  const { results } = body
  if (!Array.isArray(results) || !(results as readonly Json[]).every(isEntity))
    throw unexpectedAnswer(registry, 'search results')
  const { total_found: total, inactive_found: inactive, next_cursor: next, node_id: node, as_of: asOf } = body
  const warnings = warningsOf(body)
  return {
    results: results as readonly SearchHit[],
    total_found: typeof total === 'number' ? total : results.length,
    complete: body.complete !== false,
    ...(typeof inactive === 'number' ? { inactive_found: inactive } : {}),
    ...(isJsonObject(body.links) ? { links: body.links as LinksReport } : {}),
    ...(body.weak === true ? { weak: true } : {}),
    ...(typeof next === 'string' && next !== '' ? { next_cursor: next } : {}),
    ...(typeof node === 'string' ? { node_id: node } : {}),
    ...(typeof asOf === 'string' ? { as_of: asOf } : {}),
    ...(warnings.length > 0 ? { warnings } : {}),
  }
}

/** Returns the warnings about the request. The warnings of a cluster are objects, and no part of them. */
export const warningsOf = (body: JsonObject): readonly string[] => listOf(body.warnings).filter(isText)

export const clusterOf = ({ body, registry }: Answer): Cluster & ClusterHealth => {
  const { nodes, reasons } = body
  if (!Array.isArray(nodes) || !(nodes as readonly Json[]).every(isNode))
    throw unexpectedAnswer(registry, 'a list of nodes')
  const members = nodes as readonly ClusterNode[]
  return {
    converged: body.converged === true,
    reasons: listOf(reasons).filter(isText),
    lag_seconds: typeof body.lag_seconds === 'number' ? body.lag_seconds : null,
    missing: listOf(body.missing).filter(isText),
    whole: body.whole === true,
    healthy: body.healthy === true,
    warnings: listOf(body.warnings).filter(isWarning),
    ...(Array.isArray(body.problems) && { problems: body.problems as readonly ClusterProblem[] }),
    nodes: members,
    ...(Array.isArray(body.refused_without_token) && {
      refused_without_token: body.refused_without_token as NonNullable<ClusterHealth['refused_without_token']>,
    }),
    ...(isJsonObject(body.search_model) && {
      search_model: body.search_model as NonNullable<ClusterHealth['search_model']>,
    }),
  }
}

const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])

const isText = (value: Json | undefined): value is string => typeof value === 'string'

const isWarning = (value: Json): value is ClusterWarning =>
  isJsonObject(value) && isText(value.kind) && isText(value.text) && Array.isArray(value.nodes)

const isNode = (value: Json): value is ClusterNode =>
  isJsonObject(value) &&
  typeof value.node_id === 'string' &&
  typeof value.name === 'string' &&
  typeof value.url === 'string'

export const unexpectedAnswer = (registry: string, what: string): RollcallError =>
  new RollcallError(
    'unreachable',
    `unexpected answer from ${registry}: expected ${what}; check that it is a registry`,
    { registry },
  )

/** Returns the fields whose values differ from `entity`. */
export const differingFields = (entity: JsonObject, fields: EntityFields): EntityFields =>
  Object.fromEntries(
    Object.entries(fields).filter(
      ([field, value]) => value !== undefined && comparableText(field, entity[field]) !== comparableText(field, value),
    ),
  )
