/** Options with which `rollcall run` watches many services. The code behind them is loaded on demand. */
import type { Command } from 'commander'

export interface FleetOptions {
  readonly file?: string
  readonly docker?: boolean
  readonly watcher?: string
}

export const withFleetOptions = (command: Command): Command =>
  command
    .option('--file <file>', 'check and list all services of this YAML file, and follow its changes')
    .option('--docker', 'check and list all containers with rollcall labels at $DOCKER_HOST or the local engine')
    .option('--watcher <name>', 'name of the watcher of --file and --docker (default: its first host name)')

export const isFleet = ({ file, docker, watcher }: FleetOptions): boolean => (file ?? docker ?? watcher) !== undefined
