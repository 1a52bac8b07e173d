/** `rollcall run -- COMMAND` with real signals and a real terminal. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { after, test } from 'node:test'
import { atBuiltDesk, type Desk, Running } from '../../packages/command/cli/test/command.ts'
import { Cluster, killWithThisProcess, ROLLCALL } from './support/node-process.ts'
import { until, within } from './support/wait.ts'

const cluster = await Cluster.start(1)
after(() => cluster.stop())
const { url } = cluster.node(0)

const runArgs = (name: string): string[] => ['run', '--registry', url, '--name', name, '--url', url, '--no-detect']
const statusAt = async (desk: Desk): Promise<string> =>
  (await desk.call(['info', '-q', '--registry', url])).stdout.trim()

/** Returns the state of a process: `T` if it is stopped, `Z` if it has ended. */
const stateOf = (pid: number | string | undefined): string => {
  try {
    return /\) (\w)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1] ?? ''
  } catch {
    return 'Z'
  }
}

/** A command that prints each of these signals, and ends at SIGTERM. A shell cannot be stopped while it starts a program. */
const trapping = (signals: readonly string[]): string =>
  `${signals.map((name) => `trap 'echo got ${name}' ${name}; `).join('')}trap 'echo got TERM; exit 9' TERM; sleep 600 & echo "pid $$"; while :; do wait; done`

test('signals reach the command, and a stop says goodbye and drains before it does', () =>
  atBuiltDesk(async (desk) => {
    const signals = ['USR1', 'USR2', 'QUIT', 'HUP', 'WINCH', 'ALRM'] as const
    const running = desk.start([...runArgs('signals'), '--drain', '10m', '--', 'sh', '-c', trapping(signals)])
    await running.printed(/is running/)
    await running.printed(/^pid/m)
    for (const name of signals) {
      running.kill(`SIG${name}`)
      await running.printed(new RegExp(`got ${name}`))
    }
    const both = [running.child.pid, /pid (\d+)/.exec(running.stdout)?.[1]]
    running.kill('SIGTSTP')
    await until(10_000, 'both are stopped', async () => both.every((pid) => stateOf(pid) === 'T'))
    running.kill('SIGCONT')
    await until(10_000, 'both run', async () => both.every((pid) => stateOf(pid) !== 'T'))
    assert.equal(await statusAt(desk), 'active')

    running.kill('SIGTERM')
    await until(10_000, 'the goodbye', async () => (await statusAt(desk)) === 'inactive')
    running.kill('SIGUSR1')
    await running.printed(/got USR1[\s\S]*got USR1/)
    assert.doesNotMatch(running.stdout, /got TERM/, 'the command runs during the drain')
    const echoUntilMs = performance.now() + 300
    await until(10_000, 'a signal is no longer an echo', async () => performance.now() > echoUntilMs)
    running.kill('SIGTERM')
    assert.equal((await running.ended).code, 9)
    assert.doesNotMatch(running.stderr, /Debugger/)
  }))

test('without a command, SIGUSR1 and SIGUSR2 have no effect, and SIGQUIT says goodbye', () =>
  atBuiltDesk(async (desk) => {
    const running = desk.start(runArgs('alone'))
    await running.printed(/is running/)
    for (const signal of ['SIGUSR1', 'SIGUSR2', 'SIGQUIT'] as const) running.kill(signal)
    const { code, stderr } = await running.ended
    assert.deepEqual([code, await statusAt(desk)], [0, 'inactive'])
    assert.doesNotMatch(stderr, /Debugger/)
  }))

test('no background job, daemon or grandchild survives the command or a failed wrapper', () =>
  atBuiltDesk(async (desk) => {
    const job = `sh -c 'echo "pid $$"; exec sleep 60 >/dev/null 2>&1'`
    const script = `${job} & (setsid ${job} &); (env -i ${job} &); trap 'kill -KILL $$' USR1; echo ready; wait`
    for (const [name, code] of [
      ['killed', 128 + 9],
      ['deregistered', 3],
    ] as const) {
      const running = desk.start([...runArgs('parent'), '--drain', '50ms', '--', 'sh', '-c', script])
      for (const line of [/is running/, /ready/, /(?:pid \d+[\s\S]*){3}/]) await running.printed(line)
      if (name === 'killed') running.kill('SIGUSR1')
      else await desk.call(['deregister', '--registry', url])
      const ended = await within(20_000, name, running.ended)
      assert.equal(ended.code, code)
      assert.deepEqual(ended.stdout.match(/\d+/g)?.map(stateOf), ['Z', 'Z', 'Z'], name)
    }
  }))

