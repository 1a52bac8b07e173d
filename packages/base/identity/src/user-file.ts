/**
 * Writes files that belong to a user. Such a path is often more than a plain file: a link into a repository of settings, a bind
 * mount in a container, or the file of a person for whom root runs the command. Only its content may change.
 */
import {
  closeSync,
  fchmodSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { dirname, isAbsolute, resolve, sep } from 'node:path'
import { replaceFileSync } from './whole-file.ts'

export interface UserFileOptions {
  /** Only its owner can read a new file. */
  readonly isPrivate?: boolean
  /** Like `isPrivate`, and a file that everybody could read becomes private too. Its hard links keep the old secret. */
  readonly isSecret?: boolean
}

const OWNER_ONLY = 0o600
const OWNER_ONLY_FOLDER = 0o700

/** Errors of a bind mount, of a folder that takes no draft, and of an owner that this process cannot give to the draft. */
const CANNOT_REPLACE: ReadonlySet<unknown> = new Set(['EBUSY', 'EXDEV', 'EACCES', 'EROFS', 'EPERM', 'EINVAL'])

/**
 * Changes the content of a file, or creates it. It follows links, and keeps owner and mode. What root creates belongs to the owner
 * of the folder. Other processes never see half of the content, unless the file has to be written in place.
 * @throws Error of the file system. The file then has its old content.
 */
export const writeUserFile = (path: string, content: string | Uint8Array, options: UserFileOptions = {}): void => {
  // It also fails for a circle of links.
  const old = statSync(path, { throwIfNoEntry: false })
  if (old?.isDirectory()) throw new Error(`${path} is a directory; expected a file`)
  if (old?.isFile() === false) return writeFileSync(path, content)
  refuseForeignLinks(resolve(path))
  if (old === undefined) create(targetOf(path), content, options)
  else change(targetOf(path), Buffer.from(content), old, options)
}

/** Creates a folder and its parents, for their owner alone. What root creates belongs to the owner of the folder above. */
export const makeUserFolder = (path: string): void => {
  refuseForeignLinks(resolve(path))
  const first = mkdirSync(resolve(path), { recursive: true, mode: OWNER_ONLY_FOLDER })
  if (first === undefined) return
  for (let folder = resolve(path); folder.length >= first.length; folder = dirname(folder))
    giveToOwnerOf(dirname(first), folder)
}

/** For what root has just created in the folder of a person. */
export const giveToOwnerOf = (folder: string, path: string): void => {
  if (!isRoot()) return
  const { uid, gid } = statSync(folder)
  try {
    lchownSync(path, uid, gid)
  } catch (error) {
    if (!cannotReplace(error)) throw error
  }
}

const isRoot = (): boolean => process.getuid?.() === 0

const cannotReplace = (error: unknown): boolean => CANNOT_REPLACE.has((error as NodeJS.ErrnoException).code)

/** Unlike `realpath`, it also follows a link to a file that does not exist yet. */
const targetOf = (path: string): string => {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path
  const named = readlinkSync(path)
  // `resolve` would take `..` for the parent of a link to a folder, and the system takes it for that of the folder.
  return targetOf(isAbsolute(named) ? named : `${realpathSync.native(dirname(path))}${sep}${named}`)
}

/** With a link anywhere in the path, a user could otherwise make root change any file. @throws Error */
const refuseForeignLinks = (path: string): void => {
  if (!isRoot() || path === dirname(path)) return
  refuseForeignLinks(dirname(path))
  const link = lstatSync(path, { throwIfNoEntry: false })
  if (!link?.isSymbolicLink()) return
  // It fails for a circle of links.
  statSync(path, { throwIfNoEntry: false })
  const target = targetOf(path)
  if (link.uid !== 0 && link.uid !== ownerOf(target).uid)
    throw new Error(`${path} is a user's link to ${target}, which that user does not own; run this without root`)
  refuseForeignLinks(resolve(realpathSync.native(dirname(path)), readlinkSync(path)))
}

const ownerOf = (path: string): Stats => statSync(path, { throwIfNoEntry: false }) ?? statSync(dirname(path))

const create = (path: string, content: string | Uint8Array, { isPrivate, isSecret }: UserFileOptions): void => {
  const mode = isPrivate || isSecret ? OWNER_ONLY : undefined
  try {
    replaceFileSync(path, content, { mode, owner: isRoot() ? ownerOf(path) : undefined })
  } catch (error) {
    // Root in a container or on a network drive may be unable to give files away.
    if (!isRoot() || !cannotReplace(error)) throw error
    replaceFileSync(path, content, { mode })
  }
}

const change = (path: string, content: Buffer, old: Stats, { isSecret }: UserFileOptions): void => {
  const mode = old.mode & (isSecret && old.mode & 0o007 ? 0o700 : 0o7777)
  try {
    // A rename leaves the other names of a hard link with the old content. For a key, those are its backups.
    if (old.nlink === 1 || isSecret) {
      replaceFileSync(path, content, { mode, owner: old })
      return
    }
  } catch (error) {
    if (!cannotReplace(error)) throw error
  }
  const file = openSync(path, 'r+')
  try {
    if (mode !== (fstatSync(file).mode & 0o7777)) fchmodSync(file, mode)
    overwrite(file, content)
  } finally {
    closeSync(file)
  }
}

const overwrite = (file: number, content: Buffer): void => {
  const old = readFileSync(file)
  const put = (bytes: Buffer, from: number, to: number): void => {
    for (let at = from; at < to;) at += writeSync(file, bytes, at, to - at, at)
  }
  try {
    // The file grows first, so that a full disk stops the change before it touches an old byte.
    put(content, old.length, content.length)
    put(content, 0, Math.min(old.length, content.length))
    ftruncateSync(file, content.length)
    fsyncSync(file)
  } catch (error) {
    ftruncateSync(file, old.length)
    put(old, 0, old.length)
    throw error
  }
}
