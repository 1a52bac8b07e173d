/** Finds Python, and installs the wheel of packages/python in a new virtual environment. */
import { execFile, spawnSync } from 'node:child_process'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../../scripts/repo.ts'

const run = promisify(execFile)

const PYTHONS = ['python3.13', 'python3.12', 'python3.11', 'python3']
/** Includes the build backend, so that a failure of the build itself is not mistaken for a missing registry. */
const NEEDED = ['cryptography', 'websockets', 'flit_core']
const INSTALL_MS = 240_000

/** Returns the command of a Python from version 3.`minor` on that has venv and pip. */
export const findPython = (minor: number): string | undefined =>
  PYTHONS.find((python) => {
    const test = `import sys, venv, pip; sys.exit(sys.version_info < (3, ${minor}))`
    return spawnSync(python, ['-c', test]).status === 0
  })

/**
 * Creates a virtual environment with the dependencies of packages/python. Returns its interpreter, or the reason why the
 * dependencies cannot be installed.
 */
export const pythonEnvironment = async (
  folder: string,
): Promise<{ readonly python: string } | { readonly missing: string }> => {
  const base = findPython(10)
  if (base === undefined) return { missing: 'no Python from 3.10 on with venv and pip' }
  const python = join(folder, 'bin/python')
  const signal = AbortSignal.timeout(INSTALL_MS)
  try {
    await run(base, ['-m', 'venv', '--without-pip', folder], { signal })
    await run(base, ['-m', 'pip', '--python', python, 'install', '--only-binary', ':all:', ...NEEDED], { signal })
    return { python }
  } catch (error) {
    return { missing: `${NEEDED.join(', ')} are not installed: ${String(error).split('\n').slice(0, 2).join(' ')}` }
  }
}

/** Builds the wheel and installs it. pip checks the dependencies that the wheel declares. */
export const installWheel = async (python: string, folder: string): Promise<void> => {
  const pip = [findPython(10) ?? python, ['-m', 'pip', '--python', python]] as const
  const source = join(repoRoot, 'packages/python')
  await run(pip[0], [...pip[1], 'wheel', '--no-deps', '--no-build-isolation', '--wheel-dir', folder, source])
  const wheels = (await readdir(folder)).filter((name) => name.endsWith('.whl'))
  await run(pip[0], [...pip[1], 'install', '--no-index', ...wheels.map((name) => join(folder, name))])
}
