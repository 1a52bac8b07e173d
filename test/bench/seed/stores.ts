/** Writes large stores directly, because a hundred thousand registrations over HTTP take minutes. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { putClock, type StoreOp } from '@rollcall/core'
import { type EntityId, fromUtf8, parseEntryId } from '@rollcall/protocol'
import type { LevelStore } from '@rollcall/store-level'
import { repoRoot } from '../../../scripts/repo.ts'

const WRITE_MAX = 1_000
const STORE_FOLDER = 'store'

/** Opens it in the format of the tree at `root`. */
const openStore = async (dataDir: string, root: string): Promise<LevelStore> => {
  const location = join(dataDir, STORE_FOLDER)
  await mkdir(location, { recursive: true, mode: 0o700 })
  const built = await import(pathToFileURL(join(root, 'node_modules/@rollcall/store-level/dist/index.js')).href)
  const store = new built.LevelStore({ location })
  await store.open()
  return store
}

/** Copies the entries to another store, which may have an older format. */
export const copyEntries = async (from: string, to: string, root: string): Promise<void> => {
  const source = await openStore(from, repoRoot)
  async function* rows(): AsyncGenerator<StoreOp> {
    for await (const [key, value] of source.scan('entry')) yield { kind: 'put', table: 'entry', key, value }
    yield putClock(Date.now())
  }
  await writeStore(to, rows(), root).finally(() => source.close())
}

/** Writes rows to the store of a node that does not run. */
export const writeStore = async (
  dataDir: string,
  operations: Iterable<StoreOp> | AsyncIterable<StoreOp>,
  root = repoRoot,
): Promise<void> => {
  const store = await openStore(dataDir, root)
  let batch: StoreOp[] = []
  const write = async (): Promise<void> => {
    await store.write(batch, { durable: false })
    batch = []
  }
  for await (const operation of operations) if (batch.push(operation) >= WRITE_MAX) await write()
  await write()
  await store.close()
}

/** Returns the ids of all entries in the store of a node that does not run. */
export const storedIds = async (dataDir: string, root = repoRoot): Promise<EntityId[]> => {
  const store = await openStore(dataDir, root)
  const ids: EntityId[] = []
  for await (const [key] of store.scan('entry')) {
    const id = parseEntryId(fromUtf8(key) ?? '')
    if (id !== undefined) ids.push(id)
  }
  await store.close()
  return ids
}
