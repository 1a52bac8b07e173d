/** Reads the API of this node. */

import type * as schemas from '@rollcall/answers'
import type { Received } from '@rollcall/answers'
import { useEffect, useRef, useState } from 'preact/hooks'
import { PREFIX } from './base.ts'
import { fetchAsUser } from './session.ts'

/** A hit of a search has all members of an entity. The others are absent in a look-up. */
export type Entity = Received<typeof schemas.EntitySchema> & Partial<Received<typeof schemas.GroupedHitSchema>>
export type Rejection = NonNullable<Entity['last_rejection']>
export type SearchAnswer = Received<typeof schemas.GroupedAnswerSchema>
export type Service = Received<typeof schemas.ServiceSchema>
export type Instance = Received<typeof schemas.InstanceSchema>
export type ServiceDetail = Received<typeof schemas.ServiceDetailSchema>
export type ServiceList = Received<typeof schemas.ServiceListSchema> & { readonly warnings?: readonly string[] }
export type Watcher = Received<typeof schemas.WatcherSchema>
export type UptimeReport = Received<typeof schemas.UptimeSchema>
export type Period = UptimeReport['periods'][number]
export type History = Received<typeof schemas.HistorySchema>
export type Transition = History['transitions'][number]
export type Cluster = Received<typeof schemas.ClusterSchema>
export type ClusterNode = Cluster['nodes'][number]
export type AuditReport = Received<typeof schemas.AuditReportSchema>
export type Comparison = Received<typeof schemas.ComparisonSchema>
export type Difference = Comparison['differences'][number]
export type Replica = Difference['replicas'][number]
export type CallSummary = Received<typeof schemas.CallSummarySchema>
export type CallLog = Received<typeof schemas.CallLogSchema>

/** The answer of `GET /v1/teams`. */
export interface Teams {
  readonly teams: readonly {
    readonly name: string
    readonly developer_id: string
    readonly holds_name: boolean
    readonly services: number
    readonly tokens: number
    readonly created_at: string
  }[]
}

/** The health of a service or an instance. */
export type Health = Pick<Service | Instance, 'state' | 'cause' | 'since'>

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
/** @param parse reads the body of a success. */
export const request = async <T>(
  path: string,
  init: RequestInit = {},
  parse: (text: string) => unknown = JSON.parse,
): Promise<T> => {
  const fail = (): never => {
    throw new ApiError('unreachable', 'This node does not answer.')
  }
  const response = await fetchAsUser(PREFIX + path, { signal: AbortSignal.timeout(TIMEOUT_MS), ...init }).catch(fail)
  // Proxies send errors in other formats.
  const body = await response
    .text()
    .then(response.ok ? (parse as typeof JSON.parse) : JSON.parse)
    .catch(() => (response.ok ? fail() : {}))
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
