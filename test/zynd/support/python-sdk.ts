/**
 * Zynd's Python SDK as PyPI has it, in a virtual environment that later runs use again. Without a suitable Python, without
 * network or after a minute there is none.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../../scripts/repo.ts'
import { findPython } from '../../e2e/support/python.ts'

const run = promisify(execFile)

const SDK = 'zyndai-agent==0.6.5'
/** Dependencies of the SDK that it imports; without langchain the installation takes half the time. */
const NEEDED = 'base58 cryptography eth-account flask pydantic python-dotenv requests rich web3 websockets x402'.split(
  ' ',
)
const INSTALL_MS = 240_000

/** Returns the interpreter of the environment, or the reason why there is none. */
export const pythonWithSdk = async (): Promise<{ readonly python: string } | { readonly missing: string }> => {
  const folder = join(repoRoot, 'node_modules/.cache', SDK)
  const python = join(folder, 'bin/python')
  const complete = join(folder, 'complete')
  if (existsSync(complete)) return { python }
  const base = findPython(11)
  if (base === undefined) return { missing: 'no Python from 3.11 on with venv and pip' }
  const signal = AbortSignal.timeout(INSTALL_MS)
  const pip = ['-m', 'pip', '--python', python, 'install', '--quiet', '--no-compile', '--only-binary', ':all:']
  try {
    await run(base, ['-m', 'venv', '--without-pip', folder], { signal })
    await run(base, [...pip, ...NEEDED], { signal })
    // The SDK asks for Python 3.12 and runs with 3.11.
    await run(base, [...pip, '--no-deps', '--ignore-requires-python', SDK], { signal })
    await writeFile(complete, '')
    return { python }
  } catch (error) {
    // Packages installed so far remain, and the next run continues from there.
    const why = signal.aborted ? `not within ${INSTALL_MS / 1_000} s` : String(error).split('\n').slice(0, 2).join(' ')
    return { missing: `${SDK} is not installed: ${why}` }
  }
}
