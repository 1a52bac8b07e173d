/** Locates the admin token file of a node from the options or the node configuration. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Connection,
  type DataOptions,
  DEFAULT_REGISTRY,
  dataFolder,
  hasGivenToken,
  namesKey,
  nodeConfig,
  withDataOptions,
} from '@rollcall/connection'
import { originsOfNode } from '@rollcall/identity/node'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { type Command, Option } from 'commander'

export interface TokenFileOptions extends DataOptions {
  readonly file?: string
  readonly cluster?: true
}

/** @param help what each option means for this command. */
export const withTokenFileOptions = (
  command: Command,
  help: { readonly cluster: string; readonly file: string },
): Command =>
  withDataOptions(
    command.addOption(new Option('--cluster', help.cluster).conflicts('file')).option('--file <file>', help.file),
  )

/** @throws UsageError if the configuration is invalid or the node has no data directory yet. */
export const tokenFile = async (terminal: Terminal, options: TokenFileOptions): Promise<string> => {
  if (options.file !== undefined && options.file !== '') return terminal.path(options.file, '--file')
  const { adminTokenFile } = await import('@rollcall/node/admin-tokens')
  const config = await nodeConfig(terminal, options)
  const { node, security } = config
  if (security.adminTokenFile === '' && !existsSync(node.dataDir))
    throw new UsageError(`no node has its data in ${node.dataDir}: pass --data DIR, --config FILE or --file FILE.`)
  return adminTokenFile(config)
}

/**
 * Returns the token file of the node on this machine, if there is one. Any folder is not enough: it may be one whose cluster key
 * is in the safe. @throws UsageError if the configuration is invalid.
 */
export const ownTokenFile = async (terminal: Terminal, options: DataOptions): Promise<string | undefined> => {
  const { adminTokenFile } = await import('@rollcall/node/admin-tokens')
  const { MEMBERSHIP_FILE } = await import('@rollcall/data/files')
  const config = await nodeConfig(terminal, options)
  const file = adminTokenFile(config)
  const hasNode = config.security.adminTokenFile !== '' || existsSync(join(config.node.dataDir, MEMBERSHIP_FILE))
  return hasNode || existsSync(file) ? file : undefined
}

/**
 * Returns the connection to the node that runs in the data directory, unless the user has chosen a registry. `token mint --data DIR`
 * thus works at any port. A user's token goes there only if the user has named that directory.
 */
export const atOwnNode = async (connection: Connection, options: TokenFileOptions): Promise<Connection> => {
  if (options.file !== undefined || connection.registries.source !== 'default') return connection
  if (hasGivenToken(connection) && !namesKey(connection, options)) return connection
  const urls = originsOfNode(await dataFolder(connection.surroundings, options))
  return urls.length === 0 || urls.includes(DEFAULT_REGISTRY) ? connection : connection.at(urls)
}
