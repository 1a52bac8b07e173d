import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { RollcallError } from '@rollcall/client'
import {
  adminToken,
  type Connection,
  clusterKey,
  type DataOptions,
  type Invocation,
  type Machine,
  readMachines,
  shortPath,
  tokensIn,
  withDataOptions,
  withKeyOrToken,
} from '@rollcall/connection'
import { tokenTextOf, writeSecretFile } from '@rollcall/identity/node'
import type { ClusterKey, ControlJson, Review } from '@rollcall/node'
import { parseTeamToken } from '@rollcall/protocol'
import { collect, type Terminal, UsageError, words } from '@rollcall/terminal'
import type { Command } from 'commander'
import { type ChangePage, readChanges, warnOfUnanswered } from '../logs/changes.ts'
import { withOwnKey } from '../tokens/cluster-tokens.ts'
import { readControl } from './read-control.ts'
import { instanceLines, itemLines, ownTokenLines, timeOf } from './review-lines.ts'

interface Options extends DataOptions {
  readonly out?: string
  readonly without?: readonly string[]
  readonly keep?: readonly string[]
  readonly stolen?: true
  readonly teamTokens?: string
  readonly all?: true
}

/** The node reads its whole audit log. */
const TIMEOUT_MS = 300_000
const RECENT_DAYS = 7

/** `rollcall cluster rekey`: shows what a new cluster key keeps, and writes that key and its handover. It changes no node. */
export const clusterRekey = (command: Command): ((invocation: Invocation, options: Options) => Promise<undefined>) => {
  withDataOptions(command.description('replace the cluster key; needs the old key, or else the token of an admin'))
    .option(
      '--out <dir>',
      'write the new key and the handover file there; in the folder of `cluster init`, update that (default: only show the review)',
    )
    .option(
      '--without <id>',
      'leave out this node, token, team, ban, policy or rule of the review; repeatable',
      collect,
    )
    .option(
      '--keep <id>',
      'keep this admin token, a node that is no longer listed, or with --stolen a child; repeatable',
      collect,
    )
    .option(
      '--stolen',
      'make nodes discard all that the review has not seen, also restrictions, and keep only the children in --keep',
    )
    .option('--team-tokens <file>', 'if the old key is lost: whole tokens of the teams, which contain their keys')
    .option('--all', 'show every line of the review')
  return async ({ terminal, connection }, options) => {
    print(terminal, await rekeyCluster(terminal, connection, options), options.all === true)
  }
}

interface Rekeyed extends Pick<Read, 'control' | 'recent'> {
  readonly review: Review
  /** Teams whose keys the new cluster key lacks. */
  readonly missing: readonly string[]
  /** Undefined if nothing was written. */
  readonly files: Partial<Paths> | undefined
  /** What the operator must do next. */
  readonly steps: readonly string[]
}

/** Reviews the cluster, and writes the new key if `options.out` names a folder. */
const rekeyCluster = async (terminal: Terminal, connection: Connection, options: Options): Promise<Rekeyed> => {
  const node = await import('@rollcall/node')
  const teamTokens = readTeamTokens(terminal, options.teamTokens)
  const { control, recent, oldKey } = await terminal.progress('reviewing', readCluster(connection, options))
  const choices = { without: (options.without ?? []).flatMap(words), keep: (options.keep ?? []).flatMap(words) }
  const review = node.reviewOf(control, { ...choices, isStolen: options.stolen === true }, Date.now())
  requireSound(review)
  const { seeds, missing } = node.findTeamSeeds(review, (team) => [
    ...(oldKey ? [oldKey.teamSeed(team)] : []),
    ...teamTokens,
  ])
  const folder = options.out === undefined ? undefined : terminal.path(options.out, '--out')
  const isOfMachines = folder !== undefined && readMachines(folder) !== undefined
  const paths =
    folder === undefined
      ? undefined
      : { key: join(folder, node.CLUSTER_KEY_FILE), handover: join(folder, node.HANDOVER_FILE) }
  let steps: readonly string[] = ['Nothing was written. Repeat the command with --out DIR to create the new key.']
  if (isOfMachines && oldKey === undefined && options.teamTokens === undefined && missing.length > 0)
    throw new UsageError(
      `the new key would lack the keys of ${missing.join(', ')}; put the cluster key back at ${paths?.key}. If it is lost, pass a file with a whole token of each team as --team-tokens.`,
    )
  if (folder !== undefined && paths !== undefined) {
    const made = node.makeHandover(review, { teamSeeds: seeds, carriesOver: !options.stolen, nowMs: Date.now() })
    if (isOfMachines) steps = await updateMachines(terminal, connection, folder, made.key, { review, options })
    else {
      await writeFiles(folder, paths, made)
      terminal.changed(`saved a new key and its handover in ${folder}`)
      steps = stepsFor(paths, options)
    }
  }
  const files = paths && (isOfMachines ? { key: paths.key } : paths)
  return { control, recent, review, missing, files, steps }
}

