/** Checks leave no trace at real MCP servers. The loop runs in this process, by a manual clock. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { Watcher } from '../../packages/calls/watcher/src/loop/watcher.ts'
import { fixedSource } from '../../packages/calls/watcher/src/sources/fixed.ts'
import { targetOf } from '../../packages/calls/watcher/src/sources/program.ts'
import { Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { npmPackage } from '../clients/support/npm-package.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'
import { isActive, startRegistry } from './support/registry.ts'
import { connectUser, sdkServer, withoutSdk } from './support/sdk-server.ts'

const { node, newDesk, shown } = await startRegistry()
const desk = await newDesk()
const BRIDGE = 'supergateway@4.5.0'
const bridge = await npmPackage(BRIDGE)
const HOUR_MS = 3_600_000
const INTERVAL_MS = 10_000

/** Watches one service. `pass` lets time go by, one visit at a time. */
const watched = async (t, service) => {
  const clock = new ManualClock()
  const events = []
  const watcher = new Watcher({
    registry: { registries: [node.url] },
    sources: [fixedSource('test', [targetOf(service)])],
    identity: { seed: randomBytes(32), name: 'test' },
    onEvent: ({ kind, detail }) => events.push(detail ?? kind),
    clock,
  })
  t.after(() => watcher.stop())
  await shown(service.name, (entity) => isActive(entity) && entity.tools_count === 1)
  const pass = async (ms) => {
    for (const endMs = clock.monotonicMs() + ms; clock.monotonicMs() < endMs;) {
      // The sweep and the cleanup of logins have a timer each. The third is set when a visit has ended.
      while (clock.pending < 3) await new Promise(setImmediate)
      clock.runNext(INTERVAL_MS)
    }
    assert.deepEqual(events, ['registered'])
  }
  return { pass, stop: () => watcher.stop() }
}

for (const announces of [true, false])
  test(`in an hour, the checks of a server ${announces ? 'with' : 'without'} a stream open no session`, {
    skip: withoutSdk,
  }, async (t) => {
    const server = await sdkServer({ announces })
    t.after(server.close)
    const { pass, stop } = await watched(t, { name: `hour-${announces}`, url: server.url })
    await pass(HOUR_MS)
    assert.ok(server.requests > HOUR_MS / INTERVAL_MS, `${server.requests} requests`)
    // The tools are read every 2.5 to 5 minutes.
    assert.ok(server.listings >= 12 && server.listings <= 26, `${server.listings} readings`)
    assert.equal(server.opened, announces ? 1 : server.listings)
    await stop()
    assert.equal(server.sessions.size, 0)
  })

test('with refresh: never, a server with one session is read once, and its user stays', {
  skip: withoutSdk,
}, async (t) => {
  const server = await sdkServer({ hasOneSession: true })
  t.after(server.close)
  const { pass } = await watched(t, { name: 'single', url: server.url, refresh: 'never' })
  const user = await connectUser(server.url)
  t.after(() => user.close())
  await pass(HOUR_MS)
  assert.deepEqual([server.opened, server.listings], [2, 1])
  assert.equal((await user.listTools()).tools.length, 1)
})

test('a user who takes the only session from the watcher keeps it until the refresh', {
  skip: withoutSdk,
}, async (t) => {
  const server = await sdkServer({ hasOneSession: true })
  t.after(server.close)
  const { pass } = await watched(t, { name: 'taken', url: server.url, refresh: '24h' })
  const user = await connectUser(server.url)
  t.after(() => user.close())
  await pass(HOUR_MS / 6)
  assert.equal((await user.listTools()).tools.length, 1)
})

/** Starts a server that takes its port as the last argument, and returns its URL once it listens. */
const started = async (t, program, args) => {
  const port = await freePort()
  const env = desk.environment
  const running = new Running(spawn(program, [...args, String(port)], { cwd: repoRoot, env }))
  t.after(() => {
    running.kill('SIGTERM')
    return running.ended
  })
  await until(60_000, `${program} listens`, async () => (await fetch(`http://127.0.0.1:${port}/none`)).status > 0)
  return { origin: `http://127.0.0.1:${port}`, running }
}

for (const [mode, path, flags] of [
  ['with sessions', '/mcp', ['--outputTransport', 'streamableHttp', '--stateful']],
  ['without sessions', '/mcp', ['--outputTransport', 'streamableHttp']],
])
  test(`checks start no process at supergateway ${mode}`, {
    skip: 'missing' in bridge && bridge.missing,
  }, async (t) => {
    const starts = desk.path(`${mode}.log`)
    writeFileSync(starts, '')
    const local = `echo >> '${starts}'; exec '${process.execPath}' test/watcher/support/local-server.mjs`
    const main = join(repoRoot, 'node_modules/.cache', BRIDGE, 'node_modules/supergateway/dist/index.js')
    const { origin } = await started(t, process.execPath, [main, '--stdio', local, ...flags, '--port'])
    const { pass, stop } = await watched(t, { name: `bridge ${mode}`, url: origin + path, refresh: '24h' })
    await pass(2 * INTERVAL_MS)
    const before = readFileSync(starts, 'utf8').length
    await pass(HOUR_MS / 6)
    assert.deepEqual([before > 0, readFileSync(starts, 'utf8').length], [true, before])
    await stop()
  })

const PYTHON_SERVER = `
import sys
from mcp.server.fastmcp import FastMCP
server = FastMCP("tides", port=int(sys.argv[1]), log_level="INFO")
@server.tool()
def high_water() -> str:
    return "noon"
server.run("streamable-http")`

test("checks open no session at a server of Python's SDK", async (t) => {
  const python = await pypiProgram('mcp-1')
  if ('missing' in python) return t.skip(python.missing)
  const { origin, running } = await started(t, python.program, ['-c', PYTHON_SERVER])
  const { pass, stop } = await watched(t, { name: 'python', url: `${origin}/mcp`, refresh: '24h' })
  const sessions = () => running.stderr.match(/Created new transport/g)?.length
  await pass(2 * INTERVAL_MS)
  const before = sessions()
  await pass(HOUR_MS / 6)
  assert.deepEqual([before > 0, sessions()], [true, before])
  await stop()
})
