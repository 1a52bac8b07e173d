import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isSystemError } from './level-errors.ts'

/**
 * Makes all previous writes survive a power failure, by syncing the log files of a LevelDB. No write may be in
 * progress.
 *
 * LevelDB can sync only together with a write, and only the current log. When it starts a new log, it does not sync the
 * old one. A log that disappears meanwhile was converted to a table, which LevelDB has synced.
 *
 * @throws the error of the operating system if a file cannot be synced.
 */
export async function syncLogs(location: string): Promise<void> {
  const logs = (await readdir(location)).filter((file) => /^\d+\.log$/.test(file))
  for (const log of logs) await syncFile(join(location, log))
}

async function syncFile(path: string): Promise<void> {
  await using file = await open(path, 'r+').catch((error: unknown) => {
    if (isSystemError(error, 'ENOENT')) return undefined
    throw error
  })
  await file?.datasync()
}
