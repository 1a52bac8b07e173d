/** Starts a watcher of many targets under a name that outlives the host name. */
import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { RollcallClient } from '@rollcall/client'
import { readTextFile } from '@rollcall/identity/node'
import { FIELDS, type Signer } from '@rollcall/protocol'
import { LoginFiles, loginFolderOf } from '@rollcall/serving'
import type { RunningWatcher } from './event.ts'
import { messageOf } from './event.ts'
import { holdName } from './identity/saved-name.ts'
import { UsageError } from './input.ts'
import { checkPlaces, type TeamAccess } from './loop/teams.ts'
import { Watcher, type WatcherInit } from './loop/watcher.ts'

export interface FleetInit extends Omit<WatcherInit, 'identity' | 'onCount' | 'loginFiles'> {
  readonly key: { readonly path: string; readonly seed: Uint8Array }
  /** Path of the file with the key that encrypts the saved logins. */
  readonly loginsKey?: string | undefined
  /** The name that the owner has chosen. */
  readonly name: string | undefined
  /** The Docker engine, whose name replaces the host name. */
  readonly engine?: { readonly name: string; readonly id: string | undefined } | undefined
  readonly developer?: Signer | undefined
  readonly onCount?: (watcher: string, source: string, count: number) => void
}

/** @throws UsageError if this is no valid name. */
export const watcherName = (name: string, option: string): string => {
  const problem = FIELDS.name.type.problem(name, option)
  if (problem !== undefined) throw new UsageError(problem.message)
  return name.trim()
}

const CHECK_MS = 5_000

/** One of several teams owns the entity of the watcher, which the others need too. */
const checkedTeams = async ({ registry, teams = [] }: FleetInit): Promise<readonly TeamAccess[]> => {
  if (teams.length < 2 || registry.token !== undefined) return teams
  const signal = AbortSignal.timeout(CHECK_MS)
  const logins = await Promise.allSettled(
    teams.map(({ token }) => new RollcallClient({ ...registry, token }).read('/v1/login', { signal })),
  )
  const rejected = logins.map((login) => login.status === 'fulfilled' && login.value.rejection !== undefined)
  return teams.map((access, at) => ({ ...access, isRejected: rejected[at] === true }))
}

const KEY_CHARS_MIN = 32

/** White space and the encoding do not count, so that an editor or a secret store cannot change the key. @throws UsageError */
const readLoginsKey = (path: string): string => {
  const advice = `its file must have at least ${KEY_CHARS_MIN} random characters, as \`openssl rand -base64 32\` prints them`
  let secret: string
  try {
    secret = readTextFile(path).replace(/\s/g, '')
  } catch (error) {
    // The path may be the key itself, which must not be printed.
    const cause = existsSync(path)
      ? messageOf(error)
      : '--logins-key takes the path of a file, and there is no such file'
    throw new UsageError(`cannot read the key of the logins: ${cause}; ${advice}`)
  }
  if (secret.length < KEY_CHARS_MIN) throw new UsageError(`the key of the logins in ${path} is too short; ${advice}`)
  return secret
}

export const startFleet = async (init: FleetInit): Promise<RunningWatcher> => {
  const { key, sources, developer, onEvent, onCount } = init
  checkPlaces(init)
  const secret = init.loginsKey === undefined ? undefined : readLoginsKey(init.loginsKey)
  const { name, release } =
    init.name === undefined
      ? await holdName({
          keyPath: key.path,
          host: init.engine?.name ?? hostname(),
          engine: init.engine?.id,
          sources: sources.map((source) => source.name),
          warn: (detail) => onEvent({ kind: 'problem', detail }),
        })
      : { name: init.name, release: async () => undefined }
  const loginFiles = new LoginFiles(loginFolderOf(key.path, name), secret)
  // A watcher that ran without them would ask everybody to connect again, and so replace the files.
  if (loginFiles.needsOtherKey()) {
    await release()
    const problem =
      secret === undefined ? 'are encrypted' : `are encrypted with another key than that in ${init.loginsKey}`
    throw new UsageError(
      `the logins in ${loginFiles.folder} ${problem}; nothing was changed. Pass the file of their key with --logins-key. If it is lost, delete that folder, and everybody connects again.`,
    )
  }
  const watcher = new Watcher({
    ...init,
    teams: await checkedTeams(init),
    identity: { seed: key.seed, name, developer },
    loginFiles,
    secretPaths: { "the watcher's key": key.path, 'the key of the saved logins': init.loginsKey, ...init.secretPaths },
    onCount: (source, count) => onCount?.(name, source, count),
  })
  const ended = watcher.ended.finally(release)
  const stop = async (): Promise<void> => {
    await Promise.allSettled([watcher.stop(), ended])
  }
  return { name, ended, stop }
}
