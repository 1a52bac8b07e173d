/** Options with which `rollcall run` watches many services. The code behind them is loaded on demand. */
import { foldHandle } from '@rollcall/protocol'
import { collect } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'

export interface FleetOptions {
  readonly file?: string
  readonly start?: boolean
  readonly docker?: boolean
  /** A namespace, or true for all. */
  readonly kubernetes?: string | true
  readonly watcher?: string
  /** By team, the compose projects and namespaces. */
  readonly team?: Readonly<Record<string, readonly string[]>>
  readonly callableIn?: readonly string[]
  readonly loginsIn?: readonly string[]
  readonly loginsKey?: string
}

export const withFleetOptions = (command: Command): Command =>
  command
    .option('--file <file>', 'check and register all services of this YAML file, and follow its changes')
    .option('--start', 'with --file: run the commands of its services, which are MCP servers over stdio')
    .option('--docker', 'check and register all containers with rollcall labels at $DOCKER_HOST or the current context')
    .option(
      '--kubernetes [namespace]',
      'check and register all Services with rollcall annotations (default: of all namespaces)',
    )
    .option(
      '--watcher <name>',
      'name of the watcher of --file, --docker and --kubernetes (default: its first host name)',
    )
    .option(
      '--team <team=places>',
      'compose projects or namespaces whose labels may register services of this team; comma-separated, or * for all; repeatable',
      places,
    )
    .option(
      '--callable-in <places>',
      'compose projects or namespaces whose labels may make a service callable; comma-separated, or * for all; repeatable',
      collect,
    )
    .option(
      '--logins-in <places>',
      "compose projects or namespaces whose labels may ask for people's logins and keys; comma-separated, or * for all; repeatable",
      collect,
    )
    .option('--logins-key <file>', 'encrypt the saved logins and keys of people with the random key in this file')

const places = (text: string, before: NonNullable<FleetOptions['team']> = {}): NonNullable<FleetOptions['team']> => {
  const [name = '', list = '', ...rest] = text.split('=')
  const [team, named] = [foldHandle(name), list.split(',').flatMap((place) => place.trim() || [])]
  if (team === '' || named.length === 0 || rest.length > 0)
    throw new InvalidArgumentError('Expected TEAM=PROJECT or TEAM=NAMESPACE, such as payments=shop,billing.')
  return { ...before, [team]: [...((Object.hasOwn(before, team) && before[team]) || []), ...named] }
}

export const isFleet = ({
  file,
  docker,
  kubernetes,
  watcher,
  team,
  callableIn,
  loginsIn,
  loginsKey,
  start,
}: FleetOptions): boolean =>
  (file ?? docker ?? kubernetes ?? watcher ?? team ?? callableIn ?? loginsIn ?? loginsKey ?? start) !== undefined
