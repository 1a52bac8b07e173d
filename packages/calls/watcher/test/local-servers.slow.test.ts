/** Servers over stdio: how a file names them, and when their processes start and end. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { mcpRequest } from '@rollcall/protocol'
import { until } from '../../../../test/e2e/support/wait.ts'
import { BY_HAND, isRunning } from '../../calls/test/nodes/support/servers.ts'
import { throttle } from '../../upstream/src/process/throttle.ts'
import { likelySecrets, namedSecrets, withoutSecrets } from '../../upstream/src/secrets.ts'
import { StdioServer } from '../src/probes/stdio.ts'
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
  assert.deepEqual([idle.command, idle.callable, idle.check], [undefined, undefined, 'none'])
  assert.match(idle.warnings[0], /--start/)
})

test('neither a label nor the source of a program can name a command', () => {
  const place = { name: 'web', id: '', origin: () => 'http://web.invalid' }
  assert.throws(() => targetOfKeys({ command: 'sh' }, place, {}), /unknown field "command"/)
  assert.throws(() => targetOf({ name: 'web', command: 'sh' }), /unknown field "command"/)
})

test('an empty list of teams or tools is refused, because it must not allow all', () => {
  for (const more of [{ allow: null }, { allow: [] }, { callable: [] }])
    assert.throws(() => targetOf({ name: 'web', url: 'http://web.invalid', callable: true, ...more }), /allow|empty/)
})

test('at the limit of processes the longest idle one makes room, and idle ones end', async (t) => {
  const { clock, callAs, close } = await smallPool()
  t.after(close)
  const idlest = await callAs('token:first')
  clock.advance(1)
  const calls = Array.from({ length: 33 }, (_, at) => callAs(`token:${at}`))
  const [kept, ...others] = await Promise.all(calls)
  assert.deepEqual([others.pop(), isRunning(idlest)], ['rate_limited', false])
  clock.advance(599_000)
  assert.equal(await callAs('token:0'), kept)
  assert.equal(new Set(others.filter(isRunning)).size, 31)
  clock.advance(1_000)
  await until(30_000, 'the end of the idle ones', async () => !others.some(isRunning))
  assert.equal(await callAs('token:1', { isModel: true }), 'session_ended')
  // A script may run only once an hour.
  assert.deepEqual([kept, await callAs('token:1', { isModel: true }), await callAs('token:2')].map(isRunning), [
    true,
    true,
    true,
  ])
})

test("the windows of one caller end each other's processes, and not those of others", async (t) => {
  const { clock, callAs, close } = await smallPool()
  t.after(close)
  const other = await callAs('token:other')
  const own = []
  for (let window = 0; window < 33; window++) {
    clock.advance(1)
    own.push(await callAs('token:greedy', { window: `${window}` }))
  }
  assert.deepEqual([isRunning(other), own.filter(isRunning).length], [true, 24])
})

const lockedPool = async (t) => {
  const pool = await smallPool([BY_HAND.command, ...BY_HAND.args], { ownEnv: { LOCK: randomUUID() } })
  t.after(pool.close)
  return pool
}

test('at /mcp, a process with a lock gives way after a minute, and only to its own caller', async (t) => {
  const { clock, callAs } = await lockedPool(t)
  const inWindow = (window) => callAs('token:one', { window, isModel: true })
  const first = await inWindow('closed')
  clock.advance(60_000)
  assert.equal(await inWindow('opened'), 'agent_offline')
  clock.advance(1)
  assert.equal(await callAs('token:other'), 'agent_offline')
  assert.deepEqual([await inWindow('opened'), first].map(isRunning), [true, false])
  assert.equal(await inWindow('closed'), 'session_ended')
})

test('at the own address, a process with a lock gives way five seconds after its editor has stopped listening', async (t) => {
  const [pool, leaving] = [await lockedPool(t), new AbortController()]
  const begin = () => pool.carry('token:one', { method: 'initialize' })
  const { session } = await begin()
  const listening = pool.carry('token:one', { session, signal: leaving.signal })
  pool.clock.advance(120_000)
  assert.match((await begin()).message, /`shared`/)
  leaving.abort()
  await listening
  pool.clock.advance(5_000)
  assert.match((await begin()).message, /`shared`/)
  pool.clock.advance(1)
  assert.match((await begin()).session, /^\S+$/)
  assert.equal((await pool.carry('token:one', { session, method: 'ping' })).code, 'session_ended')
})

test('a failed start ends none of several idle processes, which prove that the server has no lock', async (t) => {
  const broken = join(temporaryFolder(t), 'broken')
  const { clock, callAs, close } = await smallPool(['sh', '-c', 'test ! -e "$0" && exec "$@"', broken, ...SMALL_SERVER])
  t.after(close)
  const inWindow = (window) => callAs('token:one', { window, isModel: true })
  const before = [await inWindow('first'), await inWindow('second')]
  clock.advance(120_000)
  writeFileSync(broken, '')
  assert.equal(await inWindow('third'), 'agent_offline')
  assert.deepEqual([await inWindow('first'), await inWindow('second')], before)
})

test("a server that does not answer an editor's greeting is ended after its time", async (t) => {
  const pool = await smallPool(['sh', '-c', 'cat > /dev/null'], { timeoutMs: 100 })
  t.after(pool.close)
  assert.match((await pool.carry('token:one', { method: 'initialize' })).message, /it did not start within 0.2 s/)
})

const temporaryFolder = (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-local-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}

const byHand = (t, options) => {
  const server = new StdioServer([BY_HAND.command, ...BY_HAND.args], options)
  t.after(() => server.close())
  return server
}

test('a server that ignores all but its list and its calls is up', async (t) => {
  for (const callers of [undefined, 'shared']) {
    const server = byHand(t, { ownEnv: { IGNORES_OTHERS: 'yes' }, callers })
    assert.deepEqual([(await server.read()).cause, (await server.check()).cause], ['ok', 'ok'])
  }
})

test('a shared process that blocks in a tool passes its checks and readings', async (t) => {
  const [server, until] = [byHand(t, { callers: 'shared' }), join(temporaryFolder(t), 'go')]
  await server.read()
  const request = mcpRequest('tools/call', { name: 'block', arguments: { until } })
  const blocked = server.running.ask(request, { signal: new AbortController().signal })
  assert.deepEqual([(await server.check()).cause, (await server.read()).cause], ['ok', 'ok'])
  writeFileSync(until, '')
  assert.match((await blocked).text, /done/)
})

test('a launcher gets one process for the whole time, and more time at each retry', async (t) => {
  const starts = join(temporaryFolder(t), 'starts')
  const server = new StdioServer(['sh', '-c', 'echo >> "$0"; cat > /dev/null', starts], { timeoutMs: 200 })
  t.after(() => server.close())
  for (const seconds of [0.2, 0.4, 0.8]) assert.match((await server.read()).cause, new RegExp(`within ${seconds} s`))
  await server.close()
  assert.equal(readFileSync(starts, 'utf8'), '\n\n\n')
})

test('a server that nobody uses is started again from time to time', async (t) => {
  const server = byHand(t, { callers: 'each' })
  t.mock.method(performance, 'now', () => 1)
  await server.read()
  assert.deepEqual([server.running, (await server.check()).outcome], [undefined, 'answers'])
  performance.now.mock.mockImplementation(() => 600_001)
  assert.equal((await server.check()).outcome, 'not_mcp')
})

test('a server that exits is started again at once, and the next time after a pause', async (t) => {
  let onLoss = null
  const server = new StdioServer(SMALL_SERVER, { listener: { onLoss: () => onLoss() } })
  t.after(() => server.close())
  t.mock.method(performance, 'now', () => 1)
  for (const _ of [1, 2]) {
    assert.equal((await server.read()).cause, 'ok')
    const { value } = await server.running.ask(mcpRequest('tools/call', {}), { signal: new AbortController().signal })
    await new Promise((resolve) => {
      onLoss = resolve
      process.kill(value.result.structuredContent.pid)
    })
  }
  assert.match((await server.read()).cause, /keeps exiting/)
  performance.now.mock.mockImplementation(() => 2_001)
  assert.equal((await server.read()).cause, 'ok')
})

test('the cause of a server that exits at its start has the exit code', async (t) => {
  const server = new StdioServer([process.execPath, '-e', 'process.exit(3)'], {})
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

test('with callable from the defaults, no message passes before the endpoint has answered as an MCP server', async (t) => {
  const { carry, close } = await smallPool(SMALL_SERVER, {}, { isCallableByDefault: true })
  t.after(close)
  const failure = await carry('ann', { method: 'tasks/get' })
  assert.equal(failure?.message, 'it has not yet answered as an MCP server')
})
