/**
 * Prepares a release from the changes in `.changeset`: sets the version of every package, in the lockfile and in the
 * documents, and adds a section to CHANGELOG.md, which takes in the section `Unreleased`. All packages share one version and one changelog.
 *
 *   npm run release:version
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readManifest } from './pack/manifest.ts'
import { listRepo, repoRoot } from './repo.ts'

const edit = (path: string, change: (text: string) => string): void => {
  const file = join(repoRoot, path)
  const text = readFileSync(file, 'utf8')
  const changed = change(text)
  if (changed === text) throw new Error(`${path}: place for the new version not found`)
  writeFileSync(file, changed)
}

const run = (command: string, ...args: string[]): void => {
  execFileSync(command, args, { cwd: repoRoot, stdio: 'inherit', shell: process.platform === 'win32' })
}

const changes = listRepo((path) => /^\.changeset\/.*\.md$/.test(path)).map((path) =>
  readFileSync(join(repoRoot, path), 'utf8')
    .replace(/^---\n[\s\S]*?\n---\n/, '')
    .trim(),
)
if (changes.length === 0) throw new Error('nothing to release: describe changes with `npx changeset`')

const previous = String(readManifest('packages/command/cli').version)
run('npx', 'changeset', 'version')
const version = String(readManifest('packages/command/cli').version)
const heading = `## [${version}] - ${new Date().toISOString().slice(0, 10)}`
const lines = changes.map((text) => `- ${text.replaceAll('\n', '\n  ')}\n`).join('')
// The new lines go to the end of the section, because it starts with what an operator must know before the upgrade.
edit('CHANGELOG.md', (text) =>
  text.replace(
    /^(?:## \[Unreleased\]\n\n(.*?)\n?)?(?=^## \[)/ms,
    (_, written = '') => `${heading}\n\n${written}${lines}\n`,
  ),
)
edit('packages/clients/client/src/version.ts', (text) => text.replace(/(?<=CLIENT_VERSION = ')[^']+/, version))
edit('packages/python/pyproject.toml', (text) => text.replace(/(?<=^version = ")[^"]+/m, version))
edit('deploy/helm/rollcall/Chart.yaml', (text) => text.replace(/(?<=^(?:version|appVersion): ).+/gm, version))
edit('docs/deploy.md', (text) => text.replaceAll(previous, version))
run('npm', 'pkg', 'set', `version=${version}`)
run('npm', 'install', '--package-lock-only', '--no-audit', '--no-fund')
run('npm', 'run', 'docs')
