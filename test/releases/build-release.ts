/** Builds an earlier release from the history of this repository. */
import { execFile } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../scripts/repo.ts'

const run = promisify(execFile)

const SOURCES = ['packages', 'scripts', 'package.json', 'package-lock.json', 'tsconfig.base.json']

const linkDependencies = (target: string): void => {
  const modules = join(target, 'node_modules')
  mkdirSync(join(modules, '@rollcall'), { recursive: true })
  for (const name of readdirSync(join(repoRoot, 'node_modules'))) {
    if (name !== '@rollcall' && name !== '.cache')
      symlinkSync(join(repoRoot, 'node_modules', name), join(modules, name))
  }
  for (const name of readdirSync(join(target, 'packages'))) {
    symlinkSync(join(target, 'packages', name), join(modules, '@rollcall', name))
  }
}

/**
 * Builds `commit` in the new folder `target` and returns the path of its command. Throws if the clone lacks the commit.
 * @param dependencies those that are installed here, which is quick, or those of its lockfile.
 */
export const buildRelease = async (
  commit: string,
  target: string,
  dependencies: 'installed' | 'locked' = 'installed',
): Promise<string> => {
  mkdirSync(target, { recursive: true })
  const archive = join(target, 'source.tar')
  await run('git', ['archive', '--output', archive, commit, ...SOURCES], { cwd: repoRoot }).catch((cause) => {
    throw new Error(`cannot read commit ${commit}: expected a clone with its history (git fetch --unshallow)`, {
      cause,
    })
  })
  await run('tar', ['-xf', archive, '-C', target])
  if (dependencies === 'installed') linkDependencies(target)
  else await run('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'], { cwd: target })
  // The types were checked at the release, and those of newer dependencies may differ.
  const compiler = join(target, 'node_modules/typescript/bin/tsc')
  await run(process.execPath, [compiler, '-b', '--noCheck', 'packages/cli'], { cwd: target })
  return join(target, 'packages/cli/bin/rollcall.js')
}

/** Returns the command of `commit` with the installed dependencies. It is built once for all test files and later runs. */
export const builtRelease = async (commit: string): Promise<string> => {
  // The build links to the dependencies of this checkout.
  const checkout = createHash('sha256')
    .update(repoRoot)
    .update(readFileSync(join(repoRoot, 'package-lock.json')))
  const folder = join(
    repoRoot,
    'node_modules/.cache/rollcall-releases',
    `${commit}-${checkout.digest('hex').slice(0, 12)}`,
  )
  if (!existsSync(folder)) {
    // Two test files can ask for one release at the same time, so the link appears only after a complete build.
    const draft = `${folder}.${randomUUID()}`
    await buildRelease(commit, draft)
    if (existsSync(folder)) rmSync(draft, { recursive: true })
    else symlinkSync(basename(draft), folder)
  }
  return join(folder, 'packages/cli/bin/rollcall.js')
}
