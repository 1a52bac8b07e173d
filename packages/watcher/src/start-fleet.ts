/** Starts a watcher of many targets under a name that outlives the host name. */
import { hostname } from 'node:os'
import { RollcallClient } from '@rollcall/client'
import { FIELDS, type Signer } from '@rollcall/protocol'
import { loginFolderOf } from '@rollcall/serving'
import type { RunningWatcher } from './event.ts'
import { holdName } from './identity/saved-name.ts'
import { UsageError } from './input.ts'
import { checkPlaces, type TeamAccess } from './loop/teams.ts'
import { Watcher, type WatcherInit } from './loop/watcher.ts'

export interface FleetInit extends Omit<WatcherInit, 'identity' | 'onCount' | 'loginFolder'> {
  readonly key: { readonly path: string; readonly seed: Uint8Array }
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

export const startFleet = async (init: FleetInit): Promise<RunningWatcher> => {
  const { key, sources, developer, onEvent, onCount } = init
  checkPlaces(init)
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
  const watcher = new Watcher({
    ...init,
    teams: await checkedTeams(init),
    identity: { seed: key.seed, name, developer },
    loginFolder: loginFolderOf(key.path, name),
    onCount: (source, count) => onCount?.(name, source, count),
  })
  const ended = watcher.ended.finally(release)
  const stop = async (): Promise<void> => {
    await Promise.allSettled([watcher.stop(), ended])
  }
  return { name, ended, stop }
}
