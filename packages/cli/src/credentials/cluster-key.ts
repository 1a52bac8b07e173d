/** Shared by the commands that sign with the cluster key. */
import type { Config } from '@rollcall/node'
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
