/** Runs programs with the sources of packages/python, in an environment that later runs use again. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../../scripts/repo.ts'
import { pythonEnvironment } from './python.ts'

const environment = await pythonEnvironment(join(repoRoot, 'node_modules/.cache/python-client'))

export const withoutPython = 'missing' in environment && environment.missing

const PRELUDE = `
import json, os
from rollcall import *
def outcome(work):
    try:
        return str(work())
    except (ValueError, RollcallError) as error:
        return str(error)
`

/** Returns what the program prints. Its function `outcome` returns the result or the error of a function as text. */
export const runPython = async (program: string, variables: Record<string, string> = {}): Promise<string> => {
  if ('missing' in environment) throw new Error(environment.missing)
  const env = { PYTHONPATH: join(repoRoot, 'packages/python/src'), ...variables }
  return (await promisify(execFile)(environment.python, ['-Bc', PRELUDE + program], { env, timeout: 120_000 })).stdout
}
