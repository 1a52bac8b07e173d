/** Runs programs with the sources of packages/python, in an environment that later runs use again. */
import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import { Running } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { pypiProgram } from '../../pypi/install.ts'

const environment = await pypiProgram('client')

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

/** Starts a program. Its function `outcome` returns the result or the error of a function as text. */
export const startPython = (program: string, variables: Record<string, string> = {}): ChildProcess => {
  if ('missing' in environment) throw new Error(environment.missing)
  const env = { PYTHONPATH: join(repoRoot, 'packages/python/src'), ...variables }
  return spawn(environment.program, ['-Bc', PRELUDE + program], { env, timeout: 120_000 })
}

/** Returns what the program prints. Rejects if it fails. */
export const runPython = async (program: string, variables: Record<string, string> = {}): Promise<string> => {
  const { code, stdout, stderr } = await new Running(startPython(program, variables)).ended
  if (code !== 0) throw new Error(stderr)
  return stdout
}
