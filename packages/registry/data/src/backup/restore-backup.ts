/**
 * Restores the data directory of a node from a backup.
 *
 * The first pass over the file only verifies it. The last pass builds the store in a temporary directory. The key is
 * written first and the store is moved into place last. After a crash the directory has no store, and the restore can be
 * repeated.
 *
 * An old backup does not revive entities: the first sync applies all changes since then (T2). The other nodes still
 * remember newer links of the audit chain. They report its tail as missing, which is correct (A1).
 */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { lchown, mkdir, readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { readMemberRow, StoreError } from '@rollcall/core'
import { NODE_TOKEN_FILE, readInputFile, renameWithRetries, syncFolder, writeSecretFile } from '@rollcall/identity/node'
import { equalBytes, fromUtf8, parseNodeId } from '@rollcall/protocol'
import { writeRows } from '@rollcall/store-level'
import { ADMIN_TOKEN_FILE, CLUSTER_KEY_FILE, HANDOVER_FILE, MEMBERSHIP_FILE } from '../file-names.ts'
import { KEY_FILE } from '../key.ts'
import { checkStore } from '../migration/check-store.ts'
import { TRUST_FILE, trustData } from '../trusted-data.ts'
import { BackupError } from './backup-error.ts'
import type { Pair } from './format.ts'
import { type BackupSummary, inspectBackup, partsOf } from './inspect-backup.ts'
import { readStopped } from './open-stopped.ts'

const OWNER_ONLY_FOLDER = 0o700
const BATCH_OPS = 1_000
/** Leftovers of file systems, earlier restores and migrations. */
const IGNORED = /^(?:lost\+found|\.restore-[0-9a-f]+|before-restore-[\w-]+|store\.format-[\d.]+)$/
/** Files that no backup contains. Without them, the restored node could not invite nodes, serve its operator or find newer members. */
const KEPT: ReadonlySet<string> = new Set([CLUSTER_KEY_FILE, ADMIN_TOKEN_FILE, MEMBERSHIP_FILE, HANDOVER_FILE])

export interface RestoreSummary extends BackupSummary {
  /** Directory with the previous data, if there was any. */
  readonly movedTo: string | undefined
  /** The other nodes at the time of the backup. A name is empty if it was not known. */
  readonly members: readonly { readonly id: string; readonly name: string }[]
}

/**
 * Restores `file` into `dataDir`, which must be empty. With `replace`, existing data is moved aside and never deleted.
 * The cluster key, the handover, the membership file and the admin tokens stay in place.
 * @throws BackupError with any code.
 */
export const restoreBackup = async (
  file: string,
  dataDir: string,
  options: { readonly replace: boolean },
): Promise<RestoreSummary> => {
  const summary = await inspectBackup(file)
  await mkdir(dataDir, { recursive: true, mode: OWNER_ONLY_FOLDER })
  await rejectRunning(dataDir)
  const seed = await keyOf(file)
  const present = (await readdir(dataDir)).filter(
    (name) => !IGNORED.test(name) && name !== NODE_TOKEN_FILE && name !== TRUST_FILE && !KEPT.has(name),
  )
  const existing = (await hasKey(dataDir, seed)) ? present.filter((name) => name !== KEY_FILE) : present
  if (existing.length > 0 && !options.replace) {
    const message = `${dataDir} is not empty (${existing.slice(0, 3).join(', ')}); choose another directory with --data, or move its content aside with --force`
    throw new BackupError('not_empty', message)
  }
  const members = await membersOf(file)
  const draft = join(dataDir, `.restore-${randomBytes(6).toString('hex')}`)
  try {
    await buildStore(file, join(draft, 'store'))
    const movedTo = existing.length === 0 ? undefined : await moveAside(dataDir, existing)
    if (seed !== undefined) await writeSecretFile(join(dataDir, KEY_FILE), seed, { overwrite: true })
    await giveToOwner(dataDir, [join(dataDir, KEY_FILE), join(draft, 'store')])
    await renameWithRetries(join(draft, 'store'), join(dataDir, 'store'))
    // Whoever restores a backup knows that it is old, and may have no other node left.
    await trustData(dataDir)
    await giveToOwner(dataDir, [join(dataDir, TRUST_FILE)])
    await syncFolder(dataDir)
    return { ...summary, movedTo, members }
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
}

/** Reads only the first frames: the key follows the header. */
const keyOf = async (file: string): Promise<Uint8Array | undefined> => {
  for await (const part of partsOf(file)) {
    if (part.kind === 'key') return part.seed
    if (part.kind === 'pair') return undefined
  }
  return undefined
}

/** Returns the other nodes at the time of the backup. */
export const membersOf = async (file: string): Promise<RestoreSummary['members']> => {
  const members = []
  for await (const part of partsOf(file)) {
    if (part.kind !== 'pair' || part.pair[0] !== 'member') continue
    const [id, row] = [parseNodeId(fromUtf8(part.pair[1]) ?? ''), readMemberRow(part.pair[2])]
    if (id !== undefined && row.ok) members.push({ id, name: row.value.name ?? '' })
  }
  return members
}

/** Reads one row, as the store of the backup would. */
export const rowOf = async (file: string, table: string, key: Uint8Array): Promise<Uint8Array | undefined> => {
  for await (const part of partsOf(file))
    if (part.kind === 'pair' && part.pair[0] === table && equalBytes(part.pair[1], key)) return part.pair[2]
  return undefined
}

/** Returns true if the key in the directory stays: it equals the key in the backup, or the backup has none. */
const hasKey = async (dataDir: string, seed: Uint8Array | undefined): Promise<boolean> => {
  const path = join(dataDir, KEY_FILE)
  return existsSync(path) && (seed === undefined || readInputFile(path).equals(seed))
}

/** Writes the rows in their format. The first start migrates them, as it does any store. */
const buildStore = async (file: string, location: string): Promise<void> => {
  await mkdir(location, { recursive: true, mode: OWNER_ONLY_FOLDER })
  await writeRows(location, pagesOf(file))
  try {
    await checkStore(location)
  } catch (error) {
    if (!(error instanceof StoreError) || (error.code !== 'corrupt' && error.code !== 'too_new')) throw error
    const code = error.code === 'corrupt' ? 'damaged' : 'too_new'
    throw new BackupError(code, `no node can start from ${file}: ${error.message}`, { cause: error })
  }
}

async function* pagesOf(file: string): AsyncGenerator<readonly Pair[]> {
  let page: Pair[] = []
  for await (const part of partsOf(file)) {
    if (part.kind === 'pair') page.push(part.pair)
    if (page.length < BATCH_OPS) continue
    yield page
    page = []
  }
  yield page
}

/** A store that is damaged or too new is no obstacle: a restore is the remedy for both. */
const rejectRunning = async (dataDir: string): Promise<void> => {
  try {
    await readStopped(dataDir, async () => undefined)
  } catch (error) {
    if (!(error instanceof BackupError) || error.code === 'in_use') throw error
  }
}

/**
 * Gives files that root created to the owner of the data directory. Otherwise its node could not open them. Never follows
 * links, which that owner may have placed there.
 */
const giveToOwner = async (dataDir: string, paths: readonly string[]): Promise<void> => {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = await stat(dataDir)
  for (const path of paths.filter((one) => existsSync(one))) {
    const isFolder = (await stat(path)).isDirectory()
    for (const name of isFolder ? await readdir(path) : []) await lchown(join(path, name), uid, gid)
    await lchown(path, uid, gid)
  }
}

const moveAside = async (dataDir: string, names: readonly string[]): Promise<string> => {
  const aside = join(dataDir, `before-restore-${new Date().toISOString().replace(/[:.]/g, '-')}`)
  await mkdir(aside, { mode: OWNER_ONLY_FOLDER })
  for (const name of names) await renameWithRetries(join(dataDir, name), join(aside, name))
  return aside
}
