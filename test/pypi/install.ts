/** Installs the environments of environments.ts, exactly as their locks say. */
import { execFile, spawnSync } from 'node:child_process'
import { hash, randomUUID } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../scripts/repo.ts'
import { lockOf, pythonOf } from './environments.ts'

const run = promisify(execFile)
const INSTALL_MS = 240_000

type Program = { readonly program: string } | { readonly missing: string }

/** Returns the command of this version of Python, such as 3.15, if it has venv and pip. */
export const findPython = (version: string): string | undefined =>
  [`python${version}`, 'python3'].find((python) => {
    const test = `import sys, venv, pip; sys.exit(not sys.version.startswith("${version}."))`
    return spawnSync(python, ['-c', test]).status === 0
  })

/** Installs an environment in a new folder. Returns its interpreter, or the reason why it is missing. */
export const installEnvironment = async (name: string, folder: string): Promise<Program> => {
  const base = findPython(pythonOf(name))
  if (base === undefined) return { missing: `no Python ${pythonOf(name)} with venv and pip` }
  const program = join(folder, 'bin/python')
  const signal = AbortSignal.timeout(INSTALL_MS)
  // A build from source would install tools that no lock pins.
  const options = ['--quiet', '--no-compile', '--no-deps', '--only-binary', ':all:', '--requirement', lockOf(name)]
  try {
    await run(base, ['-m', 'venv', '--without-pip', folder], { signal })
    await run(base, ['-m', 'pip', '--python', program, 'install', ...options], { signal })
    return { program }
  } catch (error) {
    await rm(folder, { recursive: true, force: true })
    const why = signal.aborted ? `not within ${INSTALL_MS / 1_000} s` : String(error).split('\n').slice(0, 2).join(' ')
    return { missing: `${name} is not installed: ${why}` }
  }
}

/** Returns the path of a program in an environment that later runs use again, or the reason why it is missing. */
export const pypiProgram = async (name: string, program = 'python'): Promise<Program> => {
  const digest = hash('sha256', readFileSync(lockOf(name))).slice(0, 12)
  const link = join(repoRoot, 'node_modules/.cache', `pypi-${name}-${digest}`)
  // This also notices that the interpreter is gone, as are those of `.ci/run` after its end.
  if (!existsSync(join(link, 'bin/python'))) {
    // Two test files can ask for one environment at the same time. It cannot move, so a link points to a complete one.
    const folder = `${link}.${randomUUID().slice(0, 8)}`
    const installed = await installEnvironment(name, folder)
    if ('missing' in installed) return installed
    await symlink(folder, `${folder}.link`)
    await rename(`${folder}.link`, link)
  }
  return { program: join(link, 'bin', program) }
}
