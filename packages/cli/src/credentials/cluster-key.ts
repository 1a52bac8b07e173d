/** Shared by the commands that sign with the cluster key. */
import type { Config } from '@rollcall/node'
import { isLoopback, type Signer } from '@rollcall/protocol'
import { type DataOptions, nodeConfig } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

/** @throws UsageError if the configuration is invalid or the cluster key is missing. */
export const withClusterKey = async <T>(
  context: Context,
  options: DataOptions,
  use: (config: Config, node: typeof import('@rollcall/node')) => Promise<T>,
): Promise<T> => {
  const node = await import('@rollcall/node')
  const config = await nodeConfig(context, options)
  try {
    return await use(config, node)
  } catch (error) {
    throw error instanceof node.ClusterKeyError ? new UsageError(error.message) : error
  }
}

/** Reads the cluster key. All later requests of the command prove it, and need no token. @throws UsageError */
export const clusterKey = async (context: Context, options: DataOptions): Promise<Signer> => {
  const key = await withClusterKey(context, options, (config, node) => node.requireClusterKey(config))
  context.prove(key)
  return key
}

/**
 * For reads that a token allows too. Unless the options name the key, it is optional, and used only at this machine: the
 * registry of someone else could repeat the request here.
 */
export const clusterKeyIfAny = async (context: Context, options: DataOptions): Promise<void> => {
  const isNamed = (options.data ?? options.config) !== undefined
  if (!isNamed && (!isAtThisMachine(context) || context.token !== undefined)) return
  const key = await clusterKey(context, options).catch((error: unknown) => {
    if (isNamed || !(error instanceof UsageError)) throw error
  })
  if (key !== undefined && !isNamed && context.login !== undefined)
    context.note('using the cluster key on this machine, so this can show more than your login allows')
}

export const isAtThisMachine = (context: Context): boolean =>
  context.registries.urls.every((url) => isLoopback(new URL(url).hostname.replace(/^\[|\]$/g, '')))
