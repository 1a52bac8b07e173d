/** Options of `rollcall run` that say how its endpoint is read and checked. */
import type { EntityFields } from '@rollcall/client'
import { parseHttpUrl } from '@rollcall/protocol'
import type { Kind } from '@rollcall/watcher/command'
import { dialable } from '@rollcall/watcher/command'
import { type Command, InvalidArgumentError } from 'commander'
import type { Environment } from '../local/home.ts'
import { UsageError } from '../program/failure.ts'
import { collect } from '../program/options.ts'
import { durationMs } from './duration-option.ts'
import type { WatchInit } from './endpoint-watch.ts'
import { parseHeaders } from './headers.ts'

export interface EndpointOptions {
  readonly check?: string
  readonly detect?: boolean
  readonly header?: readonly string[]
  readonly protocol?: string
  readonly publishPrivateTools?: boolean
  /** In milliseconds. */
  readonly refresh?: number
  readonly stdio?: boolean
}

const REFRESH_MS = 300_000

const refreshMs = (text: string): number => {
  const ms = durationMs(text)
  if (ms >= 1_000 && ms <= 86_400_000) return ms
  throw new InvalidArgumentError('Expected a time from 1s to 24h.')
}

export const withEndpointOptions = (command: Command): Command =>
  command
    .option(
      '--check <url>',
      'send heartbeats only while this URL answers; auto, a2a or mcp checks the URL of the entity',
    )
    .option('--stdio', 'the command is a local MCP server: list it with its tools')
    .option(
      '--header <name:value>',
      "header for the endpoint, as in 'Authorization: Bearer $TOKEN'; repeatable",
      collect,
    )
    .option('--refresh <time>', 'time after which the tools are read again (default: 5m)', refreshMs)
    .option('--publish-private-tools', 'also list tools that the server shows only to the login of --header')
    .option('--no-detect', 'do not read name, description and tools from --url')

export interface EndpointPlan {
  readonly watch: WatchInit | undefined
  /** The options ask for a check of the endpoint from the start. */
  readonly isChecked: boolean
  /** Another URL decides whether the entity is up. */
  readonly checkUrl: string | undefined
  readonly headers: Readonly<Record<string, string>>
}

/** @throws UsageError */
export const endpointPlan = (
  options: EndpointOptions,
  { entity_url: url }: EntityFields,
  words: readonly string[],
  environment: Environment,
): EndpointPlan => {
  const { check, stdio, header, refresh, detect = true } = options
  const word = check?.trim().toLowerCase()
  const kind = word === 'a2a' || word === 'mcp' ? word : undefined
  const checksOwn = kind !== undefined || word === 'auto'
  if (stdio && words.length === 0) throw new UsageError('--stdio needs the command of the server after --.')
  if (stdio && (url ?? check ?? header) !== undefined)
    throw new UsageError('a server with --stdio has no URL: omit --url, --check and --header.')
  if (check !== undefined && !/[.:]/.test((checksOwn ? url : check) ?? ''))
    throw new UsageError('invalid --check: expected a URL, or a2a or mcp together with --url')
  const checkUrl = check === undefined || checksOwn ? undefined : urlToCheck(check)
  if (!url && !stdio && (refresh !== undefined || (header !== undefined && checkUrl === undefined)))
    throw new UsageError('--header and --refresh need --url.')
  const headers = parseHeaders(header ?? [], environment)
  const endpoint = stdio ? words : url && (detect || checksOwn) ? urlToCheck(url) : undefined
  const watch = endpoint && {
    endpoint,
    headers,
    kind: kind ?? (options.protocol as Kind | undefined),
    publishesPrivateTools: options.publishPrivateTools,
    needsOnlyHandshake: kind === 'mcp',
    refreshMs: refresh ?? REFRESH_MS,
  }
  return {
    watch: watch || undefined,
    isChecked: checksOwn || (stdio ?? header ?? refresh) !== undefined,
    checkUrl,
    headers,
  }
}

const urlToCheck = (text: string): string => {
  const parsed = parseHttpUrl(dialable(text), { defaultScheme: 'http', field: 'invalid --check: the URL' })
  if (parsed.ok) return parsed.value.href
  throw new UsageError(parsed.message)
}