const print = (
  terminal: Terminal,
  { control, recent, review, missing, files, steps }: Rekeyed,
  showsAll: boolean,
): void => {
  terminal.result({
    json: {
      items: review.items.map(({ kind, id, text, arrivedAtMs, isKept }) => ({
        kind,
        id,
        text,
        arrived_at: timeOf(arrivedAtMs),
        kept: isKept,
      })),
      own_tokens: control.nodes.map(({ name, own_tokens: tokens }) => ({
        node: name,
        tokens: tokens?.map(({ createdAt, ...rest }) => ({ ...rest, created_at: createdAt })) ?? null,
      })),
      instances: recent.changes,
      teams_without_key: missing,
      doubts: control.doubts,
      files,
    },
    quiet: Object.values(files ?? {}),
    human: [
      ...itemLines(review.items, showsAll),
      ...ownTokenLines(control.nodes),
      ...instanceLines(recent, RECENT_DAYS, showsAll),
      ...adviceOn(review),
      '',
      ...steps,
    ],
  })
  for (const doubt of control.doubts)
    terminal.warn(`the cluster is not in order, so the review may lack something: ${doubt}`)
  warnOfUnanswered(terminal, recent.unanswered)
  if (missing.length > 0)
    terminal.warn(
      `the key of ${missing.join(', ')} is unknown, so new tokens of those teams could not create services; pass a file with a whole token of each as --team-tokens`,
    )
}

interface Read {
  readonly control: ControlJson
  readonly recent: ChangePage
  readonly oldKey?: ClusterKey
}

const readCluster = (connection: Connection, options: Options): Promise<Read> => {
  const read = async (token?: string): Promise<Read> => {
    const control = await readControl(
      connection.clientOf(connection.registries.urls, undefined, { timeoutMs: TIMEOUT_MS, token }),
    )
    const query = { since_seconds: String(RECENT_DAYS * 86_400), limit: '1000' }
    const page = await readChanges(connection, query, token).catch((error: unknown): ChangePage => {
      if (!(error instanceof RollcallError)) throw error
      connection.surroundings.warn(`cannot list the recent instances: ${error.message}`)
      return { changes: [], has_more: true, unanswered: [], gaps: [] }
    })
    return { control, recent: { ...page, changes: page.changes.filter(({ action }) => action === 'register') } }
  }
  return withKeyOrToken(connection, options, {
    withKey: async () => ({ ...(await withOwnKey(read())), oldKey: await clusterKey(connection, options) }),
    withToken: async () => read(await adminToken(connection, 'The review')),
  })
}

/** Returns the private keys in the tokens. */
const readTeamTokens = (terminal: Terminal, file: string | undefined): readonly Uint8Array[] => {
  if (file === undefined) return []
  let text: string
  try {
    text = tokenTextOf(terminal.path(file, '--team-tokens'))
  } catch (error) {
    throw new UsageError(`cannot read --team-tokens: ${error instanceof Error ? error.message : error}`)
  }
  return tokensIn(text, `token in ${file}`).flatMap((token) => {
    const parsed = parseTeamToken(token)
    return parsed.ok && parsed.value !== undefined ? [parsed.value.seed] : []
  })
}

/** A mistyped id would keep what the operator wants gone. */
const requireSound = ({ unmatched, kept }: Review): void => {
  if (unmatched.length > 0)
    throw new UsageError(
      `the review has no ${unmatched.join(', ')}; run the command with --all and without that id to see all ids.`,
    )
  if (kept.nodes.length === 0) throw new UsageError('the new key would keep no node.')
}

