/** What the path of a user's file can be. */
import fs from 'node:fs'
import { basename, dirname, join } from 'node:path'

export const isRoot = process.getuid?.() === 0

/** Gives a file to another user if this process can, as if root ran a command in somebody's home. */
export const giveAway = (path: string): fs.Stats => {
  if (isRoot) fs.lchownSync(path, 4_321, 8_765)
  return fs.lstatSync(path)
}

const plain = (path: string, content: string, mode: number): string => {
  fs.mkdirSync(dirname(path), { recursive: true })
  fs.writeFileSync(path, content)
  giveAway(path)
  fs.chmodSync(path, mode)
  return path
}

/** Each creates the file, and returns the path at which its content lies. */
export const FORMS: Readonly<Record<string, typeof plain>> = {
  'a plain file': plain,
  'a link': (path, ...file) => {
    const real = plain(`${path}.real`, ...file)
    fs.symlinkSync(real, path)
    giveAway(path)
    return real
  },
  'a chain of relative links through a linked folder': (path, ...file) => {
    const real = plain(join(`${path}.d`, 'real'), ...file)
    fs.mkdirSync(join(`${path}.d`, 'inner'))
    fs.symlinkSync(join('..', 'real'), join(`${path}.d`, 'inner', 'link'))
    fs.symlinkSync(join(`${path}.d`, 'inner'), `${path}.linked`)
    fs.symlinkSync(join(`${basename(path)}.linked`, 'link'), path)
    return real
  },
  'a hard link': (path, ...file) => {
    const real = plain(`${path}.real`, ...file)
    fs.linkSync(real, path)
    return real
  },
}

/** Returns all that a change of the content must leave as it is. */
export const identityOf = (path: string): object => {
  const { uid, gid, mode, nlink } = fs.statSync(path)
  const names = fs.readdirSync(dirname(path), { recursive: true }).map(String)
  const drafts = names.filter((name) => name.endsWith('.part'))
  return { uid, gid, mode, nlink, isLink: fs.lstatSync(path).isSymbolicLink(), drafts }
}
