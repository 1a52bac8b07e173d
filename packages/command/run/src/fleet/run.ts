/** `rollcall run --file`, `--docker` and `--kubernetes`: watches services until a signal arrives. */

import { type Connection, registrationToken } from '@rollcall/connection'
import { nativeSigner } from '@rollcall/identity/node'
import { watcherKey } from '@rollcall/services'
import {
  CommandError,
  words as commaWords,
  type Environment,
  EXIT,
  onStopSignal,
  type Terminal,
  UsageError,
} from '@rollcall/terminal'
import {
  DockerEngine,
  dockerSource,
  FileSource,
  type FleetInit,
  KubernetesApi,
  kubernetesSource,
  type Source,
  StatusError,
  startFleet,
  type WatcherEvent,
  watcherName,
} from '@rollcall/watcher/command'
import { secretPathsOf } from '../secret-paths.ts'
import type { FleetOptions } from './options.ts'
import { watcherTokens } from './tokens.ts'

interface Options extends FleetOptions {
  readonly developerKey?: string
  /** In milliseconds. */
  readonly refresh?: number
  readonly timeout?: number
}

const OWN_OPTIONS: readonly string[] = [
  'file',
  'start',
  'docker',
  'kubernetes',
  'watcher',
  'team',
  'callableIn',
  'loginsIn',
  'loginsKey',
  'token',
  'developerKey',
  'refresh',
  'timeout',
]

const FIRST_ANSWER_MS = 10_000

export const runFleet = async (
  terminal: Terminal,
  connection: Connection,
  words: readonly string[],
  options: Options,
): Promise<number> => {
  checkOptions(words, options)
  const { environment } = terminal
  const name = options.watcher === undefined ? undefined : watcherName(options.watcher, '--watcher')
  const sources: Source[] = []
  if (options.file !== undefined)
    sources.push(new FileSource(terminal.path(options.file, '--file'), followingParent(environment), options.start))
  const engine = options.docker ? new DockerEngine(environment) : undefined
  for (const detail of engine?.warnings ?? []) print(terminal, { kind: 'problem', detail })
  const identity = engine && (await identityOf(engine, name))
  if (engine !== undefined) sources.push(dockerSource(engine, environment))
  if (options.kubernetes !== undefined) sources.push(await cluster(options.kubernetes, terminal))
  const { registry, teams } = watcherTokens(connection)
  const developer =
    options.developerKey === undefined
      ? undefined
      : nativeSigner((await connection.keyFile.read(options.developerKey)).seed)
  const pair = await watcherKey(terminal, connection)
  if (environment.ROLLCALL_SERVICE?.trim())
    print(terminal, { kind: 'problem', detail: 'ROLLCALL_SERVICE has no effect: it is the secret of a single service' })
  const watcher = await startFleet({
    registry: { ...registry, ...registrationToken(connection) },
    teams,
    places: options.team,
    callableIn: options.callableIn?.flatMap(commaWords),
    loginsIn: options.loginsIn?.flatMap(commaWords),
    secretPaths: secretPathsOf(terminal, connection, options),
    loginsKey: options.loginsKey === undefined ? undefined : terminal.path(options.loginsKey, '--logins-key'),
    sources,
    key: { path: connection.keyFile.path, seed: pair.seed },
    name,
    engine: identity,
    developer,
    refreshMs: options.refresh,
    timeoutMs: options.timeout,
    onEvent: (event) => print(terminal, event),
    onRecovered: (url) => terminal.note(`connected to ${url}`),
    onCount: (own, source, count) =>
      terminal.note(`the watcher ${own} watches ${count} instance${count === 1 ? '' : 's'} of ${source}`),
  })
  const release = onStopSignal(() => void watcher.stop())
  await watcher.ended.finally(release)
  return EXIT.ok
}

/** `rollcall dev` sends the secrets of the servers that are added to its files later. */
const followingParent = (environment: Environment): Environment => {
  if (!process.channel) return environment
  const current = { ...environment }
  process.on('message', (message) => Object.assign(current, Reflect.get(Object(message), 'variables')))
  process.channel.unref()
  // On Windows, only the original finds `Path` under the name `PATH`.
  return new Proxy(current, { get: (own, name: string) => own[name] ?? environment[name] })
}

