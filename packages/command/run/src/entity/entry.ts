/** Turns the options of `rollcall run` into one entry of a watcher's file, which the parser of that file then reads. */
import type { EntityFields } from '@rollcall/client'
import type { Json, JsonObject } from '@rollcall/protocol'
import { type Environment, parseHeaders, UsageError, words } from '@rollcall/terminal'
import { literal, parseFileService, ServiceError, type Spelling, type Target } from '@rollcall/watcher/command'
import type { RunOptions } from './run.ts'

const OPTIONS: Readonly<Record<string, string>> = {
  connect: '--url',
  headers: '--header',
  labels: '--label',
  private_tools: '--publish-private-tools',
  command: '--stdio',
  args: '--stdio',
}

const nameOf = (member: string): string => OPTIONS[member] ?? `--${member.replaceAll('_', '-')}`

const spellingOf = ({ expose }: RunOptions): Spelling => ({
  nameOf,
  optionNames: {
    name: '--name',
    path: expose === undefined ? '--url' : '--expose PORT/PATH',
    check: '--check',
    headers: '--header',
    env: '--env',
    wholeUrl: 'pass it as --set entity_url=URL',
    privateTools: '--publish-private-tools',
  },
})

export interface Described {
  readonly options: RunOptions
  /** What the options say about the record, apart from --url. */
  readonly fields: EntityFields
  /** The words after `--`. */
  readonly command: readonly string[]
  /** The address of the port in --expose. */
  readonly localUrl: string | undefined
}

/** @throws UsageError */
export const targetOfOptions = (described: Described, environment: Environment): Target => {
  const { options, fields } = described
  const entry = entryOf(described, environment)
  let target: Target
  try {
    const place = { folder: process.cwd(), environment, mayStart: true }
    target = parseFileService(entry, entry, place, { spelling: spellingOf(options), needsUrl: false })
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error
    throw new UsageError(`invalid ${nameOf(error.member)}: ${error.message}.`)
  }
  // The record may have more from `register` and `update`, so only what the options name is written.
  const url = entry.url === undefined ? {} : { entity_url: target.fields.entity_url ?? '' }
  return { ...target, fields: { ...fields, ...url } }
}

const entryOf = ({ options, fields, command, localUrl }: Described, environment: Environment): JsonObject => {
  const { stdio, callable, header } = options
  // These two are meant for callers as they are, like a `url` beside `connect`.
  const forCallers = localUrl ?? (fields.entity_url || undefined)
  const given = options.url?.trim() || undefined
  const url = forCallers ?? given
  const check = checkOf(options)
  if (stdio && command.length === 0) throw new UsageError('--stdio needs the command of the server after --.')
  if (stdio && (url ?? check ?? header) !== undefined)
    throw new UsageError('a server with --stdio has no URL: omit --url, --check and --header.')
  if (!stdio && (options.env ?? options.inheritEnv) !== undefined)
    throw new UsageError('--env and --inherit-env need --stdio. Any other command gets your whole environment.')
  if (url === undefined && /^(?:\/|(?:auto|mcp|a2a|http)$)/i.test(check ?? ''))
    throw new UsageError('invalid --check: expected a URL; a path, auto, http, a2a and mcp need --url.')
  const members: Record<string, Json | undefined> = {
    name: fields.name ?? 'instance',
    url,
    connect: forCallers && (given ?? forCallers),
    protocol: stdio ? undefined : options.protocol,
    detect: options.detect === false ? false : undefined,
    check,
    headers: header && parseHeaders(header, environment),
    timeout: periodOf(options.timeout),
    start_period: periodOf(options.startPeriod),
    refresh: periodOf(options.refresh),
    private_tools: options.publishPrivateTools,
    callable: typeof callable === 'string' ? words(callable) : callable,
    // Without --callable, it is meant for the relay.
    allow: callable === undefined && localUrl !== undefined ? undefined : options.allow?.flatMap(words),
    shared: options.shared,
    resources: options.resources,
    roots: options.roots,
    ...(stdio && {
      command: literal(command[0] ?? ''),
      args: command.slice(1).map(literal),
      env: Object.fromEntries((options.env ?? []).map((text, at) => variableOf(text, at + 1, environment))),
      inherit_env: options.inheritEnv,
    }),
  }
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined)) as JsonObject
}

/** On a command line, a check may also lack its scheme, as in `example.org/health`. */
const checkOf = ({ check }: RunOptions): string | undefined =>
  check?.trim().replace(/^(?=[\w-]+\.[^/:]*(?:\/|$))/, 'http://')

const periodOf = (ms: number | undefined): string | undefined => {
  if (ms === undefined) return undefined
  return Number.isFinite(ms) ? `${ms}ms` : 'never'
}

/** Reads `NAME=VALUE`, or `NAME` for the variable of this process. The error shows no text, which may be a value. */
const variableOf = (text: string, number: number, environment: Environment): readonly [string, string] => {
  const [, name, value] = /^([A-Za-z_]\w*)(?:=(.*))?$/s.exec(text) ?? []
  if (name === undefined) throw new UsageError('invalid --env: expected NAME or NAME=VALUE.')
  if (value === undefined && environment[name] === undefined)
    throw new UsageError(
      `--env number ${number} names an environment variable that is not set; expected its name, and not its value.`,
    )
  return [name, value ?? `\${${name}}`]
}
