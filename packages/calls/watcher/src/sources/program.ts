/** Services that a program describes, with the members of the file. */
import { isJsonObject, type JsonObject, quoteText, type Tool } from '@rollcall/protocol'
import { UsageError } from '../input.ts'
import { keyOf, type Target } from '../target.ts'
import { parseService, ServiceError } from './service.ts'

/** A number of seconds, or a text such as `500ms` or `5m`. */
type Duration = number | string

/** docs/watcher-file.md describes each member. */
export interface ServiceOptions {
  readonly name: string
  readonly url?: string
  readonly id?: string
  readonly team?: string
  readonly protocol?: 'mcp' | 'a2a' | 'http'
  /** A URL, or a path at the server. It cannot name a file. */
  readonly openapi?: string
  readonly detect?: boolean
  readonly check?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly connect?: string
  readonly interval?: Duration
  readonly timeout?: Duration
  readonly start_period?: Duration
  readonly refresh?: Duration
  readonly summary?: string
  readonly category?: string
  readonly tags?: readonly string[]
  readonly version?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly transport?: 'streamable-http' | 'sse' | 'stdio'
  readonly server_json?: JsonObject
  readonly tools?: readonly Tool[]
  readonly private_tools?: boolean
  readonly callable?: boolean | readonly string[]
  readonly allow?: readonly string[]
  readonly shared?: boolean
  readonly resources?: boolean
  readonly roots?: boolean
  readonly login?: 'each' | 'shared' | 'optional' | 'none'
  readonly login_hint?: string
  readonly client_id?: string
  readonly client_secret?: string
  readonly scopes?: readonly string[]
  readonly issuer?: string
  readonly login_parameters?: Readonly<Record<string, string>>
}

/**
 * Validates a service. It replaces no variables: a source may describe services with the words of strangers.
 * @throws UsageError
 */
export const targetOf = (service: ServiceOptions): Target => {
  // Drops members that are undefined, and keeps later changes of the object out.
  const written: unknown = JSON.parse(JSON.stringify(service ?? null))
  if (!isJsonObject(written)) throw new UsageError('expected a service with name and url')
  try {
    return parseService(written, undefined)
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error
    throw new UsageError(`service ${quoteText(String(written.name ?? ''))}: ${error.message}`)
  }
}

/** @throws UsageError */
export const targetsOf = (services: readonly ServiceOptions[]): readonly Target[] => {
  const keys = new Set<string>()
  return services.map(targetOf).map((target) => {
    if (keys.size < keys.add(keyOf(target)).size) return target
    throw new UsageError(`${quoteText(target.name)} is listed twice; give each instance its own id`)
  })
}