const checkOptions = (words: readonly string[], options: Options): void => {
  const source = (['file', 'docker', 'kubernetes'] as const).find((name) => options[name] !== undefined)
  if (options.team !== undefined && (options.docker ?? options.kubernetes) === undefined)
    throw new UsageError(
      '--team needs --docker or --kubernetes. Otherwise the token, and `team` in a file, name the team.',
    )
  if (options.callableIn !== undefined && (options.docker ?? options.kubernetes) === undefined)
    throw new UsageError('--callable-in needs --docker or --kubernetes. In a file, `callable: true` suffices.')
  if (options.loginsIn !== undefined && options.callableIn === undefined)
    throw new UsageError('--logins-in needs --callable-in, and --docker or --kubernetes. In a file, `login` suffices.')
  if (options.start && options.file === undefined) throw new UsageError('--start needs --file.')
  if (source === undefined)
    throw new UsageError(
      `${options.watcher === undefined ? '--logins-key' : '--watcher'} needs --file, --docker or --kubernetes.`,
    )
  if (words.length > 0) throw new UsageError(`--${source} runs no command.`)
  // `--no-detect` makes `detect` true by default.
  const [other] =
    Object.entries(options).find(([name, value]) => !OWN_OPTIONS.includes(name) && !(name === 'detect' && value)) ?? []
  if (other === undefined) return
  const flag = `--${other.replace(/^detect$/, 'no-detect').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
  throw new UsageError(
    `${flag} describes one instance; with --${source}, the file, labels or annotations describe each.`,
  )
}

/** Also fails early if the engine cannot be used: that is mostly a missing mount or group. */
const identityOf = async (engine: DockerEngine, chosen: string | undefined): Promise<FleetInit['engine']> => {
  const { signal } = new AbortController()
  try {
    await engine.negotiate(signal)
    return chosen === undefined ? await engine.identity(signal) : undefined
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    const remedy = reason.includes('/info')
      ? 'pass --watcher'
      : 'check that it runs and that this user may open its socket'
    const message = `cannot use the Docker engine at ${engine.host}: ${reason}; ${remedy}`
    throw new CommandError({ code: 'unreachable', exit: EXIT.unreachable, message, cause })
  }
}

/** Fails early if the API server refuses: that is mostly a missing role. One that is down is waited for. */
const cluster = async (namespace: string | true, { environment }: Terminal): Promise<Source> => {
  const api = new KubernetesApi(environment, namespace === true ? undefined : namespace)
  const signal = AbortSignal.timeout(FIRST_ANSWER_MS)
  const answers = await Promise.allSettled([
    api.list('services', '', signal, 1),
    api.list('endpointslices', '', signal, 1),
  ])
  for (const answer of answers) {
    const cause: unknown = answer.status === 'rejected' ? answer.reason : undefined
    if (!(cause instanceof StatusError && [401, 403].includes(cause.status))) continue
    const remedy =
      cause.status === 401
        ? 'check the login'
        : 'allow this user to list and watch services and endpointslices, or give --kubernetes a namespace where it may'
    const message = `cannot use Kubernetes at ${api.name}: ${cause.message}; ${remedy}`
    const code = cause.status === 401 ? 'unauthenticated' : 'forbidden'
    throw new CommandError({ code, exit: EXIT.rejected, message, cause })
  }
  return kubernetesSource(api, environment)
}

const print = (terminal: Terminal, event: WatcherEvent): void => {
  const { kind, name, entity_id: id, detail } = event
  if (terminal.json) terminal.jsonLine(event)
  else if (kind === 'problem') terminal.printError(`rollcall: ${name === undefined ? '' : `${name}: `}${detail}`)
  else if (terminal.quiet) return
  else if (kind === 'up' || kind === 'down') terminal.line(`${name} is ${kind}${detail ? `: ${detail}` : ''}`)
  else if (kind === 'call') terminal.line(`${event.call?.at} ${name}: ${detail}`)
  else terminal.line(`${kind} ${name} as ${id}`)
}
