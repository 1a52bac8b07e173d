/** Reads the files of the repository for consistency checks. */

import { readdirSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

/** File of the repository. The path is relative to the root and uses `/` on every platform. */
export type RepoFile = { path: string; text: string }

export const repoRoot: string = resolve(dirname(fileURLToPath(import.meta.url)), '..')

/** Returns the folder of a package, such as `packages/registry/core` for `core`. `root` may be the installed tree of any commit. */
export const folderOfPackage = (name: string, root: string = repoRoot): string =>
  relative(realpathSync(root), realpathSync(join(root, 'node_modules/@rollcall', name))).replaceAll(sep, '/')

const generatedFolders = new Set(['node_modules', 'dist', 'coverage', '.git', '.data'])

/**
 * Lists the source files selected by `accept`, in alphabetical order.
 * Walks the folders instead of asking git, so that it also works in an unpacked archive.
 */
export function listRepo(accept: (path: string) => boolean, root: string = repoRoot): string[] {
  const found: string[] = []
  const visit = (folder: string): void => {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
      if (generatedFolders.has(entry.name)) continue
      const path = folder === '' ? entry.name : `${folder}/${entry.name}`
      if (entry.isDirectory()) visit(path)
      else if (entry.isFile() && accept(path)) found.push(path)
    }
  }
  visit('')
  return found.sort()
}

/** Reads the files that `listRepo` returns. */
export function readRepo(accept: (path: string) => boolean, root: string = repoRoot): RepoFile[] {
  return listRepo(accept, root).map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
}
