/** Locates the admin token file of a node from the options or the node configuration. */
import { existsSync } from 'node:fs'
import { type Command, Option } from 'commander'
import { type DataOptions, nodeConfig, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

export interface TokenFileOptions extends DataOptions {
  readonly file?: string
  readonly cluster?: true
}

export const withTokenFileOptions = (command: Command): Command =>
  withDataOptions(
    command
      .addOption(
        new Option(
          '--cluster',
          'tokens of all nodes instead of one; creating one needs the cluster key or a parent',
        ).conflicts('file'),
      )
      .option('--file <file>', 'admin token file (default: that of the node)'),
  )

/** @throws UsageError if the configuration is invalid or the node has no data directory yet. */
export const tokenFile = async (context: Context, options: TokenFileOptions): Promise<string> => {
  if (options.file !== undefined && options.file !== '') return context.path(options.file, '--file')
  const { adminTokenFile } = await import('@rollcall/node/admin-tokens')
  const config = await nodeConfig(context, options)
  const { node, security } = config
  if (security.adminTokenFile === '' && !existsSync(node.dataDir))
    throw new UsageError(`no node has its data in ${node.dataDir}: pass --data DIR, --config FILE or --file FILE.`)
  return adminTokenFile(config)
}
