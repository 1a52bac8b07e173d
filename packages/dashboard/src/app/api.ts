/** Reads the API of this node. */

import { useEffect, useRef, useState } from 'preact/hooks'
import { PREFIX } from './base.ts'
import { fetchAsUser } from './session.ts'

export interface Entity {
  readonly entity_id: string
  readonly name: string
  readonly entity_type: 'agent' | 'service'
  readonly entity_url: string
  readonly category: string
  readonly tags: readonly string[]
  readonly summary: string
  readonly status: 'active' | 'inactive'
  /** healthy, not_checked, suspect, failed, starting, unknown or stopped. */
  readonly state: string
  readonly cause?: string
  readonly last_heartbeat: string | null
  readonly registered_at: string
  readonly updated_at: string
  readonly home_node: string | null
  readonly duplicate_instance: boolean
  readonly url_warning?: string
  readonly service_endpoint?: string
  readonly openapi_url?: string
  /** Sent by the owner with a heartbeat. `check` is the result of `rollcall run --check`. */
  readonly health?: Readonly<Record<string, unknown>> | null
  readonly inactive_reason?: string
  readonly service_id?: string
  readonly version?: string
  readonly labels?: Readonly<Record<string, string>>
  /** In search results: the service that this instance stands for, and the instances to which callers are sent. */
  readonly service?: Service & {
    readonly instances: readonly { readonly entity_url: string; readonly suspect: boolean }[]
    readonly instances_total: number
  }
  /** Present while the agent is inactive, if this node rejected its last heartbeat. */
  readonly last_rejection?: Rejection
  readonly developer_id?: string
  readonly developer_handle?: string
  readonly fqan?: string
  /** In search results: the words, as written, that the search matched. */
  readonly matched?: readonly string[]
  readonly matched_tools?: readonly { readonly name: string; readonly description?: string }[]
  readonly tools_hash?: string
  readonly transport?: string
  readonly observed_by?: string
  /** The linked registry that holds it, and the members that are only its word. */
  readonly registry?: { readonly name: string; readonly url: string; readonly unverified: readonly string[] }
}

/** The health of a service or an instance, as the node has derived it. */
export interface Health {
  readonly state: string
  readonly cause?: string
  readonly since?: string
}

export interface Service extends Health {
  readonly service_id: string
  readonly name: string
  /** `TEAM/NAME`, or the name. */
  readonly title: string
  readonly implied: boolean
  /** Empty if it has no owner. */
  readonly developer_id: string
  readonly developer_handle?: string
  readonly fqan?: string
  readonly counts: Readonly<Record<'total' | 'healthy' | 'not_checked' | 'unknown' | 'starting', number>>
  readonly uptime_percent: number | null
  readonly flapping: boolean
  readonly summary: string
  readonly entity_url?: string
  readonly relay_url?: string
  readonly versions: readonly string[]
  readonly protocols: readonly string[]
}

export interface Instance extends Entity, Health {
  readonly callable?: { readonly tools?: readonly string[] }
  readonly checked_at?: string
  readonly container?: string
  readonly observers?: readonly Readonly<Record<'name' | 'entity_id' | 'state', string>>[]
}

export interface ServiceDetail extends Service {
  readonly holds_name: boolean
  readonly name_rival?: { readonly id: string; readonly developer_handle?: string }
  /** Strangers may be among its instances. */
  readonly contested: boolean
  readonly keys: readonly { readonly until?: string }[]
  readonly expire_seconds: number
  readonly instances: readonly Instance[]
  readonly instances_total: number
}

export interface ServiceList {
  readonly services: readonly Service[]
  readonly total: number
  /** Numbers of all services by state, and of the idle ones. */
  readonly states?: Readonly<Record<string, number>>
  readonly overview?: Readonly<Record<'owners' | 'protocols' | 'versions', readonly string[]> & { flapping: number }>
  readonly warnings?: readonly string[]
}

export interface Watcher {
  readonly entity_id: string
  readonly name: string
  readonly developer_handle?: string
  readonly version?: string
  readonly sources: string
  readonly mark: string
  readonly present: boolean
  readonly since?: string
  readonly last_heartbeat?: string
  readonly home_node?: string
  readonly services: number
  readonly unobserved: number
}

export interface Period {
  readonly from: string
  readonly to: string
  /** healthy, suspect, failed, stopped or unknown. */
  readonly state: string
  readonly reason?: string
}

export interface UptimeReport {
  readonly uptime_percent: number | null
  readonly periods: readonly Period[]
}

export interface Rejection {
  readonly error: string
  readonly message: string
  readonly at: string
  /** False if anyone may have sent the heartbeat. */
  readonly signed: boolean
}

export interface SearchAnswer {
  readonly results: readonly Entity[]
  readonly total_found: number
  readonly inactive_found?: number
  /** Nothing fits the query well. */
  readonly weak?: boolean
  readonly next_cursor?: string
  readonly links?: Readonly<Record<'asked' | 'skipped' | 'late', readonly string[]>> & {
    readonly failed: readonly { readonly name: string; readonly reason: string }[]
  }
}

