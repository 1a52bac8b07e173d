/** A watcher keeps its entries under any host name, and they can be removed when it is gone for good. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import { ManualClock } from '@rollcall/testkit'
import { Watcher } from '../../packages/calls/watcher/src/loop/watcher.ts'
import { fixedSource } from '../../packages/calls/watcher/src/sources/fixed.ts'
import { targetOf } from '../../packages/calls/watcher/src/sources/program.ts'
import { until } from '../e2e/support/wait.ts'
import { mockEngine } from './support/mock-engine.ts'
import { isActive, startRegistry } from './support/registry.ts'

const { node, newDesk, named, shown } = await startRegistry()

const onHost = (name) => {
  const patch = `import os from 'node:os'; import module from 'node:module'; os.hostname = () => '${name}'; module.syncBuiltinESMExports()`
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(patch)}` }
}

/** Returns a desk with a file of one service, and a function that starts its watcher. */
const fleetOf = async (name) => {
  const desk = await newDesk()
  writeFileSync(desk.path('services.yaml'), `services: [{ name: ${name}, transport: stdio }]\n`)
  const start = (host, ...more) => desk.start(['run', '--file', desk.path('services.yaml'), ...more], onHost(host))
  return { desk, start }
}

const end = async (watcher, signal) => {
  watcher.kill(signal)
  await watcher.ended
}

const counted = (name, count) => until(60_000, `${count} of ${name}`, async () => (await named(name)).length === count)

