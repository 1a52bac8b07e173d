/** Creates the package.json of a published package from that of its workspace. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot } from '../repo.ts'

type Json = Readonly<Record<string, unknown>>

/** Reads the package.json in a folder of the repository. */
export const readManifest = (folder: string): Json & { readonly dependencies?: Readonly<Record<string, string>> } =>
  JSON.parse(readFileSync(join(repoRoot, folder, 'package.json'), 'utf8'))

/** Returns the public address of the repository, which only the release job knows. */
export const repositoryUrl = (): string | undefined => {
  const { GITHUB_SERVER_URL: server = 'https://github.com', GITHUB_REPOSITORY: repository } = process.env
  return repository ? `${server}/${repository}` : undefined
}

/**
 * Adds the fields that every published package has. The repository address comes from the release job: npm compares it with the
 * provenance of the job, and forks publish under their own address.
 */
export const publishedManifest = (folder: string, fields: Json): Json => {
  const { version, description, keywords, license, type } = readManifest(folder)
  const repository = repositoryUrl()
  return {
    ...fields,
    version,
    description,
    keywords,
    license,
    type,
    engines: readManifest('.').engines,
    ...(repository && { repository: { type: 'git', url: `git+${repository}.git`, directory: folder } }),
  }
}

/** Returns caret ranges for these dependencies, from the versions declared in `folders`. Throws if a dependency is not declared. */
export const rangesOf = (names: Iterable<string>, folders: readonly string[]): Readonly<Record<string, string>> => {
  const declared = Object.assign({}, ...folders.map((folder) => readManifest(folder).dependencies ?? {}))
  return Object.fromEntries(
    [...names].sort().map((name) => {
      const version: string | undefined = declared[name]
      if (version === undefined) throw new Error(`${name} is not declared in the package.json of ${folders.join(', ')}`)
      return [name, `^${version}`]
    }),
  )
}
