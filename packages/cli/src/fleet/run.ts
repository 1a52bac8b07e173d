/** `rollcall run --file` and `--docker`: watches services until a signal arrives. */
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { developerProof } from '@rollcall/identity'
import { nativeSigner } from '@rollcall/identity/node'
import { FIELDS } from '@rollcall/protocol'
import type { FleetEvent, Service } from '@rollcall/watcher/command'
import {
  DockerEngine,
  Fleet,
  type FleetInit,
  FollowedFile,
  followDocker,
  Gate,
  Sessions,
} from '@rollcall/watcher/command'
import { registrationToken } from '../credentials/admin-token.ts'
import { entityKey } from '../credentials/entity-key.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT, UsageError } from '../program/failure.ts'
import { onStopSignal } from '../program/signals.ts'
import type { FleetOptions } from './options.ts'
import { keepHeapSmall } from './small-heap.ts'

interface Options extends FleetOptions {
  readonly developerKey?: string
  /** In milliseconds. */
  readonly refresh?: number
}

const OWN_OPTIONS: readonly string[] = ['file', 'docker', 'watcher', 'token', 'developerKey', 'refresh']
const REFRESH_MS = 300_000
const WRITES_MAX = 16
const DETECTIONS_MAX = 8
const CHECKS_MAX = 32
const PATIENCE_MS = 500
/** A problem that lasts is reported once in this time. */
const REPEAT_MS = 300_000

export const runFleet = async (context: Context, words: readonly string[], options: Options): Promise<number> => {
  checkOptions(words, options)
  keepHeapSmall()
  const { environment } = context
  const path = options.file === undefined ? undefined : context.path(options.file, '--file')
  const file = path === undefined ? undefined : new FollowedFile(path, environment)
  const end = new AbortController()
  const { signal } = end
  const engine = options.docker ? new DockerEngine(environment.DOCKER_HOST) : undefined
  const watcher = await watcherName(options, engine, signal)
  const shared = await sharedParts(context, options, watcher)
  const report = (detail: string): void => shared.tell({ kind: 'problem', detail })
  const fleets: Fleet[] = []
  const applyFor = (source: string): ((services: readonly Service[]) => void) => {
    const fleet = new Fleet({ ...shared, source })
    fleets.push(fleet)
    let count: number | undefined
    return (services) => {
      if (count !== services.length) context.note(`${watcher} watches ${services.length} services of ${source}`)
      count = services.length
      for (const name of new Set(services.flatMap(({ unset }) => unset)))
        report(`the variable ${name} is not set; checks go without it`)
      fleet.apply(services)
    }
  }
  const release = onStopSignal(() => end.abort())
  try {
    const printProblem = (detail: string): void => print(context, { kind: 'problem', detail })
    await Promise.all([
      file?.follow({ apply: applyFor(resolve(path ?? '')), report: printProblem }, signal),
      engine && followDocker({ engine, environment, apply: applyFor('docker'), report, signal }),
    ])
    return EXIT.ok
  } finally {
    end.abort()
    await Promise.all([...fleets.map((fleet) => fleet.stop()), shared.sessions.stop()])
    release()
  }
}

const checkOptions = (words: readonly string[], options: Options): void => {
  if (options.file === undefined && !options.docker) throw new UsageError('--watcher needs --file or --docker.')
  if (words.length > 0) throw new UsageError('--file and --docker run no command.')
  // `--no-detect` makes `detect` true by default.
  const [other] =
    Object.entries(options).find(([name, value]) => !OWN_OPTIONS.includes(name) && !(name === 'detect' && value)) ?? []
  if (other === undefined) return
  const flag = `--${other.replace(/^detect$/, 'no-detect').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
  throw new UsageError(`${flag} describes one entity; with --file and --docker, the file or the labels describe each.`)
}

/** Also fails early if the engine cannot be used: that is mostly a missing mount or group. */
const watcherName = async (
  { watcher }: Options,
  engine: DockerEngine | undefined,
  signal: AbortSignal,
): Promise<string> => {
  const problem = watcher === undefined ? undefined : FIELDS.name.type.problem(watcher, '--watcher')
  if (problem !== undefined) throw new UsageError(problem.message)
  try {
    await engine?.negotiate(signal)
    return watcher?.trim() ?? (await engine?.name(signal)) ?? hostname()
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    const remedy = reason.includes('/info')
      ? 'pass --watcher'
      : 'check that it runs and that this user may open its socket'
    const message = `cannot use the Docker engine at ${engine?.host}: ${reason}; ${remedy}`
    throw new CommandError({ code: 'unreachable', exit: EXIT.unreachable, message, cause })
  }
}

const sharedParts = async (context: Context, options: Options, watcher: string): Promise<Omit<FleetInit, 'source'>> => {
  const { urls } = context.registries
  const token = registrationToken(context)
  const developer =
    options.developerKey === undefined ? undefined : nativeSigner((await context.key(options.developerKey)).seed)
  const { pair } = await entityKey(context, { name: watcher })
  const tell = teller(context)
  const writes = new Gate(WRITES_MAX)
  // Prefer the node that answered last: gossip may not have reached the others yet.
  let registries = urls
  return {
    seed: pair.seed,
    watcher,
    tell,
    refreshMs: options.refresh ?? REFRESH_MS,
    detections: new Gate(DETECTIONS_MAX, PATIENCE_MS),
    checks: new Gate(CHECKS_MAX, PATIENCE_MS),
    sessions: new Sessions(
      () => registries,
      (detail) => tell({ kind: 'problem', detail }),
    ),
    registerOptions: ({ publicKey }) =>
      developer === undefined ? token : { ...token, developerProof: developerProof(developer, publicKey, 0) },
    write: (signer, requests) =>
      writes.pass(async () => {
        const client = context.clientOf(registries, signer)
        const result = await requests(client)
        registries = [...new Set([client.registry, ...urls])]
        return result
      }),
  }
}

const teller = (context: Context): ((event: FleetEvent) => void) => {
  const told = new Set<string>()
  let forgetAtMs = 0
  return (event) => {
    if (event.kind === 'problem') {
      if (performance.now() > forgetAtMs) {
        told.clear()
        forgetAtMs = performance.now() + REPEAT_MS
      }
      const text = `${event.name} ${event.detail}`
      if (told.has(text)) return
      told.add(text)
    }
    print(context, event)
  }
}

const print = (context: Context, event: FleetEvent): void => {
  const { kind, name, entity_id: id, detail } = event
  if (context.json) context.jsonLine(event)
  else if (kind === 'problem') context.printError(`rollcall: ${name === undefined ? '' : `${name}: `}${detail}`)
  else if (context.quiet) return
  else if (kind === 'up' || kind === 'down') context.line(`${name} is ${kind}${detail ? `: ${detail}` : ''}`)
  else context.line(`${kind} ${name} as ${id}`)
}