test('H2: a URL on loopback is one instance for two watchers on one machine, and two on two machines', async () => {
  const patch = `import fs from 'node:fs'; import module from 'node:module'; const read = fs.readlinkSync
    fs.readlinkSync = (path, ...rest) => path === '/proc/self/ns/net' ? 'net:[1]' : read(path, ...rest); module.syncBuiltinESMExports()`
  const elsewhere = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(patch)}` }
  for (const [at, [variables, instances]] of [
    [{}, 1],
    [{}, 1],
    [elsewhere, 2],
  ].entries()) {
    const desk = await newDesk()
    writeFileSync(desk.path('services.yaml'), `services: [{ name: local, url: '${node.url}/ready' }]\n`)
    desk.start(['run', '--file', desk.path('services.yaml')], variables)
    await until(60_000, `watcher ${at}`, async () => (await named('local')).filter(isActive).length === at + 1)
    assert.equal((await (await fetch(`${node.url}/v1/services/local`)).json()).counts.total, instances)
  }
})

describe('the identity of a watcher', { concurrency: true }, () => {
  for (const signal of ['SIGTERM', 'SIGKILL'])
    test(`outlives its host name after ${signal}`, async () => {
      const { start } = await fleetOf(signal)
      const first = start('first')
      const before = await shown(signal, isActive)
      await end(first, signal)
      await start('second').printed(/first watches 1 instance/)
      const after = await shown(signal, (entity) => isActive(entity) && !entity.suspect)
      assert.deepEqual([after.entity_id, after.observed_by], [before.entity_id, 'first'])
    })

  test('differs from that of another one that runs with the same key file', async () => {
    const { start } = await fleetOf('shared')
    start('east')
    await shown('shared', isActive)
    start('west')
    await counted('shared', 2)
    assert.deepEqual((await named('shared')).map(({ observed_by: by }) => by).sort(), ['east', 'west'])
  })

  test('returns to the first process when a second one, started by mistake, ends', async () => {
    const { start } = await fleetOf('twice')
    const first = start('same')
    await shown('twice', isActive)
    const second = start('same')
    await first.printed(/another watcher has this key and name/)
    await end(second, 'SIGINT')
    await shown('twice', (entity) => !isActive(entity))
    await shown('twice', isActive)
  })

  test('is left to a watcher in a copy of its folder for as long as that one runs', async (t) => {
    const identity = { seed: randomBytes(32), name: 'same' }
    const start = (path, clock) => {
      const problems = []
      const watcher = new Watcher({
        registry: { registries: [node.url] },
        sources: [
          fixedSource(path, [
            targetOf({ name: 'copied', transport: 'stdio', summary: path }),
            { ...targetOf({ name: 'dead', url: node.url, summary: path }), down: 'it crashed', end: 'crashed' },
          ]),
        ],
        identity,
        onEvent: ({ kind, detail }) => kind === 'problem' && problems.push(detail),
        clock,
      })
      t.after(() => watcher.stop())
      return { watcher, problems }
    }
    const listedBy = (path) => shown('copied', (entity) => isActive(entity) && entity.summary === path)
    const clock = new ManualClock()
    const original = start('original', clock)
    await listedBy('original')
    const copy = start('copy')
    await until(60_000, 'the original has noticed the copy', async () => original.problems.length > 0)
    // Each step starts a sweep. All of them are shorter than the time after which the original tries anyway.
    for (let sweeps = 0; sweeps < 20; sweeps++) {
      clock.advance(10_000)
      await listedBy('copy')
    }
    assert.deepEqual(copy.problems, [])
    await shown('dead', ({ summary }) => summary === 'copy')
    await copy.watcher.stop()
    await shown('copied', (entity) => {
      clock.advance(10_000)
      return isActive(entity) && entity.summary === 'original'
    })
    await shown('dead', ({ summary, state }) => {
      clock.advance(1_000)
      return summary === 'original' && state === 'failed'
    })
  })

  test('outlives the name of its Docker engine, and is not that of another engine', async (t) => {
    const desk = await newDesk()
    const engine = await mockEngine(desk.path('docker.sock'))
    t.after(engine.close)
    const nameAt = async (info) => {
      Object.assign(engine.info, info)
      const watcher = desk.start(['run', '--docker'], { DOCKER_HOST: engine.host })
      await watcher.printed(/watches/)
      await end(watcher, 'SIGTERM')
      return /(\S+) watches/.exec(watcher.stderr)[1]
    }
    assert.equal(await nameAt({ Name: 'one', ID: 'first' }), 'one')
    assert.equal(await nameAt({ Name: 'renamed', ID: 'first' }), 'one')
    assert.equal(await nameAt({ Name: 'two', ID: 'second' }), 'two')
  })

  test('its key deregisters its entries, but not while it runs', async () => {
    const { desk, start } = await fleetOf('retired')
    const watcher = start('leaving')
    await shown('retired', isActive)
    assert.match((await desk.call(['deregister', '--watcher'])).stderr, /leaving still sends heartbeats/)
    await end(watcher, 'SIGTERM')
    await shown('retired', (entity) => !isActive(entity))
    assert.equal(
      (await desk.call(['deregister', '--watcher'])).stdout,
      'deregistered 1 instance of the watcher leaving\n',
    )
    await counted('retired', 0)
  })

  test('its key also deregisters its entries if it was stopped before its first heartbeat', async (t) => {
    const withoutSockets = createServer((asked, answer) => {
      const { url, method, headers } = asked
      const passed = request(node.url + url, { method, headers }, (got) =>
        got.pipe(answer.writeHead(got.statusCode, got.headers)),
      )
      asked.pipe(passed.on('error', () => answer.destroy()))
    }).on('upgrade', (_, socket) => socket.destroy())
    await once(withoutSockets.listen(0, '127.0.0.1'), 'listening')
    t.after(() => withoutSockets.close().closeAllConnections())
    const { desk, start } = await fleetOf('brief')
    const watcher = start('hasty', '--registry', `http://127.0.0.1:${withoutSockets.address().port}`)
    await counted('brief', 1)
    await until(
      60_000,
      'the watcher',
      async () => (await (await fetch(`${node.url}/v1/watchers?name=hasty`)).json()).total > 0,
    )
    await end(watcher, 'SIGTERM')
    const { stdout, stderr } = await desk.call(['deregister', '--watcher'])
    assert.equal(stdout + stderr, 'deregistered 1 instance of the watcher hasty\n')
  })

  test('the operator removes its entries when its machine and its key are gone', async () => {
    const [{ start }, other, operator] = await Promise.all([fleetOf('orphan'), fleetOf('bystander'), newDesk()])
    const [watcher, bystander] = [start('burned'), other.start('spared')]
    await Promise.all([shown('orphan', isActive), shown('bystander', isActive)])
    await Promise.all([end(watcher, 'SIGKILL'), end(bystander, 'SIGTERM')])
    await shown('orphan', (entity) => entity.suspect || !isActive(entity))
    const key = { ROLLCALL_MESH_CLUSTER_KEY_FILE: join(dirname(node.dataDir), 'cluster.key') }
    const { stdout, stderr } = await operator.call(['remove', '--watcher', 'burned'], key)
    assert.equal(stdout, 'removed 1 instance of the watcher burned\n', stderr)
    await counted('orphan', 0)
    await counted('bystander', 1)
  })
})
