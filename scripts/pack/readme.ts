/** Stages the README of a published package, so that its links work outside the repository. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { listRepo, repoRoot } from '../repo.ts'
import { readManifest, repositoryUrl } from './manifest.ts'

/** Matches the path of a relative link, without its fragment. */
const LINK = /(?<=\]\()(?![a-z]+:)[^)#\s]+/g

/**
 * Links point to the tag of this version if the repository has a public address. Otherwise the package gets the linked
 * pages in `manual`, with everything that they link to.
 */
export const stageReadme = (workspace: string, target: string): void => {
  const files = listRepo(() => true)
  const copied = new Set<string>()

  const copy = (linked: string): void => {
    for (const path of files.filter((file) => file === linked || file.startsWith(posix.join(linked, '/')))) {
      if (copied.has(path)) continue
      copied.add(path)
      cpSync(join(repoRoot, path), join(target, 'manual', path))
      if (!path.endsWith('.md')) continue
      const links = readFileSync(join(repoRoot, path), 'utf8').match(LINK) ?? []
      for (const link of links) copy(posix.join(posix.dirname(path), link))
    }
  }

  const repository = repositoryUrl()
  const text = readFileSync(join(repoRoot, workspace, 'README.md'), 'utf8').replace(LINK, (link) => {
    const path = posix.join(workspace, link)
    if (repository !== undefined) return `${repository}/blob/v${readManifest(workspace).version}/${path}`
    copy(path)
    return `manual/${path}`
  })
  writeFileSync(join(target, 'README.md'), text)
}