test('with --keep-daemons, only the command ends, however the wrapper does', (t) =>
  atBuiltDesk(async (desk) => {
    const job = `sh -c 'echo "pid $$"; exec sleep 60 >/dev/null 2>&1'`
    const script = `${job} & (setsid ${job} &); trap 'exit 0' USR1; echo "command $$"; wait`
    for (const end of ['SIGUSR1', 'SIGTERM', 'SIGKILL', 'deregistered'] as const) {
      const running = desk.start([...runArgs('keeper'), '--keep-daemons', '--drain', '0', '--', 'sh', '-c', script])
      for (const line of [/is running/, /command \d+\n/, /(?:pid \d+\n[\s\S]*){2}/]) await running.printed(line)
      const daemons = running.stdout.match(/(?<=pid )\d+/g) ?? []
      t.after(() => {
        for (const pid of daemons) if (stateOf(pid) !== 'Z') process.kill(Number(pid), 'SIGKILL')
      })
      if (end === 'deregistered') await desk.call(['deregister', '--registry', url])
      else running.kill(end)
      const { stdout } = await within(20_000, end, running.ended)
      await until(10_000, 'the end of the command', async () => stateOf(/command (\d+)/.exec(stdout)?.[1]) === 'Z')
      assert.ok(!daemons.map(stateOf).includes('Z'), end)
    }
  }))

test('the command ends when the wrapper is killed', () =>
  atBuiltDesk(async (desk) => {
    const running = desk.start([...runArgs('orphan'), '--', 'sh', '-c', 'echo "pid $$"; exec sleep 60'])
    for (const line of [/is running/, /^pid \d+\n/m]) await running.printed(line)
    running.kill('SIGKILL')
    await until(10_000, 'the end of the command', async () => stateOf(/\d+/.exec(running.stdout)?.[0]) === 'Z')
  }))

/** Runs the command in a terminal, which the program `script` provides. */
const atTerminal = (desk: Desk, args: readonly string[], script: string): Running => {
  writeFileSync(desk.path('command.sh'), script)
  const words = [process.execPath, ROLLCALL, ...args, '--', 'sh', desk.path('command.sh')]
  const child = spawn('script', ['-qefc', `exec '${words.join("' '")}'`, '/dev/null'], { env: desk.environment })
  killWithThisProcess(child)
  return new Running(child)
}

test('at a terminal the command reads its input, and gets Ctrl-C once, after the goodbye', () =>
  atBuiltDesk(async (desk) => {
    const ask = `curl -s "${url}/v1/entities/$ROLLCALL_ENTITY_ID" | grep -o '"status":"[a-z]*"'; kill -ALRM $PPID`
    const script = `ask() { ${ask}; }; trap 'echo got INT; ask' INT; trap 'exit 6' ALRM
      test -t 0 && read line && echo "read $line"; while :; do sleep 0.1; done`
    const terminal = atTerminal(desk, [...runArgs('typed'), '--drain', '0.3'], script)
    await terminal.printed(/is running/)
    terminal.child.stdin?.write('hello\n')
    await terminal.printed(/read hello/)
    terminal.child.stdin?.write('\x03')
    const { code, stdout } = await within(20_000, 'the end', terminal.ended)
    assert.deepEqual(
      [code, stdout.match(/\[heartbeat\] stopped|got INT|"status":"\w+"/g)],
      [6, ['[heartbeat] stopped', 'got INT', '"status":"inactive"']],
    )
  }))

test('a command whose first check fails is shown as starting, and nothing as stopped', () =>
  atBuiltDesk(async (desk) => {
    let status = 503
    const server = createServer((_, response) => response.writeHead(status).end()).listen(0, '127.0.0.1')
    await once(server, 'listening')
    try {
      const check = ['--check', `http://127.0.0.1:${server.address().port}`]
      const running = desk.start([...runArgs('late'), ...check, '--', 'sh', '-c', trapping([])])
      await running.printed(/^starting; waiting until the endpoint answers: \S+ answered 503$/m)
      await until(20_000, 'the report of the failed check', async () =>
        /answered 503/.test((await desk.call(['info', 'late', '--registry', url])).stdout),
      )
      status = 200
      await running.printed(/is running/)
      assert.doesNotMatch(running.stderr, /stopped/)
      assert.doesNotMatch(running.stderr, /updated.*the endpoint answers$/ms)
      assert.ok(running.stderr.split('] connected to').length <= running.stderr.split('disconnected').length + 1)
      running.kill('SIGTERM')
      assert.match((await running.ended).stderr, /\[heartbeat\] stopped/)
    } finally {
      server.close()
    }
  }))

test('with --foreground the command can open its terminal', () =>
  atBuiltDesk(async (desk) => {
    const terminal = atTerminal(desk, [...runArgs('prompt'), '--foreground'], 'echo opened >/dev/tty')
    const { code, stdout } = await within(20_000, 'the end', terminal.ended)
    assert.equal(code, 0)
    assert.match(stdout, /opened/)
  }))
