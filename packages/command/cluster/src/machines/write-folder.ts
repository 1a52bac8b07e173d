/**
 * Brings the folder of a cluster up to date: its key, its admin's token, the context, and one folder for each machine. Creating a cluster,
 * adding a machine, an upgrade, a new key and a restore are all one run of this.
 */

import { existsSync, readFileSync } from 'node:fs'
import { copyFile, mkdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import {
  ADMIN_TOKEN_FILE,
  CA_FILE,
  MACHINES_FILE,
  type Machine,
  type Machines,
  readMachines,
  saveMachines,
  urlOf,
} from '@rollcall/connection'
import { HANDOVER_FILE, KEY_FILE } from '@rollcall/data'
import { SEED_BYTES } from '@rollcall/data/files'
import { generateSeed, nativeSigner, readInputFile, writeSecretFile, writeUserFile } from '@rollcall/identity/node'
import {
  CLUSTER_KEY_FILE,
  type ClusterKey,
  ClusterKeyError,
  clusterKeyOf,
  type FoundHandover,
  handoverIn,
  listInvitation,
  readClusterKey,
  readHandover,
  readStoredMembership,
} from '@rollcall/node'
import { equalBytes, type HostPort, type NodeId, nodeIdOf, parseNodeId } from '@rollcall/protocol'
import { isAffirmed, shellQuote, type Terminal, UsageError } from '@rollcall/terminal'
import { withBackups } from '../backup/backup-failure.ts'
import { type Admitted, admit } from './admit.ts'
import { pemOfKey } from './certificates.ts'
import { type Image, ownImage, writeImage } from './image.ts'
import { fingerprintOfSettings } from './node-settings.ts'
import { contextNameFor, saveContext } from './own-context.ts'
import {
  BACKUP_FILE,
  caddyfile,
  GITIGNORE,
  machineCompose,
  NODE_TOML,
  POLICY_TOML,
  UPDATE_FILE,
  UPDATE_SCRIPT,
} from './templates.ts'
import { acmeOf, CA_KEY_FILE, planTls, type Tls } from './tls.ts'

export interface FolderChoices {
  readonly named?: readonly HostPort[] | undefined
  readonly image?: string | undefined
  readonly tls?: readonly string[] | undefined
  readonly ca?: string | undefined
  /** The path of a backup. */
  readonly restore?: string | undefined
  readonly yes?: true | undefined
}

export interface WrittenFolder extends Admitted {
  readonly context: string
  readonly isNew: boolean
  /** The machines that the folder had before this run. */
  readonly earlier: readonly Machine[]
  readonly tls: Tls
  readonly image: Image
  /** When the backup to restore was made. */
  readonly backupAt: string | undefined
}

const SETTINGS_FILE = 'node.toml'
const OWNER_ONLY = { recursive: true, mode: 0o700 }

/** @throws UsageError before it has changed anything. */
export const writeFolder = async (terminal: Terminal, path: string, choices: FolderChoices): Promise<WrittenFolder> => {
  try {
    return await write(terminal, resolve(path), choices)
  } catch (error) {
    throw error instanceof ClusterKeyError ? new UsageError(error.message) : error
  }
}

const write = async (terminal: Terminal, folder: string, choices: FolderChoices): Promise<WrittenFolder> => {
  const { named = [], restore } = choices
  const nowMs = Date.now()
  const keyPath = join(folder, CLUSTER_KEY_FILE)
  const before = readMachines(folder)
  const saved = await readClusterKey(keyPath)
  requireFitFolder(folder, { before, saved, restore })
  const settings = fingerprintOfSettings(join(folder, SETTINGS_FILE))
  const isNew = before === undefined && saved === undefined
  const seed = generateSeed()
  const key = isNew ? clusterKeyOf(seed) : saved
  const handover = (await handoverIn(key, keyPath)) ?? (await handoverBeside(key, folder))
  const keys = [key?.publicKey ?? [], handover?.handover.first.rekey.retiredKeys ?? []].flat()
  const backup = restore === undefined ? undefined : await readBackup(restore, keys, keyPath)
  const earlier = before?.machines ?? []
  if (restore !== undefined && before !== undefined) await requireLoss(terminal, earlier, choices)
  const admitted = admit({
    present: earlier,
    named,
    key,
    handover: handover?.handover,
    lost: backup?.nodes,
    keyPath,
    nowMs,
  })
  const { machines, invited, adminToken, seeds } = admitted
  const choice = { given: choices.tls ?? [], ca: choices.ca, before: before?.tls, isRestore: restore !== undefined }
  const tls = await planTls(folder, machines, choice, nowMs)
  const imageName = choices.image === undefined ? before?.image : choices.image || undefined
  const image =
    imageName === undefined ? await terminal.progress('packing the program', ownImage()) : { name: imageName }
  const name = contextNameFor(terminal, folder, machines)

  await mkdir(folder, OWNER_ONLY)
  // No machine gets anything before `saveMachines`, so a run that fails until then can be repeated.
  await writeSecretFile(join(folder, '.gitignore'), GITIGNORE)
  await writeSecretFile(join(folder, SETTINGS_FILE), NODE_TOML)
  if (isNew) await writeSecretFile(join(folder, 'policy.toml'), POLICY_TOML)
  if (tls.newCa) replace(join(folder, CA_KEY_FILE), pemOfKey(tls.newCa.key))
  if (tls.ca !== undefined) writeUserFile(join(folder, CA_FILE), tls.ca)
  // A later run cannot tell that any more.
  if (tls.isCaChanged && !isNew)
    terminal.changed(`added a CA to ${CA_FILE}, which people and watchers need before the machines`)
  if (adminToken !== undefined) replace(join(folder, ADMIN_TOKEN_FILE), `${adminToken}\n`)
  const [first] = machines
  if (restore !== undefined && first !== undefined) {
    await mkdir(join(folder, first.name), OWNER_ONLY)
    await copyFile(restore, join(folder, first.name, BACKUP_FILE))
  }
  // A later run could not make these keys again.
  for (const [machine, nodeSeed] of seeds) {
    await mkdir(join(folder, machine, 'config'), OWNER_ONLY)
    replace(join(folder, machine, 'config', KEY_FILE), nodeSeed)
  }
  for (const { nodeId, host } of invited)
    if (key !== undefined) await listInvitation(folder, { nodeId, clusterKey: key.publicKey, nowMs, note: host })
  const restores = restore === undefined ? before?.restores : first?.nodeId
  if (isNew) await writeSecretFile(keyPath, seed)
  try {
    saveMachines(folder, { image: imageName, tls: tls.tls, restores, machines })
  } catch (error) {
    if (isNew) await rm(keyPath)
    throw error
  }
  terminal.changed(`saved ${join(folder, MACHINES_FILE)}`)
  // Without the files in --tls, the machines that were not written would keep their earlier certificates.
  const again = [folder, ...(choices.tls ?? []).flatMap((value) => ['--tls', value])].map(shellQuote).join(' ')
  terminal.ifUnfinished(`Run \`rollcall cluster init ${again}\` to write the rest, before you copy anything.`)

  for (const gone of earlier.filter((one) => !machines.some(({ name }) => name === one.name)))
    await rm(join(folder, gone.name), { recursive: true, force: true })
  for (const machine of machines)
    await writeMachine(folder, machine, {
      image,
      tls,
      settings,
      handover: key && (handover?.bytes ?? null),
      restores: machine.nodeId === restores,
    })
  saveContext(terminal, name, { urls: machines.map(urlOf), ca: tls.ca, folder })
  return { ...admitted, context: name, isNew, earlier, tls, image, backupAt: backup?.madeAt }
}

const replace = (path: string, content: string | Uint8Array): void => writeUserFile(path, content, { isSecret: true })

interface Found {
  readonly before: Machines | undefined
  readonly saved: ClusterKey | undefined
  readonly restore: string | undefined
}

/** New nodes under the key of a cluster that runs would be a second, empty cluster with the same tokens. */
const requireFitFolder = (folder: string, { before, saved, restore }: Found): void => {
  if (existsSync(join(folder, KEY_FILE)))
    throw new UsageError(
      `${folder} is the data directory of a node. Name a new folder, or use \`rollcall cluster invite\`.`,
    )
  if (restore !== undefined && saved === undefined)
    throw new UsageError(`a restore needs the latest key of the cluster; put it at ${join(folder, CLUSTER_KEY_FILE)}.`)
  if (restore === undefined && saved !== undefined && before === undefined)
    throw new UsageError(
      `${folder} has a cluster key, but no ${MACHINES_FILE}. Put that file back. To rebuild the cluster of this key instead, pass a backup as --restore; for a new cluster, name another folder.`,
    )
}

/** A key that 0.5.0 has made has its handover in a file of its own. */
const handoverBeside = async (key: ClusterKey | undefined, folder: string): Promise<FoundHandover | undefined> => {
  const found = await readHandover(join(folder, HANDOVER_FILE))
  return key && found && equalBytes(found.handover.clusterKey, key.publicKey) ? found : undefined
}

/** @param keys the cluster key, and those that it has replaced. @throws UsageError if the backup is of none of them. */
const readBackup = (
  file: string,
  keys: readonly Uint8Array[],
  keyPath: string,
): Promise<{ readonly madeAt: string; readonly nodes: readonly NodeId[] }> =>
  withBackups(async ({ inspectBackup, membersOf, rowOf }) => {
    const { madeAt, nodeId } = await inspectBackup(file)
    const membership = await readStoredMembership({ get: (table, key) => rowOf(file, table, key) })
    if (membership !== undefined && !keys.some((one) => equalBytes(one, membership.clusterKey)))
      throw new UsageError(
        `${keyPath} is older than ${file}, or belongs to another cluster. Put the latest key there. One that 0.5.0 has made also needs its file ${HANDOVER_FILE} beside it.`,
      )
    const ids = [nodeId, ...(await membersOf(file)).map(({ id }) => id)]
    return { madeAt, nodes: ids.flatMap((id) => parseNodeId(id) ?? []) }
  })

/** At the next update, machines that still run would go back to the backup, with its tokens that were revoked since. */
const requireLoss = async (terminal: Terminal, machines: readonly Machine[], { yes }: FolderChoices): Promise<void> => {
  const deed = `a restore replaces the nodes ${machines.map(({ name }) => name).join(', ')} and all that they have stored since the backup`
  if (yes || (await isAffirmed(terminal, `${deed}. Are they all lost?`))) return
  throw new UsageError(`nothing was changed, because ${deed}. If they are all lost, pass --yes.`)
}

/** Such a key remains of a restore or a new cluster key that was taken back. It would overwrite the right one at the machine. */
const isOfOtherNode = (keyPath: string, { nodeId }: Machine): boolean => {
  if (!existsSync(keyPath)) return false
  const seed = new Uint8Array(readFileSync(keyPath))
  return seed.length !== SEED_BYTES || nodeIdOf(nativeSigner(seed).publicKey) !== nodeId
}

interface Contents {
  readonly image: Image
  readonly tls: Tls
  /** Their fingerprint. */
  readonly settings: string
  /** Null if the key has none. Undefined while the key is in the safe, and the file of an earlier run then stays. */
  readonly handover: Uint8Array | null | undefined
  readonly restores: boolean
}

const writeMachine = async (
  root: string,
  machine: Machine,
  { image, tls, settings, handover, restores }: Contents,
): Promise<void> => {
  const folder = join(root, machine.name)
  const config = join(folder, 'config')
  const credentials = tls.credentials.get(machine.name)
  const acme = acmeOf(tls.tls)
  const hasCa = tls.ca !== undefined
  const files = {
    [SETTINGS_FILE]: readInputFile(join(root, SETTINGS_FILE)),
    [CA_FILE]: tls.ca,
    // The key comes first, because a certificate without one counts as delivered.
    'tls.key': credentials?.key && pemOfKey(credentials.key),
    'tls.pem': credentials?.chain.join(''),
    Caddyfile: acme && caddyfile(tls.hasPrivateAcme === true),
  }
  await mkdir(config, OWNER_ONLY)
  for (const [name, content] of Object.entries(files))
    if (content === undefined) await rm(join(config, name), { force: true })
    else replace(join(config, name), content)
  if (handover) replace(join(config, HANDOVER_FILE), handover)
  if (handover === null) await rm(join(config, HANDOVER_FILE), { force: true })
  if (isOfOtherNode(join(config, KEY_FILE), machine)) await rm(join(config, KEY_FILE))
  if (!restores) await rm(join(folder, BACKUP_FILE), { force: true })
  replace(join(folder, 'invitation.env'), `ROLLCALL_JOIN=${machine.invitation}\n`)
  await writeImage(folder, image)
  replace(join(folder, 'docker-compose.yml'), machineCompose({ machine, image, acme, hasCa, restores, settings }))
  replace(join(folder, UPDATE_FILE), UPDATE_SCRIPT)
}
