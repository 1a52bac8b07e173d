import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../../scripts/repo.ts'
import { findPython } from '../../e2e/support/python.ts'

const run = promisify(execFile)
const INSTALL_MS = 240_000

/**
 * Installs packages from PyPI, with spaces between them, in a folder that later runs use again. Returns the path of one of its programs, or the
 * reason why it is missing.
 */
export const pypiProgram = async (
  spec: string,
  name: string,
): Promise<{ readonly program: string } | { readonly missing: string }> => {
  const folder = join(repoRoot, 'node_modules/.cache', spec.replaceAll(' ', '+'))
  const program = join(folder, 'bin', name)
  const complete = join(folder, 'complete')
  if (existsSync(complete)) return { program }
  const python = findPython(10)
  if (python === undefined) return { missing: 'no Python from 3.10 on with venv and pip' }
  const signal = AbortSignal.timeout(INSTALL_MS)
  try {
    await run(python, ['-m', 'venv', '--without-pip', folder], { signal })
    await run(
      python,
      ['-m', 'pip', '--python', join(folder, 'bin/python'), 'install', '--quiet', '--no-compile', ...spec.split(' ')],
      { signal },
    )
    await writeFile(complete, '')
    return { program }
  } catch (error) {
    return { missing: `${spec} is not installed: ${String(error).split('\n').slice(0, 2).join(' ')}` }
  }
}

export const A2A_SDK = 'a2a-sdk[signing,http-server]==1.4.1 uvicorn==0.38.0'
