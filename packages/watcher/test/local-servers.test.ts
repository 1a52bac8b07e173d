/** Servers over stdio: how a file names them, and when their processes start and end. */
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { until } from '../../../test/e2e/support/wait.ts'
import { isRunning } from '../../calls/test/nodes/support/servers.ts'
import { likelySecrets, namedSecrets, withoutSecrets } from '../src/probes/secrets.ts'
import { StdioServer } from '../src/probes/stdio.ts'
import { throttle } from '../src/process/throttle.ts'
import { targetOfKeys } from '../src/sources/keys.ts'
import { targetOf } from '../src/sources/program.ts'
import { parseServices } from '../src/sources/services-file.ts'
import { SMALL_SERVER, smallPool } from './small-pool.ts'

const FILE = `services:
  files: { command: serve, args: [1.10, "", "\${KEY}", "$\${HOME}"], env: { HOME: null }, cwd: data, callable: true }`

test('a command of the file runs only with --start, and only with its variables', () => {
  const read = (environment, mayStart) => parseServices(FILE, '/srv/services.yaml', environment, mayStart)[0]
  const { command, env, cwd, warnings } = read({ KEY: 'a\n' }, true)
  assert.deepEqual(
    [command, env, cwd, warnings],
    [['serve', '1.10', '', 'a\n', `\${HOME}`], { HOME: undefined }, '/srv/data', []],
  )
  assert.match(read({}, true).down, /KEY is not set/)
  const idle = read({ KEY: 'a' }, false)
  assert.deepEqual([idle.command, idle.callable, idle.isUnchecked], [undefined, undefined, true])
  assert.match(idle.warnings[0], /--start/)
})

test('neither a label nor the source of a program can name a command', () => {
  const place = { name: 'web', id: '', origin: () => 'http://web.invalid' }
  assert.throws(() => targetOfKeys({ command: 'sh' }, place, {}), /unknown member "command"/)
  assert.throws(() => targetOf({ name: 'web', command: 'sh' }), /unknown member "command"/)
})

test('an empty list of teams or tools is refused, because it must not allow all', () => {
  for (const more of [{ allow: null }, { allow: [] }, { callable: [] }])
    assert.throws(() => targetOf({ name: 'web', url: 'http://web.invalid', callable: true, ...more }), /allow|empty/)
})

test('new callers are refused at the limit of processes, and idle processes end', async (t) => {
  const { clock, callAs, close } = await smallPool()
  t.after(close)
  const [kept, ...others] = await Promise.all(Array.from({ length: 32 }, (_, at) => callAs(`token:${at}`)))
  assert.equal(await callAs('token:late'), 'rate_limited')
  clock.advance(599_000)
  assert.equal(await callAs('token:0'), kept)
  assert.equal(new Set(others.filter(isRunning)).size, 31)
  clock.advance(1_000)
  await until(30_000, 'the end of the idle ones', async () => !others.some(isRunning))
  assert.deepEqual([kept, await callAs('token:late')].map(isRunning), [true, true])
})

test('a server that exits is started again at once, and the next time after a pause', async (t) => {
  let onLoss = null
  const server = new StdioServer(SMALL_SERVER, { listener: { onLoss: () => onLoss() } })
  t.after(() => server.close())
  t.mock.method(performance, 'now', () => 1)
  for (const _ of [1, 2]) {
    assert.equal((await server.read()).cause, 'ok')
    await new Promise((resolve) => {
      onLoss = resolve
      process.kill(server.running.client.transport.pid)
    })
  }
  assert.match((await server.read()).cause, /keeps exiting/)
  performance.now.mock.mockImplementation(() => 2_001)
  assert.equal((await server.read()).cause, 'ok')
})

test('the cause of a server that exits at its start has the exit code', async (t) => {
  const server = new StdioServer([process.execPath, '-e', 'process.exit(3)'], { isLegacy: true })
  t.after(() => server.close())
  assert.match((await server.read()).cause, /^node has exited with code 3$/)
})

test('the name of a region or a model is a secret only under the name of one', () => {
  const variables = {
    REGION: 'eu-central-1',
    MODEL: 'gpt-4o-mini-2024-07-18',
    ID: 'sk-9f8e7d6c5b',
    PASSWORD: 'blue-horse-42',
  }
  assert.deepEqual(likelySecrets(['serve', '--zone=us-central1-a'], variables), ['sk-9f8e7d6c5b', 'blue-horse-42'])
})

test('a short password is a secret by its name or place, and a tool keeps its name', () => {
  const secrets = namedSecrets(['db', '--token', 'sesame', '--url=pg://me:postgres@db'], {
    PASSWORD: 'hunter',
    MODE: 'fast',
  })
  const tool = { name: 'postgres_query', inputSchema: {}, description: 'sesame postgres hunter fast' }
  assert.deepEqual(withoutSecrets(tool, secrets), { ...tool, description: '… … … fast' })
})

test('the output of a server is paused when reading it takes much time', (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const output = new PassThrough().on('data', (costMs) => {
    nowMs += costMs
  })
  throttle(output)
  output.emit('data', 15)
  assert.equal(output.isPaused(), false)
  output.emit('data', 15)
  assert.equal(output.isPaused(), true)
})
