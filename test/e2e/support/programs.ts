/** One program in each form in which users keep an entity listed. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import type { TestContext } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { type Entity, RollcallClient } from '@rollcall/client'
import { Running } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { killWithThisProcess, ROLLCALL } from './node-process.ts'
import { startPython } from './python-sources.ts'
import { until, within } from './wait.ts'

/** `ROLLCALL_SERVICE` makes the program an instance. Otherwise it is the entity `NAME` with the key file `ROLLCALL_KEY`. */
type Variables = Readonly<Record<string, string>>

export interface Program {
  readonly name: string
  /** Lists `URL` with the summary `ours`. A library lists the tool `high_water`, and the command the tools at `URL`. */
  start(variables: Variables): ChildProcess
  /** A library sets the version 2 when it reads a line. */
  readonly isLibrary: boolean
}

const TYPESCRIPT = `
import { fileSigner, startEntity, startInstance } from '@rollcall/client/node'
const { URL, NAME: name, ROLLCALL_KEY, ROLLCALL_REGISTRY_URL } = process.env
const fields = { entity_url: URL, summary: 'ours', tools: [{ name: 'high_water' }] }
const entity = await (ROLLCALL_KEY === undefined
  ? startInstance(fields)
  : startEntity({ name, ...fields }, { registries: [ROLLCALL_REGISTRY_URL], signer: await fileSigner(ROLLCALL_KEY) }))
process.stdin.on('data', () => entity.update({ version: '2' }))
throw await entity.ended`

const PYTHON = `
import threading
import rollcall.token_watch
rollcall.token_watch.CHECK_SECONDS = 1
env = os.environ
fields = {"entity_url": env["URL"], "summary": "ours", "tools": [{"name": "high_water"}]}
if "ROLLCALL_KEY" in env:
    client = Client(env["ROLLCALL_REGISTRY_URL"], Key.load_or_create(env["ROLLCALL_KEY"]))
    client.ensure(env["NAME"], **fields)
with client.heartbeats() if "ROLLCALL_KEY" in env else instance(**fields) as heartbeats:
    threading.Thread(target=lambda: os.read(0, 1) and heartbeats.update(version="2"), daemon=True).start()
    heartbeats.wait()`

/** Also ends with its input, so that it cannot outlive a test that kills `run`. */
const COMMAND = ['sh', '-c', 'trap "echo command stopped; exit" TERM; read line']

const node = (args: readonly string[], env: Variables): ChildProcess =>
  spawn(process.execPath, args, { cwd: repoRoot, env: { PATH: process.env.PATH, ...env } })

export const PROGRAMS: readonly Program[] = [
  { name: 'typescript', isLibrary: true, start: (env) => node(['--input-type=module', '-e', TYPESCRIPT], env) },
  { name: 'python', isLibrary: true, start: (env) => startPython(PYTHON, env) },
  {
    name: 'run',
    isLibrary: false,
    start: (env) => {
      const options = ['--url', env.URL ?? '', '--summary', 'ours', '--drain', '0']
      // Nothing listens at the URL of an instance.
      const own = env.NAME === undefined ? ['--no-detect', '--check', 'none'] : ['--name', env.NAME]
      return node([ROLLCALL, 'run', ...options, ...own, '--', ...COMMAND], env)
    },
  },
]

/** Longer than the longest pause of a client. */
const PATIENCE_MS = 90_000
/** A dozen programs are awaited at once, and each look costs the node two requests. */
const LOOK_MS = 300

export const deploy = (t: TestContext, program: Program, variables: Variables) => {
  const { name, isLibrary } = program
  const running = new Running(program.start({ URL: 'http://agent.test', ...variables }))
  killWithThisProcess(running.child)
  t.after(() => running.kill('SIGKILL'))

  /** Resolves with the record at a node once it is active there and has these fields. Fails if the program has ended. */
  const listed = async (url: string, fields: Partial<Entity> = {}): Promise<Entity> => {
    const client = new RollcallClient({ registries: [url] })
    const { value } = await until(PATIENCE_MS, `${name} listed`, async () => {
      await pause(LOOK_MS)
      if (running.hasEnded || running.stdout !== '') return 'ended'
      const [hit] = (await client.search({ name })).results
      const entity = await client.get(hit?.entity_id ?? assert.fail('no entity'))
      const shown = { ...entity, tools: entity.tools?.map((tool) => ({ name: tool.name })) }
      assert.deepEqual(shown, { ...shown, ...fields, status: 'active', suspect: false })
      return entity
    })
    return value === 'ended' ? assert.fail(`${name} has ended: ${running.stderr}`) : value
  }

  /** A library raises an error. `run` stops its command and exits with `runCode`. */
  const ended = async (reason: RegExp, runCode = 4): Promise<void> => {
    const { code, stdout, stderr } = await within(PATIENCE_MS, `end of ${name}`, running.ended)
    assert.deepEqual([code, stdout], isLibrary ? [1, ''] : [runCode, 'command stopped\n'], stderr)
    assert.match(stderr, reason)
  }

  const warned = (pattern: RegExp): Promise<void> => running.printed(pattern, PATIENCE_MS)
  return { ...program, running, listed, ended, warned }
}

/** Runs `work` for all items at once, and reports every failure. */
export const forAll = async <T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> => {
  const results = await Promise.allSettled(items.map(work))
  const failures = results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []))
  assert.deepEqual(failures, [])
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
}
