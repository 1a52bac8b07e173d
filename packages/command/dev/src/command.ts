import type { Invocation } from '@rollcall/connection'
import { collect, UsageError } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'
import { DEFAULT_DATA } from './files.ts'
import type { ClusterOptions } from './options.ts'

const NODES_MAX = 20
const AGENTS_MAX = 100
const PORT_MAX = 65_535

const integer =
  (min: number, max: number) =>
  (text: string): number => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`)
  }

/** `rollcall dev`: runs a cluster on this machine until it is stopped. `npm run cluster` starts it in a checkout. */
export const dev = (command: Command) => {
  command
    .description('run a cluster on this machine until stopped, with a demo shop or your own MCP servers')
    .option(
      '--import <file>',
      'register the servers of this file instead of the demo, and follow its changes; same formats as `rollcall import`; repeatable',
      collect,
    )
    .option(
      '--start',
      'with --import: run its local MCP servers, make all tools callable, and print the entries for the editor',
    )
    .option('--nodes <n>', 'number of nodes', integer(1, NODES_MAX), 3)
    .option(
      '--agents <n>',
      'register agent-1 to agent-N, without tools, instead of the shop on the ports from 7001',
      integer(0, AGENTS_MAX),
    )
    .option(
      '--instances <n>',
      'number of instances of demo/checkout, on the ports from 7201 (default: 3, or 0 without agents)',
      integer(0, AGENTS_MAX),
    )
    .option('--data <dir>', 'directory for stores, keys and logs', DEFAULT_DATA)
    .option('--fresh', 'start with empty stores')
    .option('--http-port <port>', 'HTTP port of the first node; the others follow', integer(1, PORT_MAX), 8081)
    .option('--mesh-port <port>', 'mesh port of the first node; the others follow', integer(1, PORT_MAX), 9001)
    .option(
      '--fast',
      'heartbeats every second, failed after 10 s of silence; too fast for the SDKs of Zynd, an agent platform',
    )
    .option('--no-open', 'do not open the dashboard in a browser')
  return async (
    { terminal }: Invocation,
    given: Omit<ClusterOptions, 'agents' | 'hasShop' | 'instances'> & Partial<ClusterOptions>,
  ): Promise<number> => {
    const hasShop = given.agents === undefined && given.import === undefined
    const agents = given.agents ?? (hasShop ? 3 : 0)
    const options = { instances: agents === 0 ? 0 : 3, ...given, agents, hasShop }
    checkOptions(options)
    if (given.start && given.import === undefined) throw new UsageError('--start needs --import.')
    const ports = Array.from({ length: options.nodes }, (_, at) => options.httpPort + at)
    const data = terminal.path(options.data, '--data')
    const followed =
      given.import &&
      new (await import('./followed-import.ts')).FollowedImport(terminal, {
        files: given.import,
        start: given.start === true,
        ports,
        dataDir: data,
        isFresh: given.fresh === true,
      })
    await followed?.open()
    // Imported on demand: other commands start faster without the mesh.
    const { Cluster } = await import('./cluster.ts')
    return new Cluster({ ...options, followed, data }).run()
  }
}

const checkOptions = ({ nodes, data, httpPort, meshPort }: ClusterOptions): void => {
  if (data === '') throw new UsageError('invalid --data: expected a directory.')
  const firstMax = PORT_MAX - nodes + 1
  for (const [flag, port] of Object.entries({ '--http-port': httpPort, '--mesh-port': meshPort })) {
    if (port > firstMax)
      throw new UsageError(`invalid ${flag} ${port}: expected at most ${firstMax} for ${nodes} nodes.`)
  }
  if (Math.abs(httpPort - meshPort) < nodes)
    throw new UsageError(`--http-port ${httpPort} and --mesh-port ${meshPort} overlap: each needs ${nodes} ports.`)
}
