import { resolve } from 'node:path'
import { StoreError } from '@rollcall/core'
import { Level } from 'level'
import { toStoreError } from './level-errors.ts'
import type { ByteLevel } from './level-types.ts'
import { listFiles } from './store-files.ts'

/**
 * Stores whose lock this process holds. File locks do not exclude their own process, and LevelDB compares only paths,
 * which differ for a view.
 */
const locked = new Set<string>()

/**
 * Opens the LevelDB in a folder. Creates both if absent. `store` is the folder whose lock it takes.
 * @throws StoreError `locked`, `corrupt`, or `unavailable` if the folder cannot be used.
 */
export async function openLevel(location: string, store: string = location): Promise<ByteLevel> {
  rejectLocked(store)
  const path = resolve(store)
  locked.add(path)
  try {
    await rejectWithoutCurrent(location)
    const db: ByteLevel = new Level<Uint8Array, Uint8Array>(location, { keyEncoding: 'view', valueEncoding: 'view' })
    await db.open()
    db.once('closed', () => locked.delete(path))
    return db
  } catch (error) {
    locked.delete(path)
    throw toStoreError(error, `cannot open the store in ${store}`)
  }
}

/** @throws StoreError `locked` if this process has the store open. */
export function rejectLocked(store: string): void {
  if (locked.has(resolve(store))) throw new StoreError('locked', `the store in ${store} is already open`)
}

/**
 * Rejects a folder with data but without the file CURRENT, for example a partially restored copy. LevelDB would treat
 * it as a new database and delete the data.
 */
export async function rejectWithoutCurrent(location: string): Promise<void> {
  const files = await listFiles(location)
  const data = files.find((file) => /^\d+\.(ldb|sst|log)$/.test(file))
  if (data !== undefined && !files.includes('CURRENT')) {
    throw new StoreError('corrupt', `the store in ${location} has data (${data}) but no CURRENT file`)
  }
}
