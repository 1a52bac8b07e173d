/** What the tests of `rollcall cluster apply` share. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { mock } from 'node:test'
import { runCommand } from '../../packages/command/cli/src/main.ts'
import { until } from '../e2e/support/wait.ts'

export const CLOSED = '[access]\nread = "token"\n[registration]\npolicy = "token"\n'

export const eventually = async (what, check) => (await until(60_000, what, async () => check())).value

export const statusAt = async ({ url }, path, token) => {
  const response = await fetch(url + path, { headers: token ? { authorization: `Bearer ${token}` } : {} })
  await response.body?.cancel()
  return response.status
}

/** Replaces the standard input by a terminal at which somebody answers with this line, or with the result of this function. */
const typing = (line) => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true })
  terminal.once('resume', async () => terminal.write(`${typeof line === 'function' ? await line() : line}\n`))
  return mock.getter(process, 'stdin', () => terminal)
}

/** Runs commands in this process, on a machine that has the cluster key unless a token is given. */
export const operatorOf = (keyFile, firstNode) => {
  const folder = dirname(keyFile)
  const run = async (line, { at = firstNode(), token, typed, stdout } = {}) => {
    const printed = { stdout: '', stderr: '' }
    const stream = (name) => ({ isTTY: typed !== undefined, write: (text) => (printed[name] += text) })
    const environment = {
      HOME: folder,
      ROLLCALL_REGISTRY_URL: at.url,
      ROLLCALL_NODE_DATA_DIR: join(folder, 'nothing'),
      ...(token ? { ROLLCALL_TOKEN: token } : { ROLLCALL_MESH_CLUSTER_KEY_FILE: keyFile }),
    }
    const input = typed && typing(typed)
    const code = await runCommand(line.split(' '), {
      stdout: stdout ?? stream('stdout'),
      stderr: stream('stderr'),
      environment,
    })
    input?.mock.restore()
    return { code, ...printed }
  }
  const done = async (line, how) => {
    const { code, stdout, stderr } = await run(line, how)
    assert.equal(code, 0, stdout + stderr)
    return stdout.trim()
  }
  const lineFor = (text, options = '') => {
    writeFileSync(join(folder, 'policy.toml'), text)
    return `cluster apply ${join(folder, 'policy.toml')} ${options}`.trim()
  }
  return {
    run,
    done,
    apply: (text, options, how) => run(lineFor(text, options), how),
    /** Resolves when all nodes have it, which on a busy machine takes longer than one command waits. */
    applied: async (text, options = '', how = {}) => {
      await eventually(
        'the policy everywhere',
        async () => JSON.parse(await done(lineFor(text, `--yes --json ${options}`), how)).unconfirmed.length === 0,
      )
    },
  }
}
