import {
  type Connection,
  type DataOptions,
  type Invocation,
  MACHINES_FILE,
  MESH_PORT,
  namesKey,
  readMachines,
  withClusterKey,
  withDataOptions,
} from '@rollcall/connection'
import type { SetUpNode } from '@rollcall/node'
import { type HostPort, isLoopback, isUnspecified, parseHostPort } from '@rollcall/protocol'
import { collect, type Terminal, UsageError } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'

interface Options extends DataOptions {
  readonly node?: readonly HostPort[]
  readonly tls?: readonly string[]
  readonly ca?: string
  readonly image?: string
  readonly restore?: string
  readonly yes?: true
}

const HTTPS_PORT = 443

const parseMachine = (text: string, before: readonly HostPort[] = []): readonly HostPort[] => {
  const at = parseHostPort(
    text
      .trim()
      .toLowerCase()
      .replace(/^https:\/\/|\.?\/?$/g, ''),
    { defaultPort: HTTPS_PORT },
  )
  if (!at.ok) throw new InvalidArgumentError(`${at.message}.`)
  const { host, port } = at.value
  if (isUnspecified(host) || isLoopback(host))
    throw new InvalidArgumentError('Other machines cannot reach it. For a cluster on this machine, run `rollcall dev`.')
  if ([0, 80, MESH_PORT].includes(port))
    throw new InvalidArgumentError('Its port is for HTTPS, and cannot be 0, 80 or 9001.')
  return [...before, at.value]
}

const parseImage = (text: string): string => {
  if (/^[\w./:@-]*$/.test(text.trim())) return text.trim()
  throw new InvalidArgumentError('Expected a name such as registry.example.org/rollcall:0.6.0.')
}

/** `rollcall cluster init`: admits nodes before their start. It can be repeated while they run. */
export const clusterInit = (
  command: Command,
): ((invocation: Invocation, folders: readonly string[], options: Options) => Promise<undefined>) => {
  command
    .description(
      'write all that a cluster needs into a folder, with a Compose project for each machine; repeat it to add a machine or to upgrade',
    )
    .argument(
      '<dir...>',
      'folder of the cluster; or with --data, the data directory of each node to admit with that key',
    )
    .option(
      '--node <host[:port]>',
      'machine to add, by the name that clients and nodes reach; repeatable',
      parseMachine,
    )
    .option(
      '--tls <source>',
      "own, for a CA of the cluster (the default); acme, for Let's Encrypt; the URL of an ACME directory; or a PEM file with certificates or keys, repeatable",
      collect,
    )
    .option('--ca <file>', 'the CA of those files or that directory, if it is not a public one')
    .option(
      '--image <name>',
      "published image to run (default, or '': each machine builds one of this program)",
      parseImage,
    )
    .option(
      '--restore <file>',
      'after the loss of all nodes: make new ones, of which the first begins with this backup',
    )
  withDataOptions(command.option('--yes', 'with --restore: confirm that the machines in the folder are lost'))
  return async ({ terminal, connection }, folders, options) => {
    const [first = ''] = folders
    const folder = terminal.path(first, 'the folder')
    const { node, tls, ca, image, restore } = options
    if ((node ?? tls ?? ca ?? image ?? restore) === undefined && readMachines(folder) === undefined)
      return admitFolders(terminal, connection, folders, options)
    if (folders.length > 1 || (options.data ?? options.config ?? options.set) !== undefined)
      throw new UsageError(
        'the folder of a cluster has its own key, so name only that folder, and each machine with its own --node.',
      )
    const [{ writeFolder }, { folderViews }, { isFileOfTls }] = await Promise.all([
      import('./write-folder.ts'),
      import('./next-steps.ts'),
      import('./tls.ts'),
    ])
    const written = await writeFolder(terminal, folder, {
      named: node,
      yes: options.yes,
      image,
      tls: tls?.map((value) => (isFileOfTls(value) ? terminal.path(value, '--tls') : value)),
      ca: ca && terminal.path(ca, '--ca'),
      restore: restore && terminal.path(restore, '--restore'),
    })
    terminal.result(folderViews(connection, folder, written))
  }
}

/** What an init container does, so that its node runs without the cluster key. */
const admitFolders = async (
  terminal: Terminal,
  connection: Connection,
  folders: readonly string[],
  options: DataOptions,
): Promise<undefined> => {
  // A mistyped or moved folder of a cluster must not become a node.
  if (!namesKey(connection, options))
    throw new UsageError(
      `${folders[0]} has no ${MACHINES_FILE}. For a new cluster, name each machine with --node. To admit data directories, name the folder of the key with --data.`,
    )
  const dataDirs = folders.map((folder) => terminal.path(folder, 'data directory'))
  const warn = (text: string): void => terminal.warn(text)
  const log = { debug: () => undefined, info: (text: string) => terminal.note(text), warn, error: warn }
  const { key, keyFile, nodes } = await withClusterKey(connection, options, (config, { setUpNodes }) =>
    setUpNodes({ config, nowMs: Date.now(), log }, dataDirs),
  )
  if (key === 'created') terminal.changed(`created the key ${keyFile}`)
  for (const { dataDir, isAdmitted } of nodes) if (isAdmitted) terminal.changed(`admitted ${dataDir}`)
  terminal.result({
    json: {
      key,
      nodes: nodes.map((one) => ({
        data_dir: one.dataDir,
        node_id: one.nodeId,
        admitted: one.isAdmitted,
        got_handover: one.gotHandover,
      })),
    },
    quiet: nodes.map(({ nodeId }) => nodeId),
    human: [
      ...(key === 'created' ? [`created a new cluster with the key ${keyFile}; keep a copy`] : []),
      ...nodes.map(lineOf),
    ],
  })
  if (key === 'missing') terminal.note(`there is no cluster key at ${keyFile}, and these nodes need none`)
  if (key === 'retired')
    terminal.warn(`the cluster key in ${keyFile} was replaced; delete the file, or put the new key there`)
}

const lineOf = ({ dataDir, isAdmitted, gotHandover }: SetUpNode): string =>
  `${dataDir}: ${isAdmitted ? 'admitted' : 'a member already'}${gotHandover ? '; it has the handover for its next start' : ''}`
