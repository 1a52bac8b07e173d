/** Builds an earlier release from the history of this repository. */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../scripts/repo.ts'
import { RELEASE } from './release.ts'

const run = promisify(execFile)

const SOURCES = ['packages', 'scripts', 'package.json', 'package-lock.json', 'tsconfig.base.json']

/**
 * Builds `commit` with the dependencies of its lockfile in the new folder `target`, and returns the path of its command. Throws if
 * the clone lacks the commit.
 */
export const buildRelease = async (commit: string, target: string): Promise<string> => {
  mkdirSync(target, { recursive: true })
  const archive = join(target, 'source.tar')
  await run('git', ['archive', '--output', archive, commit, ...SOURCES], { cwd: repoRoot }).catch((cause) => {
    throw new Error(`cannot read commit ${commit}: expected a clone with its history (git fetch --unshallow)`, {
      cause,
    })
  })
  await run('tar', ['-xf', archive, '-C', target])
  await run('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'], { cwd: target })
  // The types were checked at the release.
  const compiler = join(target, 'node_modules/typescript/bin/tsc')
  await run(process.execPath, [compiler, '-b', '--noCheck', 'packages/cli'], { cwd: target })
  return join(target, 'packages/cli/bin/rollcall.js')
}

/** Returns the command of the latest release. It is built once for all test files and later runs. */
export const builtRelease = async (): Promise<string> => {
  // Below `node_modules`, the compiler would take the sources for those of a library.
  const folder = join(repoRoot, 'dist/releases', RELEASE.commit)
  if (!existsSync(folder)) {
    // Two test files can ask for one release at the same time, so the link appears only after a complete build.
    const draft = `${folder}.${randomUUID()}`
    await buildRelease(RELEASE.commit, draft)
    if (existsSync(folder)) rmSync(draft, { recursive: true })
    else symlinkSync(basename(draft), folder)
  }
  return join(folder, 'packages/cli/bin/rollcall.js')
}
