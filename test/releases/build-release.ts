/** Builds an earlier release from the history of this repository. It uses the dependencies that are installed here. */
import { execFile } from 'node:child_process'
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../scripts/repo.ts'

const run = promisify(execFile)

/** Builds `commit` in the new folder `target` and returns the path of its command. Throws if the clone lacks the commit. */
export const buildRelease = async (commit: string, target: string): Promise<string> => {
  const modules = join(target, 'node_modules')
  mkdirSync(join(modules, '@rollcall'), { recursive: true })
  const archive = join(target, 'source.tar')
  await run('git', ['archive', '--output', archive, commit, 'packages', 'package.json', 'tsconfig.base.json'], {
    cwd: repoRoot,
  }).catch((cause) => {
    throw new Error(`cannot read commit ${commit}: expected a clone with its history (git fetch --unshallow)`, {
      cause,
    })
  })
  await run('tar', ['-xf', archive, '-C', target])
  for (const name of readdirSync(join(repoRoot, 'node_modules'))) {
    if (name !== '@rollcall') symlinkSync(join(repoRoot, 'node_modules', name), join(modules, name))
  }
  for (const name of readdirSync(join(target, 'packages'))) {
    symlinkSync(join(target, 'packages', name), join(modules, '@rollcall', name))
  }
  // The types were checked at the release, and those of newer dependencies may differ.
  const compiler = join(repoRoot, 'node_modules/typescript/bin/tsc')
  await run(process.execPath, [compiler, '-b', '--noCheck', 'packages/cli'], { cwd: target })
  return join(target, 'packages/cli/bin/rollcall.js')
}
