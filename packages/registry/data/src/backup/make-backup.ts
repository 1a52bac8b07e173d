/** Writes backups to files. */
import { existsSync } from 'node:fs'
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { renameWithRetries, writeSecretFile } from '@rollcall/identity/node'
import { KEY_FILE, loadNodeKey } from '../key.ts'
import { BackupError } from './backup-error.ts'
import { backupHeader, encodeBackup, type Pair } from './format.ts'
import { type BackupSummary, inspectBackup } from './inspect-backup.ts'
import { readStopped } from './open-stopped.ts'

/**
 * Writes the store and the private key of a stopped node to `file`, readable only by its owner. The backup has the
 * format of the store, so the release that wrote the store can restore it. @throws BackupError
 * `not_found` without a store, `in_use`, `not_empty` if the file exists and `overwrite` is not set.
 */
export const makeBackup = async (
  dataDir: string,
  file: string,
  options: { readonly overwrite: boolean },
): Promise<BackupSummary> => {
  if (!options.overwrite) rejectExisting(file)
  return readStopped(dataDir, async (view) => {
    if (view === undefined || !existsSync(join(dataDir, KEY_FILE))) {
      throw new BackupError('not_found', `no node in ${dataDir}: the store or the key is missing`)
    }
    const { seed, nodeId } = await loadNodeKey(dataDir)
    let rows = 0
    async function* pairs(pages: AsyncIterable<readonly Pair[]>): AsyncGenerator<Pair> {
      for await (const page of pages) {
        rows += page.length
        yield* page
      }
    }
    const header = backupHeader(nodeId)
    const chunks = encodeBackup({ header, key: seed, pairs: pairs(view.pages()), mark: view.mark })
    await writeSecretFile(file, chunks, { overwrite: true })
    const { size: bytes } = await stat(file)
    return { nodeId, madeAt: header.madeAt, hasKey: true, rows, bytes }
  })
}

/** Saves a received backup after verifying it. @throws BackupError `damaged`, `too_new`, `not_empty`. */
export const saveBackup = async (
  chunks: AsyncIterable<Uint8Array>,
  file: string,
  options: { readonly overwrite: boolean },
): Promise<BackupSummary> => {
  if (!options.overwrite) rejectExisting(file)
  const draft = `${file}.${process.pid}.unverified`
  try {
    await writeSecretFile(draft, chunks, { overwrite: true })
    const summary = await inspectBackup(draft)
    await renameWithRetries(draft, file)
    return summary
  } finally {
    await rm(draft, { force: true })
  }
}

const rejectExisting = (file: string): void => {
  if (!existsSync(file)) return
  throw new BackupError('not_empty', `${file} already exists; choose another file or pass --force`)
}