const adviceOn = ({ items, kept, held }: Review): readonly string[] => [
  'Whoever had the old key may have copied every token that they created, and those that are kept go on working.',
  'Leave a line out with --without ID, or give a token a successor after the last restart with `rollcall token replace ID`.',
  ...(items.some(
    ({ kind, id, isKept }) => kind === 'token' && !isKept && held.decisions.tokens.get(id)?.scopes.includes('admin'),
  )
    ? ['Admin tokens are left out, unless you pass --keep ID.']
    : []),
  ...(items.some(({ id, isKept }) => !isKept && held.decisions.tokens.get(id)?.child !== undefined)
    ? ['A child is left out with its parent. With --stolen, it stays only if you pass --keep ID.']
    : []),
  ...(held.decisions.policies.current.length > 0 && !kept.decisions.some(({ policy }) => policy !== undefined)
    ? ['NO POLICY IS KEPT. Each node will follow its own settings until you apply one.']
    : []),
]

interface Paths {
  readonly key: string
  readonly handover: string
}

const untilRestarts = (isStolen: boolean | undefined): string =>
  isStolen
    ? 'Nodes will discard all that is done from now until their restart, also revocations, bans and disables. So restart them all at once.'
    : 'From now until the last restart, do not create or replace tokens, or allow or approve anything: the nodes would drop that.'

/** The folder's invitations are of the old key, so the run of `cluster init` that follows gives each machine a new one. */
const updateMachines = async (
  terminal: Terminal,
  connection: Connection,
  folder: string,
  key: string,
  { review, options }: { readonly review: Review; readonly options: Options },
): Promise<readonly string[]> => {
  const [{ replaceKey, wayBack }, { writeFolder }, { folderViews }] = await Promise.all([
    import('../machines/change-folder.ts'),
    import('../machines/write-folder.ts'),
    import('../machines/next-steps.ts'),
  ])
  const path = await replaceKey(folder, key, review.clusterKey)
  terminal.changed(`replaced ${path}`)
  terminal.ifUnfinished(`Run \`rollcall cluster init ${folder}\` to write the rest.`)
  const written = await writeFolder(terminal, folder, {})
  const { human } = folderViews(connection, folder, written)
  return [
    `Replaced ${path} and the admin's token. Keep a copy of the new key. No node has changed yet.`,
    untilRestarts(options.stolen),
    ...human,
    ...stepsForOthers(folder, written.machines, review),
    wayBack(folder),
  ]
}

/** The loop over the machines does not reach a node that `cluster invite` has admitted, such as an edge node. */
const stepsForOthers = (folder: string, machines: readonly Machine[], { items }: Review): readonly string[] => {
  const others = items.filter(
    ({ kind, id, isKept }) => kind === 'node' && isKept && !machines.some(({ nodeId }) => nodeId === id),
  )
  const [first] = machines
  if (others.length === 0 || first === undefined) return []
  return [
    `These nodes have no folder here. After the loop and before the wait, copy ${shortPath(join(folder, first.name, 'config/handover'))} into the data directory of each, and restart it:`,
    ...others.map(({ id, text }) => `  ${id}  ${text}`),
  ]
}

const stepsFor = ({ key, handover }: Paths, { stolen }: Options): readonly string[] => [
  `Wrote ${key} and ${handover}. No node has changed yet. Use the files of this one run for all nodes.`,
  untilRestarts(stolen),
  '1. Keep a copy of the new key. It also holds the keys of the teams and this review, so it is the only file to back up.',
  '2. At each node, copy the file handover into the data directory, and restart the node without waiting for /ready. Leave the file there.',
  '3. Wherever the old cluster.key is, replace it with the new one, or delete it.',
  '4. `rollcall status` at a restarted node names those that still wait. The old key works there until most nodes have the new one.',
]

/** A key that is there may already be in use, and a key without its handover is of no use. */
const writeFiles = async (
  folder: string,
  paths: Paths,
  made: { readonly key: string; readonly handover: Uint8Array },
): Promise<void> => {
  const failed = (error: Error): never => {
    throw new UsageError(`cannot write to ${folder}: ${error.message}`)
  }
  await mkdir(folder, { recursive: true, mode: 0o700 }).catch(failed)
  const exists = (path: string): UsageError =>
    new UsageError(`${path} exists, and may be in use. Pass an empty folder as --out.`)
  if (!(await writeSecretFile(paths.key, made.key).catch(failed))) throw exists(paths.key)
  try {
    if (!(await writeSecretFile(paths.handover, made.handover).catch(failed))) throw exists(paths.handover)
  } catch (error) {
    await rm(paths.key)
    throw error
  }
}
