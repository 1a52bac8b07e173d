/** Writes a draft and renames it, so that other processes see the complete file or none, also after a crash. */
import { randomUUID } from 'node:crypto'
import { closeSync, fchmodSync, fchownSync, fstatSync, fsyncSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { constants, copyFile, link, open, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { renameWithRetries, renameWithRetriesSync } from './rename.ts'

const OWNER_ONLY = 0o600

export interface WholeFileOptions {
  readonly overwrite?: boolean
  /** No other process writes this file. All drafts then have one name, so that crashes leave at most one. */
  readonly isOnlyWriter?: boolean
}

/**
 * Writes a file that only its owner can read, and resolves once it is on disk. Returns false if the file exists and
 * `overwrite` is not set.
 */
export const writeSecretFile = async (
  path: string,
  content: string | Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  { overwrite = false, isOnlyWriter = false }: WholeFileOptions = {},
): Promise<boolean> => {
  const draft = isOnlyWriter ? `${path}.part` : draftOf(path)
  const file = await open(draft, isOnlyWriter ? 'w' : 'wx', OWNER_ONLY)
  try {
    try {
      await writeFile(file, content)
      await file.sync()
    } finally {
      await file.close()
    }
    if (overwrite) await renameWithRetries(draft, path)
    // Unlike a rename, a link fails if the file exists. File systems without links, such as FAT, get a copy, which is not atomic.
    else await link(draft, path).catch(() => copyFile(draft, path, constants.COPYFILE_EXCL))
    await syncFolder(dirname(path))
    return true
  } catch (error) {
    const failure: NodeJS.ErrnoException = Object(error)
    if (failure.code === 'EEXIST') return false
    // Node names no file in the errors of an open one.
    if (failure.syscall === 'write' || failure.syscall === 'fsync') failure.message += ` '${path}'`
    throw error
  } finally {
    await rm(draft, { force: true })
  }
}

/** Puts a new file in the place of whatever has this path. For a file that belongs to a user, call `writeUserFile`. */
export const replaceFileSync = (
  path: string,
  content: string | Uint8Array,
  {
    mode,
    owner,
  }: { readonly mode?: number | undefined; readonly owner?: { uid: number; gid: number } | undefined } = {},
): void => {
  const draft = draftOf(path)
  const file = openSync(draft, 'wx', mode === undefined ? undefined : OWNER_ONLY)
  try {
    try {
      const made = fstatSync(file)
      if (owner && (owner.uid !== made.uid || owner.gid !== made.gid)) fchownSync(file, owner.uid, owner.gid)
      // File systems without modes, such as FAT, refuse the change, and give all files the same one.
      if (mode !== undefined && mode !== (made.mode & 0o7777)) unlessUnsupported(() => fchmodSync(file, mode))
      writeFileSync(file, content)
      fsyncSync(file)
    } finally {
      closeSync(file)
    }
    renameWithRetriesSync(draft, path)
  } finally {
    rmSync(draft, { force: true })
  }
  unlessUnsupported(() => {
    const folder = openSync(dirname(path), 'r')
    try {
      fsyncSync(folder)
    } finally {
      closeSync(folder)
    }
  })
}

const unlessUnsupported = (step: () => void): void => {
  try {
    step()
  } catch (error) {
    if (!UNSUPPORTED.has((error as NodeJS.ErrnoException).code)) throw error
  }
}

/** Errors of systems that cannot sync a directory, such as Windows, and of a directory that may be written but not read. */
const UNSUPPORTED: ReadonlySet<unknown> = new Set(['EISDIR', 'EPERM', 'EACCES', 'EINVAL', 'ENOTSUP'])

/** Syncs a directory, so that renames in it survive a power failure. */
export const syncFolder = async (path: string): Promise<void> => {
  try {
    const folder = await open(path)
    await folder.sync().finally(() => folder.close())
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && UNSUPPORTED.has(error.code))) throw error
  }
}

const draftOf = (path: string): string => `${path}.${randomUUID()}.part`
