/** Format number of a store, in the row `schema_version` of the table `meta`. See CHANGELOG.md. */
import { StoreError } from '@rollcall/core'
import { storedKey } from './keys.ts'
import type { ByteLevel } from './level-types.ts'

/** Format that this release writes. A new layout needs the next number, a migration and a fixture. */
export const STORE_FORMAT = 8

export const FORMAT_KEY: Uint8Array = new TextEncoder().encode('schema_version')

/**
 * Returns the number with which a store is marked, or 0 for an empty store.
 * @throws StoreError `too_new`, or `corrupt` if the number is missing or unreadable.
 */
export async function readMark(db: ByteLevel): Promise<number> {
  const stored: Uint8Array | undefined = await db.get(storedKey('meta', FORMAT_KEY))
  if (stored === undefined) {
    const [first] = await db.keys({ limit: 1 }).all()
    if (first === undefined) return 0
    throw new StoreError('corrupt', 'the store has entries but no schema version; it may belong to other software')
  }
  const text = new TextDecoder().decode(stored)
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new StoreError('corrupt', 'the schema version of the store is unreadable')
  if (Number(text) <= STORE_FORMAT) return Number(text)
  throw new StoreError(
    'too_new',
    `the store has schema version ${text}, but this software supports versions up to ${STORE_FORMAT}`,
  )
}

/**
 * Marks an empty store with the current format.
 * @throws StoreError like `readMark`, and `unavailable` for an earlier format.
 */
export async function requireCurrentFormat(db: ByteLevel): Promise<void> {
  const mark = await readMark(db)
  if (mark === STORE_FORMAT) return
  if (mark > 0) throw new StoreError('unavailable', `the store has schema version ${mark} and must be migrated first`)
  await db.put(storedKey('meta', FORMAT_KEY), new TextEncoder().encode(String(STORE_FORMAT)), { sync: true })
}
