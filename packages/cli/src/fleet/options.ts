/** Options with which `rollcall run` watches many services. The code behind them is loaded on demand. */
import type { Command } from 'commander'

export interface FleetOptions {
  readonly file?: string
  readonly docker?: boolean
  /** A namespace, or true for all. */
  readonly kubernetes?: string | true
  readonly watcher?: string
}

export const withFleetOptions = (command: Command): Command =>
  command
    .option('--file <file>', 'check and list all services of this YAML file, and follow its changes')
    .option('--docker', 'check and list all containers with rollcall labels at $DOCKER_HOST or the current context')
    .option(
      '--kubernetes [namespace]',
      'check and list all Services with rollcall annotations (default: of all namespaces)',
    )
    .option(
      '--watcher <name>',
      'name of the watcher of --file, --docker and --kubernetes (default: its first host name)',
    )

export const isFleet = ({ file, docker, kubernetes, watcher }: FleetOptions): boolean =>
  (file ?? docker ?? kubernetes ?? watcher) !== undefined
