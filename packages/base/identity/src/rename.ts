/**
 * Windows refuses a rename while any process has one of the files open: another command that reads it, an editor, or a virus
 * scanner that looks at each new file. That mostly ends within moments, so these functions try again.
 */
import { renameSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'

const PAUSES_MS = [1, 5, 20, 50, 100, 200, 400, 800, 1_600]
const IN_USE: ReadonlySet<unknown> = new Set(['EPERM', 'EACCES', 'EBUSY'])

const isInUse = (error: unknown): boolean =>
  process.platform === 'win32' && IN_USE.has((error as NodeJS.ErrnoException).code)

export const renameWithRetries = async (from: string, to: string): Promise<void> => {
  for (const pauseMs of PAUSES_MS) {
    try {
      return await rename(from, to)
    } catch (error) {
      if (!isInUse(error)) throw error
      await setTimeout(pauseMs)
    }
  }
  await rename(from, to)
}

export const renameWithRetriesSync = (from: string, to: string): void => {
  for (const pauseMs of PAUSES_MS) {
    try {
      renameSync(from, to)
      return
    } catch (error) {
      if (!isInUse(error)) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs)
    }
  }
  renameSync(from, to)
}
