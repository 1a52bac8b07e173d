/**
 * Keeps services listed from a program, as `rollcall run --file` does. Published as `rollcall/watcher`.
 *
 * @example
 * const watcher = await watch({
 *   registries: ['http://127.0.0.1:8081'],
 *   services: [{ name: 'tides', url: 'http://127.0.0.1:5001/mcp' }],
 * })
 * process.once('SIGTERM', () => watcher.stop())
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { registryUrls, Team, type Token } from '@rollcall/client'
import { environmentToken } from '@rollcall/client/node'
import { generateSeed, keyPairOf, nativeSigner, readKeyFile, writeKeyFile } from '@rollcall/identity/node'
import type { RunningWatcher, WatcherEvent } from './event.ts'
import { UsageError } from './input.ts'
import { fixedSource } from './sources/fixed.ts'
import { type ServiceOptions, targetsOf } from './sources/program.ts'
import { startFleet, watcherName } from './start-fleet.ts'
import type { Source, SourceListener } from './target.ts'

export type { RunningWatcher, WatcherEvent } from './event.ts'
export { UsageError } from './input.ts'
export { type ServiceOptions, targetOf } from './sources/program.ts'
export type { Source, SourceListener, Target } from './target.ts'

export interface WatchOptions {
  /** URLs of nodes, in order of preference. */
  readonly registries: readonly string[]
  /** Services that do not change while the program runs. */
  readonly services?: readonly ServiceOptions[]
  readonly sources?: readonly Source[]
  /** Path of the key file, which is created if it is missing. Default: ROLLCALL_KEY, or ~/.rollcall/key.json. */
  readonly key?: string
  /** Path of a file with at least 32 random characters, with which the saved logins of callers are encrypted. */
  readonly loginsKey?: string
  /** Default: the host name at the first start, which is saved beside the key. */
  readonly name?: string
  /** Default: the variable ROLLCALL_TOKEN, or the file that ROLLCALL_TOKEN_FILE names. */
  readonly token?: Token
  /** Tokens of further teams, among which `team` of a service selects. */
  readonly teamTokens?: readonly Token[]
  /** Default: problems become warnings of the process. */
  readonly onEvent?: (event: WatcherEvent) => void
}

/**
 * Resolves once the watcher runs, and waits for no registry, except up to 5 s with the tokens of several teams.
 * @throws UsageError for an invalid service, name or key file; RangeError for an invalid registry or token.
 */
export const watch = async (options: WatchOptions): Promise<RunningWatcher> => {
  const { services, sources: own = [], token, loginsKey, onEvent = warnOfProblems } = options
  const registries = registryUrls(options.registries)
  // Programs that share the default key must not remove each other's entries.
  const program = `services of ${process.argv[1] ?? process.cwd()}`
  const sources = [...(services === undefined ? [] : [fixedSource(program, targetsOf(services))]), ...own.map(guarded)]
  if (sources.length === 0) throw new UsageError('nothing to watch: pass services or sources')
  if (new Set(sources.map(({ name }) => name)).size < sources.length)
    throw new UsageError('two sources have the same name, and would remove the entries of each other')
  const name = options.name === undefined ? undefined : watcherName(options.name, 'name')
  const path = options.key ?? (process.env.ROLLCALL_KEY?.trim() || join(homedir(), '.rollcall', 'key.json'))
  const tokens = [token ?? environmentToken().token ?? [], options.teamTokens ?? []].flat()
  const held = await Promise.all(tokens.map(async (token) => ({ token, team: await teamOf(token) })))
  const plain = held.find(({ team }) => team === undefined)
  const registry = { registries, ...(plain && { token: plain.token }) }
  const teams = held.flatMap(({ token, team }) => (team === undefined ? [] : { token, team }))
  return startFleet({ registry, teams, sources, name, onEvent, loginsKey, key: { path, seed: await seedOf(path) } })
}

/** Programs without types may pass what `services` takes. */
const guarded = (source: Source): Source => ({
  name: source.name,
  follow: ({ want, warn }, signal) => {
    const wantTargets: SourceListener['want'] = (targets, unreadable) => {
      if (!targets.every((target) => target?.optionNames))
        throw new UsageError(`the source ${source.name} wants something that is no target; pass it through targetOf`)
      want(targets, unreadable)
    }
    return source.follow({ want: wantTargets, warn }, signal)
  },
})

/** A token that cannot be read yet is reported by the requests that need it. */
const teamOf = async (token: Token): Promise<Team | undefined> => {
  const [text] = await Promise.allSettled([(async () => (typeof token === 'string' ? token : token()))()])
  return text.status === 'fulfilled' ? Team.ofToken(text.value ?? '', nativeSigner) : undefined
}

const seedOf = async (path: string): Promise<Uint8Array> => {
  // If another process creates the file first, both use its key.
  if (!existsSync(path)) await writeKeyFile(path, keyPairOf(generateSeed()))
  const pair = await readKeyFile(path)
  if (pair.ok) return pair.value.seed
  throw new UsageError(pair.message)
}

const warnOfProblems = ({ kind, name, detail }: WatcherEvent): void => {
  if (kind === 'problem') process.emitWarning(name === undefined ? String(detail) : `${name}: ${detail}`, 'Rollcall')
}
