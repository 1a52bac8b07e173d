import { randomUUID } from 'node:crypto'
import { constants, copyFile, link, open, rename, rm } from 'node:fs/promises'

const OWNER_ONLY = 0o600

/**
 * Writes a file that only its owner can read. Other processes see the complete file or none, also after a crash. Returns false
 * if the file exists and `overwrite` is not set.
 */
export const writeSecretFile = async (
  path: string,
  content: string | Uint8Array,
  { overwrite = false }: { readonly overwrite?: boolean } = {},
): Promise<boolean> => {
  const draft = `${path}.${randomUUID()}.new`
  const file = await open(draft, 'wx', OWNER_ONLY)
  try {
    try {
      await file.writeFile(content)
      await file.sync()
    } finally {
      await file.close()
    }
    if (overwrite) await rename(draft, path)
    // Unlike a rename, a link fails if the file exists. File systems without links, such as FAT, get a copy, which is not atomic.
    else await link(draft, path).catch(() => copyFile(draft, path, constants.COPYFILE_EXCL))
    return true
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false
    throw error
  } finally {
    await rm(draft, { force: true })
  }
}
