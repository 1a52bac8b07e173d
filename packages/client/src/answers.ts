/**
 * Types and parsers of registry responses. Field names equal those of the HTTP API, so that curl and programs see the
 * same. Validates only the fields that the client uses, and keeps unknown fields of newer nodes.
 */
import {
  type InstanceState,
  isJsonObject,
  type Json,
  type JsonObject,
  type Status,
  type Tool,
} from '@rollcall/protocol'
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

/** Entity as one node returns it. Times are ISO 8601 strings. */
export interface Entity extends EntityFields, JsonObject {
  readonly entity_id: string
  readonly status: Status
  readonly entity_type?: string
  /** Address of an exposed entity at the relay of the answering node. */
  readonly relay_url?: string
  readonly public_key?: string
  readonly last_heartbeat?: string | null
  /** Time at which `last_heartbeat` was the newest heartbeat. */
  readonly as_of?: string
  /** Id of the node that receives the heartbeats of this entity. */
  readonly home_node?: string | null
  readonly registered_at?: string
  readonly updated_at?: string
  /** @deprecated Use `home_node`. */
  readonly attendant?: string | null
  /** @deprecated Use `registered_at`. */
  readonly incarnation?: string
  /** @deprecated Use `updated_at`. */
  readonly stamp?: string
  readonly duplicate_instance?: boolean
  /** Present for an instance of a service. */
  readonly service_id?: string
  readonly tools_count?: number
  /** Changes with the tools and the instructions, but not with their order. */
  readonly tools_hash?: string
  /** True if the entity is active, but has lost its connection. */
  readonly suspect?: boolean
  /** Why the entity is inactive, for example the reason of its goodbye. */
  readonly inactive_reason?: string
  /** Absent at nodes of earlier releases. */
  readonly state?: InstanceState
  /** Why it is not healthy. */
  readonly cause?: string
  readonly health?: JsonObject | null
  /** Last heartbeat that the answering node rejected, while the entity is inactive. */
  readonly last_rejection?: BeatRejection
  /** Present for an entity of a linked registry. */
  readonly registry?: LinkedRegistry
  /** Parts of the request that the node ignored. */
  readonly warnings?: readonly string[]
}

export interface LinkedRegistry extends JsonObject {
  readonly name: string
  readonly url: string
  /** Members of the entity that are the word of that registry, because no signature covers them. */
  readonly unverified: readonly string[]
}

/** Names of the links of a search. Those that were late or failed are among the asked ones. */
export interface LinksReport extends JsonObject {
  readonly asked: readonly string[]
  /** Their bloom filters exclude a match. */
  readonly skipped: readonly string[]
  readonly late: readonly string[]
  readonly failed: readonly { readonly name: string; readonly reason: string }[]
}

export interface BeatRejection extends JsonObject {
  readonly error: string
  readonly message: string
  readonly at: string
  /** False if anyone may have sent the heartbeat. */
  readonly signed: boolean
}

export interface SearchHit extends Entity {
  readonly score: number
  /** Words of the entity, as written, that match the query. */
  readonly matched?: readonly string[]
  /** Up to three tools or skills that fit the query, best first. Descriptions are cut to 200 characters. */
  readonly matched_tools?: readonly { readonly name: string; readonly description?: string }[]
  /** In a search with `group`: the service for which this instance stands. */
  readonly service?: Service
  /** Other linked registries that returned the entity. */
  readonly also_in?: readonly string[]
}

export interface SearchPage {
  readonly results: readonly SearchHit[]
  /** Total number of hits on all pages. */
  readonly total_found: number
  /** Number of inactive entities that match. Present only if no active entity matches. */
  readonly inactive_found?: number
  /** Present and true if nothing fits the query well. The results are only the nearest. */
  readonly weak?: boolean
  /** Cursor for the next page. Absent on the last page. */
  readonly next_cursor?: string
  readonly node_id?: string
  readonly as_of?: string
  /** False if a linked registry that may have results was late or failed. */
  readonly complete: boolean
  /** Present in a federated search if the caller may use any link. */
  readonly links?: LinksReport
  /** Parts of the request that the node ignored. */
  readonly warnings?: readonly string[]
}

export interface ClusterNode extends JsonObject {
  readonly node_id: string
  readonly name: string
  /** Public URL of the HTTP API. Empty if there is none. */
  readonly url: string
}

export interface ClusterWarning extends JsonObject {
  /** For example `settings_differ`, `clock_differs` or `duplicate_node`. */
  readonly kind: string
  /** Ids of the members that the warning is about. */
  readonly nodes: readonly string[]
  /** Cause and remedy. */
  readonly text: string
}

/** For a node before 0.2.0, the client derives these fields from the states of the nodes. */
export interface ClusterHealth {
  /** Age of the oldest change that a reachable node may still lack. Null if the node does not report it. */
  readonly lag_seconds: number | null
  /** Ids of the members from which no status arrives. */
  readonly missing: readonly string[]
  /** No member is missing. */
  readonly whole: boolean
  /** Converged and whole, and no warning is severe. */
  readonly healthy: boolean
  readonly warnings: readonly ClusterWarning[]
}

export interface Cluster {
  /** The reachable nodes agree. Also true on each side of a split: see `healthy`. */
  readonly converged: boolean
  /** Reasons if not converged, one sentence each. */
  readonly reasons: readonly string[]
  readonly nodes: readonly ClusterNode[]
}

/** Event of the feed. `gap` means that events before the next one are missing. */
export interface TransitionEvent extends JsonObject {
  readonly cursor: string
  readonly type: string
  readonly entity_id?: string
}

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
  const converged = body.converged === true
  const silent = members.filter(({ state }) => state === 'suspect' || state === 'dead' || state === 'gone')
  const missing = body.missing === undefined ? silent.map(({ node_id: id }) => id) : listOf(body.missing).filter(isText)
  const whole = missing.length === 0 && body.whole !== false
  return {
    converged,
    reasons: listOf(reasons).filter(isText),
    lag_seconds: typeof body.lag_seconds === 'number' ? body.lag_seconds : null,
    missing,
    whole,
    healthy: converged && whole && body.healthy !== false,
    warnings: listOf(body.warnings).filter(isWarning),
    nodes: members,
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
