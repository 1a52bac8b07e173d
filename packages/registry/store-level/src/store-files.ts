/** Files of a LevelDB. Tables never change, so a copy of a store can share them. */
import { copyFile, link, mkdir, open, readdir, readFile, stat, symlink } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { StoreError } from '@rollcall/core'
import { isSystemError } from './level-errors.ts'
import type { ByteLevel } from './level-types.ts'

export const TABLE_FILE = /^\d+\.(ldb|sst)$/
const CHANGING_FILE = /^(CURRENT|MANIFEST-\d+|\d+\.log)$/
/** Last bytes of every table. */
const TABLE_MAGIC = Buffer.from('57fb808b247547db', 'hex')

/** Returns the names in a folder; none if it is absent. */
export async function listFiles(location: string): Promise<readonly string[]> {
  try {
    return await readdir(location)
  } catch (error) {
    if (isSystemError(error, 'ENOENT')) return []
    throw error
  }
}

/** Fills the folder `view` so that LevelDB can open it without changing a file of the store. They share the lock. */
export async function fillView(location: string, view: string): Promise<void> {
  await share(resolve(location, 'LOCK'), join(view, 'LOCK'))
  for (const file of await readdir(location)) {
    if (TABLE_FILE.test(file)) await share(resolve(location, file), join(view, file))
    if (!CHANGING_FILE.test(file)) continue
    // A running node deletes old logs. The lock reports that node.
    await copyFile(join(location, file), join(view, file)).catch((error: unknown) => {
      if (!isSystemError(error, 'ENOENT')) throw error
    })
  }
}

/**
 * Windows needs a privilege for symbolic links, and Wine only pretends to make them. Some file systems have no links. A copy of the
 * lock excludes nobody.
 */
const share = (from: string, to: string): Promise<void> =>
  (process.platform === 'win32' ? link : symlink)(from, to)
    .catch(() => link(from, to))
    .catch(() => copyFile(from, to))

/** Copies a store that nobody writes to, and syncs the copied files. Tables are hard links where these are possible. */
export async function copyStore(location: string, target: string): Promise<void> {
  await mkdir(target, { mode: 0o700 })
  for (const file of await readdir(location)) {
    const [from, to] = [join(location, file), join(target, file)]
    if (TABLE_FILE.test(file)) await link(from, to).catch(() => copyDurably(from, to))
    if (CHANGING_FILE.test(file)) await copyDurably(from, to)
  }
}

async function copyDurably(from: string, to: string): Promise<void> {
  await copyFile(from, to)
  // Windows syncs only a file that is open for writing.
  const file = await open(to, process.platform === 'win32' ? 'r+' : 'r')
  await file.sync().finally(() => file.close())
}

/**
 * Checks the length and the end of each table in use. LevelDB would notice only when a read reaches the table.
 * @throws StoreError `corrupt`.
 */
export async function checkTables(db: ByteLevel, location: string): Promise<void> {
  const listing = (db as ByteLevel & { getProperty(name: string): string }).getProperty('leveldb.sstables')
  const sizes = new Map([...listing.matchAll(/^ (\d+):(\d+)\[/gm)].map(([, id, size]) => [Number(id), Number(size)]))
  for (const file of (await readdir(location)).filter((name) => TABLE_FILE.test(name))) {
    // Other tables were left by a crash, and LevelDB deletes them.
    const expected = sizes.get(Number.parseInt(file, 10))
    if (expected === undefined) continue
    const { size } = await stat(join(location, file))
    if (size < expected) throw new StoreError('corrupt', `${file} is truncated: ${size} of ${expected} bytes`)
    const handle = await open(join(location, file))
    const end = Buffer.alloc(TABLE_MAGIC.length)
    await handle.read(end, 0, end.length, expected - end.length).finally(() => handle.close())
    if (!end.equals(TABLE_MAGIC)) throw new StoreError('corrupt', `the end of ${file} is overwritten`)
  }
}

/** Returns the bytes of the write-ahead log that LevelDB skipped while it opened a folder. Only its LOG file says so. */
export async function droppedBytes(folder: string): Promise<number> {
  const text = await readFile(join(folder, 'LOG'), 'latin1')
  return [...text.matchAll(/: dropping (\d+) bytes; Corruption/g)].reduce((sum, [, bytes]) => sum + Number(bytes), 0)
}
