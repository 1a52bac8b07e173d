/** Installs the repository from a git URL in an empty folder, with README's command and the latest npm, which allows the least. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { repoRoot } from '../../scripts/repo.ts'
import { npmPackage } from '../clients/support/npm-package.ts'
import { assertFirstRun, assertLinksWork } from './support/installed.ts'

test('an installation from a git URL has the command, the client and the manual', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-git-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  // A repository of its own also contains changes that are not committed yet.
  const repository = join(folder, 'rollcall.git')
  const git = (...args: string[]) =>
    execFileSync('git', ['--git-dir', repository, '--work-tree', repoRoot, ...args], { cwd: repoRoot, stdio: 'pipe' })
  execFileSync('git', ['init', '--bare', repository], { stdio: 'pipe' })
  git('add', '--all')
  git('-c', 'user.name=test', '-c', 'user.email=test@example.org', 'commit', '--no-gpg-sign', '--message', 'test')

  const project = join(folder, 'project')
  mkdirSync(project)
  const npm = await npmPackage('npm@12.2.3')
  if ('missing' in npm) return t.skip(npm.missing)
  const [, command] = /^npm (install .*?) git\+URL/m.exec(readFileSync(join(repoRoot, 'README.md'), 'utf8'))
  const install = [
    ...command.split(' '),
    '--prefer-offline',
    '--no-audit',
    '--no-fund',
    `git+${pathToFileURL(repository)}`,
  ]
  const env = { ...process.env, PATH: join(npm.modules, '.bin') + delimiter + process.env.PATH }
  execFileSync('npm', install, { cwd: project, env, stdio: 'pipe', timeout: 600_000 })

  const installed = join(project, 'node_modules/rollcall')
  const [manifest, packed] = ['package.json', 'dist/package/package.json'].map((path) =>
    JSON.parse(readFileSync(join(installed, path), 'utf8')),
  )
  // The package.json of the repository repeats these fields of the tarball.
  assert.deepEqual(manifest.dependencies, JSON.parse(JSON.stringify(packed.dependencies).replaceAll('^', '')))
  assert.deepEqual(manifest.optionalDependencies, packed.optionalDependencies)
  assert.deepEqual(
    manifest.exports,
    JSON.parse(JSON.stringify(packed.exports).replaceAll('./dist', './dist/package/dist')),
  )
  assert.ok(existsSync(join(installed, manifest.exports['./client'].types)))
  assertLinksWork(join(installed, 'README.md'))
  await assertFirstRun(project)
})
