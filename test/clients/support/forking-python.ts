/** Runs programs with the sources of packages/python, each in a fork of one process that has loaded the package. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Ended } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { killWithThisProcess } from '../../e2e/support/node-process.ts'
import { pypiProgram } from '../../pypi/install.ts'

/** A fork leaves the loop and ends as any program does, so that it also prints the warnings of its shutdown. */
const PARENT = `
import json, os, signal, sys, tempfile
import anyio, httpcore2, httpx2
import rollcall.calls.asynchronous
from rollcall import *
for line in sys.stdin:
    program, variables = json.loads(line)
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
        if os.fork() == 0:
            os.dup2(out.fileno(), 1)
            os.dup2(err.fileno(), 2)
            break
        code = os.waitstatus_to_exitcode(os.wait()[1])
        out.seek(0)
        err.seek(0)
        print(json.dumps({"code": code, "stdout": out.read(), "stderr": err.read()}))
else:
    sys.exit()
signal.alarm(120)
os.environ.update(variables)
exec(program)`

/** `run` takes one program at a time, which must not read input. `stop` ends the process. */
export const forkingPython = async () => {
  const python = await pypiProgram('client')
  if ('missing' in python) throw new Error(python.missing)
  const env = { PYTHONPATH: join(repoRoot, 'packages/python/src'), PYTHONUNBUFFERED: '1', PYTHONWARNINGS: 'default' }
  const child = spawn(python.program, ['-Bc', PARENT], { env, stdio: ['pipe', 'pipe', 'inherit'] })
  killWithThisProcess(child)
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    run: async (program: string, variables: Readonly<Record<string, string>>): Promise<Ended> => {
      child.stdin.write(`${JSON.stringify([program, variables])}\n`)
      return JSON.parse((await answers.next()).value ?? assert.fail('Python has ended'))
    },
    stop: () => child.stdin.end(),
  }
}
