import type { Invocation } from '@rollcall/connection'
import type { NodeOptions } from '@rollcall/node'
import { collect, stopWithDev } from '@rollcall/terminal'
import type { Command } from 'commander'

/** Adds the configuration options of a node. `node start`, `node check` and `node config show` share them. */
export const withNodeOptions = (command: Command): Command =>
  command
    .option('--config <file>', 'node configuration file (TOML)')
    .option('--name <name>', 'name of the node')
    .option('--address <host>', 'name at which other machines reach this one; the node then listens on all interfaces')
    .option('--data <dir>', 'data directory of the node')
    .option('--http <host:port>', 'listen address of the HTTP API')
    .option('--mesh <multiaddr>', 'listen address for other nodes')
    .option('--join <multiaddr>', 'address of another node to connect to; repeatable', collect)
    .option('--set <section.key=value>', 'override a setting; repeatable', collect)

/** `rollcall node start`: runs a node until it is stopped. */
export const nodeStart = (command: Command) => {
  withNodeOptions(command.description('run a node until it is stopped'))
  return async (_: Invocation, options: NodeOptions): Promise<number> => {
    stopWithDev()
    // Imported on demand: other commands start faster without the mesh.
    const { runNode } = await import('@rollcall/node')
    return runNode(options)
  }
}
