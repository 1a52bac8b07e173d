/** Shared by the commands that sign with the cluster key. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import type { ClusterKey, Config, ListedInvitation } from '@rollcall/node'
import { isLoopback } from '@rollcall/protocol'
import { CommandError, EXIT, UsageError } from '@rollcall/terminal'
import type { Connection } from '../connection.ts'
import { type DataOptions, nodeConfig } from '../nodes/data-folder.ts'
import { hasGivenToken } from './admin-token.ts'

/** @throws UsageError if the configuration is invalid or the cluster key is missing. */
export const withClusterKey = <T>(
  connection: Connection,
  options: DataOptions,
  use: (config: Config, node: typeof import('@rollcall/node')) => Promise<T>,
): Promise<T> => withKeyConfig(connection, options, async (config) => use(config, await import('@rollcall/node')))

const withKeyConfig = async <T>(
  connection: Connection,
  options: DataOptions,
  use: (config: Config, node: typeof import('@rollcall/node/cluster-key')) => Promise<T>,
): Promise<T> => {
  const node = await import('@rollcall/node/cluster-key')
  const saved = namesKey(connection, options) ? undefined : connection.savedCluster?.folder
  const config = await nodeConfig(connection.surroundings, saved === undefined ? options : { ...options, data: saved })
  try {
    return await use(config, node)
  } catch (error) {
    if (!(error instanceof node.ClusterKeyError)) throw error
    const { path } = node.clusterKeyFile(config)
    throw new UsageError(
      saved && !existsSync(path) ? `this needs the cluster key; put it back at ${path}.` : error.message,
    )
  }
}

const NAMING_VARIABLES = ['ROLLCALL_NODE_DATA_DIR', 'ROLLCALL_CONFIG', 'ROLLCALL_MESH_CLUSTER_KEY_FILE']

/** Returns true if the user has said where the key is. Otherwise it is in the folder of the context, or in `./data`. */
export const namesKey = ({ surroundings: { environment } }: Connection, { data, config, set }: DataOptions): boolean =>
  (data ?? config ?? set) !== undefined || NAMING_VARIABLES.some((name) => environment[name])

/** Returns the folder of the key, which may be in the safe, with the invitations that are listed there. */
export const invitationsOfKey = (
  connection: Connection,
  options: DataOptions,
): Promise<{ readonly folder: string; readonly listed: readonly ListedInvitation[] }> =>
  withKeyConfig(connection, options, async (config, { clusterKeyFile, listedInvitations }) => {
    const folder = dirname(clusterKeyFile(config).path)
    return { folder, listed: listedInvitations(folder) }
  })

/** One command can sign hundreds of decisions. */
const keys = new WeakMap<Connection, Map<string, Promise<ClusterKey>>>()

/** Reads the cluster key. All later requests of the command prove it, and need no token. @throws UsageError */
export const clusterKey = async (connection: Connection, options: DataOptions): Promise<ClusterKey> => {
  const key = await keys
    .getOrInsert(connection, new Map())
    .getOrInsertComputed(JSON.stringify([options.data, options.config, options.set]), () =>
      withKeyConfig(connection, options, (config, node) => node.requireClusterKey(config)),
    )
  connection.prove(key)
  return key
}

/** Like `clusterKey`, but returns false if the key is missing, or cannot be used. */
export const hasClusterKey = async (connection: Connection, options: DataOptions): Promise<boolean> => {
  try {
    await clusterKey(connection, options)
    return true
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}

/**
 * For reads that a token allows too. Unless the options name the key, it is optional, and used only at this machine: the
 * registry of someone else could repeat the request here.
 */
export const clusterKeyIfAny = async (connection: Connection, options: DataOptions): Promise<void> => {
  const isNamed = (options.data ?? options.config) !== undefined
  if (!isNamed && (!isAtThisMachine(connection) || connection.token !== undefined)) return
  const key = await clusterKey(connection, options).catch((error: unknown) => {
    if (isNamed || !(error instanceof UsageError)) throw error
  })
  if (key !== undefined && !isNamed && connection.login !== undefined)
    connection.surroundings.note('using the cluster key on this machine, so this can show more than your login allows')
}

interface Ways<T> {
  withKey(): Promise<T>
  withToken(): Promise<T>
  /** True if `withToken` has a token that is not the user's own. */
  readonly bringsToken?: boolean
}

/**
 * Does something with the cluster key if the options name it or this machine has it, and otherwise with a token. A key that the
 * options do not name may be that of another cluster, such as one for trying things out. @throws UsageError if there is neither.
 */
export const withKeyOrToken = async <T>(connection: Connection, options: DataOptions, ways: Ways<T>): Promise<T> => {
  const mayUseToken = (): boolean =>
    (options.data ?? options.config) === undefined && (ways.bringsToken === true || hasGivenToken(connection))
  const [key] = await Promise.allSettled([clusterKey(connection, options)])
  if (key.status === 'fulfilled')
    return ways
      .withKey()
      .catch((error: unknown) =>
        error instanceof ForeignKeyError && mayUseToken() ? ways.withToken() : Promise.reject(error),
      )
  if (!(key.reason instanceof UsageError)) throw key.reason
  if (mayUseToken()) return ways.withToken()
  throw new UsageError(
    `${key.reason.message} To do without the key, pass neither option, and use the token or login of an admin.`,
  )
}

export class ForeignKeyError extends CommandError {
  constructor(code: string) {
    const message =
      'the cluster key on this machine belongs to another cluster, was replaced, or is new and the node has not had its handover. Pass --data DIR, the folder with the cluster.key of this one'
    super({ code, exit: EXIT.rejected, message })
  }
}

export const isAtThisMachine = (connection: Connection): boolean =>
  connection.registries.urls.every((url) => isLoopback(new URL(url).hostname.replace(/^\[|\]$/g, '')))
