/** Configuration and data directory of a node on this machine. */

import { parseEnv } from 'node:util'
import { decodeText, encodingError, readInputFile } from '@rollcall/identity/node'
import type { Config, NodeOptions } from '@rollcall/node'
import { collect, type Environment, type Surroundings, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'

export type DataOptions = Pick<NodeOptions, 'config' | 'data' | 'set'>

/** Settings of the service in `deploy/systemd`. */
const SERVICE_FILE = '/etc/rollcall/node.env'

export const withDataOptions = (command: Command): Command =>
  command
    .option('--data <dir>', 'data directory of the node (default: that of the systemd service, or ./data)')
    .option('--config <file>', 'node configuration file (TOML)')
    .option('--set <section.key=value>', 'override a setting; repeatable', collect)

/** Loads the configuration of the node that the options name. @throws UsageError if it is invalid. */
export const nodeConfig = async (terminal: Surroundings, options: DataOptions): Promise<Config> => {
  const { loadConfig } = await import('@rollcall/node/config')
  // `cluster invite` has an option `--address` of its own.
  const { address: _, ...ofNode }: NodeOptions = options
  const loaded = loadConfig(ofNode, await nodeEnvironment(options, terminal.environment))
  if (!loaded.ok) throw new UsageError(loaded.problems.join(' '))
  for (const warning of loaded.warnings) terminal.warn(warning)
  return loaded.config
}

/** @throws UsageError if the configuration is invalid. */
export const dataFolder = async (terminal: Surroundings, options: DataOptions): Promise<string> =>
  (await nodeConfig(terminal, options)).node.dataDir

/** Returns the data directory of the node that the environment or the service names. Only a settings file takes time to read. */
export const namedDataFolder = async (environment: Environment): Promise<string | undefined> => {
  const named = await nodeEnvironment({}, environment)
  if (!named.ROLLCALL_CONFIG && !named.ROLLCALL_NODE_DATA_DIR) return undefined
  const loaded = (await import('@rollcall/node/config')).loadConfig({}, named)
  return loaded.ok ? loaded.config.node.dataDir : undefined
}

/** Adds the settings of the service if neither the options nor the environment name another node. */
export const nodeEnvironment = async (
  { data, config }: DataOptions,
  environment: Environment,
  file: string = SERVICE_FILE,
): Promise<Environment> => {
  const chosen = data ?? config ?? environment.ROLLCALL_NODE_DATA_DIR ?? environment.ROLLCALL_CONFIG
  if (chosen !== undefined) return environment
  try {
    const text = decodeText(readInputFile(file), { fatal: false })
    if (text === undefined) throw encodingError(file)
    return { ...parseEnv(text), ...environment }
  } catch (error) {
    // Most machines have no service, and only its user may read the file.
    if (error instanceof Error && 'code' in error) return environment
    throw error
  }
}
