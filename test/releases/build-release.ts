/** Builds an earlier release from the history of this repository. */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, globSync, mkdirSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { folderOfPackage, repoRoot } from '../../scripts/repo.ts'
import { until } from '../e2e/support/wait.ts'
import { RELEASE } from './release.ts'

const run = promisify(execFile)

const BUILD_MS = 300_000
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
  const cli = folderOfPackage('cli', target)
  await run(process.execPath, [compiler, '-b', '--noCheck', cli], { cwd: target })
  return join(target, cli, 'bin/rollcall.js')
}

/** Bundles a built tree into a new folder with its own script, as users install it. Its command starts in half the time of the tree's. */
export const bundleTree = async (root: string, target: string): Promise<void> => {
  mkdirSync(target)
  const script = `await (await import('./scripts/pack/program.ts')).stageProgram(process.argv[1])`
  await run(process.execPath, ['--input-type=module', '--eval', script, target], { cwd: root })
}

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

/** Returns true while another process builds `folder`. The name of a draft contains the pid of its builder. */
const isBeingBuilt = (folder: string): boolean =>
  globSync(`${basename(folder)}.*`, { cwd: dirname(folder) }).some((name) => {
    // The pid of an old draft may belong to another process by now.
    const madeMs = statSync(join(dirname(folder), name), { throwIfNoEntry: false })?.birthtimeMs ?? 0
    return Date.now() - madeMs < BUILD_MS / 2 && isRunning(Number(name.split('.')[1]))
  })

/** Returns the bundled command of the latest release. It is built once for all test files and later runs. */
export const builtRelease = async (): Promise<string> => {
  // Below `node_modules`, the compiler would take the sources for those of a library.
  const folder = join(repoRoot, 'dist/releases', `${RELEASE.commit}-bundled`)
  await until(BUILD_MS, `the build of ${folder}`, async () => existsSync(folder) || !isBeingBuilt(folder))
  if (!existsSync(folder)) {
    // Two test files can still begin at the same moment, so the link appears only after a complete build.
    const draft = `${folder}.${process.pid}.${randomUUID()}`
    try {
      await buildRelease(RELEASE.commit, draft)
      await bundleTree(draft, join(draft, 'bundle'))
    } catch (error) {
      rmSync(draft, { recursive: true, force: true })
      throw error
    }
    if (existsSync(folder)) rmSync(draft, { recursive: true })
    else symlinkSync(basename(draft), folder)
  }
  return join(folder, 'bundle/bin/rollcall.js')
}
