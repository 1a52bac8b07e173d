/** Turns the options of `rollcall run` into how its endpoint is read and checked. */
import type { EntityFields } from '@rollcall/client'
import { parseHttpUrl, withoutCredentials } from '@rollcall/protocol'
import { dialable, type Kind, type Self, type Target, withCallerValues } from '@rollcall/watcher/command'
import type { Environment } from '../local/home.ts'
import { UsageError } from '../program/failure.ts'
import type { EndpointOptions } from './endpoint-options.ts'
import { parseHeaders } from './headers.ts'

export interface EndpointPlan {
  readonly target: Omit<Target, 'name' | 'id' | 'fields' | 'self'>
  /** `isChecked`: the options ask for a check of the endpoint from the start. */
  readonly self: Pick<Self, 'publishes' | 'isChecked' | 'needsOnlyHandshake'>
}

const OPTION_NAMES = {
  name: '--name',
  path: '--url',
  check: '--check',
  headers: '--header',
  privateTools: '--publish-private-tools',
}

/** @throws UsageError */
export const endpointPlan = (
  options: EndpointOptions & { readonly expose?: string },
  { entity_url: url }: EntityFields,
  words: readonly string[],
  environment: Environment,
): EndpointPlan => {
  const { stdio, header, refresh } = options
  // Probes send no password, and a path that they find would change a URL that may only stay as it is.
  const detect = options.detect !== false && withoutCredentials(url ?? '') === (url ?? '')
  const check =
    url && options.check?.startsWith('/') ? new URL(urlToCheck(url, '--url')).origin + options.check : options.check
  const word = check?.trim().toLowerCase()
  const kind = word === 'a2a' || word === 'mcp' ? word : undefined
  const checksOwn = kind !== undefined || word === 'auto'
  if (stdio && words.length === 0) throw new UsageError('--stdio needs the command of the server after --.')
  if (stdio && (url ?? check ?? header) !== undefined)
    throw new UsageError('a server with --stdio has no URL: omit --url, --check and --header.')
  if (check !== undefined && !/[.:]/.test((checksOwn ? url : check) ?? ''))
    throw new UsageError('invalid --check: expected a URL; or a path, auto, a2a or mcp together with --url')
  const checkUrl = check === undefined || checksOwn ? undefined : urlToCheck(check, '--check')
  if (!url && !stdio && (refresh !== undefined || (header !== undefined && checkUrl === undefined)))
    throw new UsageError('--header and --refresh need --url.')
  const address = url && (detect || checksOwn) ? urlToCheck(url, '--url') : undefined
  const headers = parseHeaders(header ?? [], environment)
  // Each start of a single instance has a new key, so it would find no login of an earlier one.
  const warnings = Object.values(headers).some((text) => /\$\{caller\.secret\}/.test(text))
    ? [
        'a header with caller.secret is not sent: only a watcher with --file, --docker or --kubernetes keeps the keys of callers',
      ]
    : []
  const isAsked = address !== undefined && (checksOwn || (header ?? refresh) !== undefined)
  return {
    target: withCallerValues({
      address,
      command: stdio ? words : undefined,
      protocol: stdio ? undefined : (kind ?? (options.protocol as Kind | undefined)),
      check: checkUrl === undefined ? undefined : { kind: 'http', url: checkUrl },
      headers,
      publishesPrivateTools: options.publishPrivateTools,
      timeoutMs: options.timeout,
      startPeriodMs: options.startPeriod,
      refreshMs: detect ? refresh : Number.POSITIVE_INFINITY,
      warnings,
      optionNames: options.expose === undefined ? OPTION_NAMES : { ...OPTION_NAMES, path: '--expose PORT/PATH' },
    }),
    self: {
      publishes: detect,
      isChecked: isAsked || checkUrl !== undefined || stdio === true,
      needsOnlyHandshake: kind === 'mcp',
    },
  }
}

const urlToCheck = (text: string, option: '--url' | '--check'): string => {
  const field = `invalid ${option}: the URL`
  const parsed = parseHttpUrl(dialable(text), { defaultScheme: 'http', field, ofEntity: option === '--url' })
  if (parsed.ok) return parsed.value.href
  throw new UsageError(parsed.message)
}