export interface ClusterNode {
  readonly node_id: string
  readonly name: string
  readonly url: string
  readonly mode: 'full' | 'edge'
  readonly version: string
  readonly self: boolean
  readonly state: 'alive' | 'suspect' | 'dead'
  readonly ready: boolean
  readonly last_seen: string
  readonly clock_offset_ms: number
  readonly round_trip_ms: number | null
  /** Agents that are alive and connected to this node. */
  readonly attached_entities: number | null
  readonly digest: string
  readonly full: boolean
  readonly entities: { readonly active: number; readonly inactive: number; readonly tombstones: number }
}

export interface Cluster {
  readonly converged: boolean
  readonly reasons: readonly string[]
  readonly lag_seconds: number
  /** Ids of the members from which no status arrives. */
  readonly missing: readonly string[]
  readonly healthy: boolean
  readonly warnings: readonly { readonly kind: string; readonly text: string }[]
  readonly node_id: string
  readonly nodes: readonly ClusterNode[]
}

export interface AuditReport {
  /** `tail_unwitnessed`: intact, but no other node remembers its head. */
  readonly result: 'ok' | 'broken' | 'tail_unwitnessed'
  readonly length: number
  readonly reason?: string
  /** Ids of the nodes that confirm it. */
  readonly witnesses: readonly string[]
}

/** Entities that are not the same on all nodes. */
export interface Comparison {
  readonly compared_at: string
  readonly node_ids: readonly string[]
  readonly complete: boolean
  readonly differences: readonly Difference[]
}

export interface Difference {
  readonly entity_id: string
  readonly name: string
  readonly replicas: readonly Replica[]
}

export interface Replica {
  readonly node_id: string
  readonly status: 'active' | 'inactive' | 'registered' | 'deregistered' | 'missing'
  readonly changed_at: string | null
}

export interface Transition {
  readonly at: string
  readonly type: string
  readonly entity_id: string
  readonly name: string
  readonly status: 'active' | 'inactive' | null
  readonly reason: string
  readonly goodbye_reason?: string
  readonly service_id?: string
  readonly home_node: string | null
  readonly last_heartbeat: string
}

export interface History {
  readonly complete_since: string
  readonly transitions: readonly Transition[]
}

export class ApiError extends Error {
  readonly code: string
  /** What an ambiguous name can mean. */
  readonly candidates: readonly string[]

  constructor(code: string, message: string, candidates: readonly string[] = []) {
    super(message)
    this.code = code
    this.candidates = candidates
  }
}

const TIMEOUT_MS = 15_000

/** Returns the JSON body of a response. @throws ApiError for every other outcome. */
export const request = async <T>(path: string, init: RequestInit = {}): Promise<T> => {
  const fail = (): never => {
    throw new ApiError('unreachable', 'This node does not answer.')
  }
  const response = await fetchAsUser(PREFIX + path, { signal: AbortSignal.timeout(TIMEOUT_MS), ...init }).catch(fail)
  // Proxies send errors in other formats.
  const body = await response.json().catch(() => (response.ok ? fail() : {}))
  const { error = 'failed', message = `The node answered ${response.status}.` } = body
  if (!response.ok) throw new ApiError(error, message, body.details?.candidates)
  return body
}

export interface Loaded<T> {
  readonly value?: T
  readonly error?: ApiError
  /** Path of the value or error. An earlier one until the first answer. */
  readonly path?: string
}

const ANSWERS_MAX = 20
const answers = new Map<string, unknown>()

/** Keeps an answer for `recall`. */
export const remember = (key: string, answer: unknown): void => {
  answers.delete(key)
  answers.set(key, answer)
  for (const oldest of answers.keys()) {
    if (answers.size <= ANSWERS_MAX) return
    answers.delete(oldest)
  }
}

/** Returns an answer from before. With it, a view is complete at once, and the browser can restore its scroll position. */
export const recall = <T>(key: string): T | undefined => answers.get(key) as T | undefined

/**
 * Loads `path`, and again when `version` changes. Keeps the old value until the new one arrives. One request runs at a time, so
 * that a slow node still delivers answers while versions change quickly.
 */
export const useApi = <T>(path: string | undefined, version: unknown = 0): Loaded<T> => {
  const [loaded, setLoaded] = useState<Loaded<T>>({})
  const running = useRef<{ readonly path: string; isOutdated: boolean } | undefined>(undefined)
  useEffect(() => {
    if (path === undefined) return
    if (running.current?.path === path) {
      running.current.isOutdated = true
      return
    }
    const load = async (): Promise<void> => {
      const own = { path, isOutdated: false }
      running.current = own
      const answer: Loaded<T> = await request<T>(path).then(
        (value) => ({ value }),
        (error: ApiError) => ({ error }),
      )
      // Another path was requested meanwhile.
      if (running.current !== own) return
      running.current = undefined
      const value = answer.value ?? recall<T>(path)
      if (value !== undefined) remember(path, value)
      setLoaded({ ...answer, ...(value === undefined ? {} : { value }), path })
      if (own.isOutdated) await load()
    }
    void load()
  }, [path, version])
  if (path === undefined || path === loaded.path) return loaded
  const value = recall<T>(path)
  return value === undefined ? loaded : { value, path }
}
