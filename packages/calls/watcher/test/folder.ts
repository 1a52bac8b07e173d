import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Runs `work` with a function that makes paths in a new folder, and removes the folder afterwards. */
export const inFolder = async (work: (at: (...parts: string[]) => string) => Promise<void>): Promise<void> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-watcher-'))
  try {
    await work((...parts) => join(folder, ...parts))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
