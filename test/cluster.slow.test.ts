/** Unit tests of `rollcall dev`; test/e2e/cluster.slow.test.ts runs it. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { atDesk } from '../packages/command/cli/test/command.ts'
import { Child } from '../packages/command/dev/src/child.ts'
import { listingOf } from '../packages/command/dev/src/listing.ts'
import { busyPorts, optionsBeside } from '../packages/command/dev/src/ports.ts'
import { type NodeReport, Screen, tableLines } from '../packages/command/dev/src/view.ts'
import { until } from './e2e/support/wait.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-cluster-'))
after(() => rmSync(folder, { recursive: true }))

describe('options', () => {
  test('have the documented defaults', () =>
    atDesk(async (desk) => {
      const { stdout } = await desk.call(['dev', '--help'])
      const defaults = [...stdout.matchAll(/\(default:\s+([^),\s]+)[,)]/g)].map(([, value]) => value)
      assert.deepEqual(defaults, ['3', '3', '".data/cluster"', '8081', '9001', '$ROLLCALL_TOKEN'])
    }))

  test('are rejected with the value and the allowed range', () =>
    atDesk(async (desk) => {
      for (const [words, message] of [
        ['--nodes 21', /'21' is invalid. Expected an integer from 1 to 20/],
        ['--agents=-1', /'-1' is invalid/],
        ['--http-port 65534', /invalid --http-port 65534: expected at most 65533 for 3 nodes/],
        ['--http-port 9003', /--http-port 9003 and --mesh-port 9001 overlap/],
        ['--data=', /invalid --data/],
        ['--nodez', /unknown option '--nodez'/],
      ] as const) {
        const { code, stderr } = await desk.call(['dev', ...words.split(' ')])
        assert.equal(code, 2, words)
        assert.match(stderr, message)
      }
    }))
})

test('optionsBeside names free ports and another data directory', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const options = await optionsBeside({ nodes: 1, httpPort: port - 10, meshPort: port - 9, dataDir: 'data/' })
  server.close()
  const [, http, mesh, number] =
    /^--http-port (\d+) --mesh-port (\d+) --data data-(\d)$/.exec(options)?.map(Number) ?? assert.fail(options)
  assert.ok(http !== undefined && http > port && number !== undefined && number > 2)
  assert.equal(mesh, http + 1)
})

test('busyPorts returns ports that are in use', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  assert.deepEqual(await busyPorts([port]), [port])
  server.close()
  await once(server, 'close')
  assert.deepEqual(await busyPorts([port]), [])
})

const report = (statuses: Record<string, string>, change: Partial<NodeReport> = {}): NodeReport => ({
  entities: new Map(Object.entries(statuses).map(([name, status]) => [`zns:${name}`, { name, status }])),
  counts: { active: 0, inactive: 0 },
  converged: true,
  reasons: [],
  ...change,
})

describe('the table', () => {
  test('has a row per entity, a column per node and a line about convergence', () => {
    const reports = [report({ 'agent-10': 'active', 'agent-2': 'inactive' }), report({ 'agent-2': 'inactive' })]
    assert.deepEqual(tableLines(['node-1', 'node-2'], reports), [
      'service   instance      node-1    node-2',
      'agent-2   zns:agent-2   inactive  inactive',
      'agent-10  zns:agent-10  active    –',
      'all nodes have converged',
    ])
  })

  test('shows why nodes have not converged and how many are not responding', () => {
    const differs = report({}, { converged: false, reasons: ['the digest of node-2 differs'] })
    assert.equal(tableLines(['a'], [differs]).at(-1), 'nodes have not converged: the digest of node-2 differs')
    assert.equal(tableLines(['a', 'b'], [differs, undefined]).at(-1), '1 of 2 nodes not responding')
    assert.equal(tableLines(['a'], [differs], { isJoining: true }).at(-1), 'joining …')
  })

  test('does not read as ready while servers are missing', () => {
    assert.equal(tableLines(['a'], [report({})], { isWaiting: true }).at(-1), 'waiting for the servers …')
  })

  test('counts the entities that do not fit, and shows those first that are not active everywhere', () => {
    const statuses = { a: 'active', b: 'active', c: 'active', d: 'inactive' }
    const reports = [
      report(statuses, { counts: { active: 103, inactive: 3 } }),
      report({ ...statuses, d: 'active' }, { counts: { active: 106, inactive: 0 } }),
      undefined,
    ]
    assert.deepEqual(tableLines(['node-1', 'node-2', 'node-3'], reports, { rowsMax: 3 }).slice(1, -1), [
      'd             zns:d     inactive            active       ?',
      'a             zns:a     active              active       ?',
      'and 104 more            102 running, 2 not  104 running  ?',
    ])
  })
})

describe('the listing', () => {
  const nodeWith = (...entities) => report({}, { entities: new Map(entities.map((one, at) => [`zns:${at}`, one])) })
  const lineOf = (reports, expected = {}) =>
    listingOf(reports, { servers: 2, instances: 0, withTools: 0, startedAtMs: 2_000, ...expected }).line
  const active = { status: 'active', heardAtMs: 3_000 }

  test('waits until every server is active on every node', () => {
    const both = nodeWith(active, active)
    assert.equal(lineOf([both, both]), 'all 2 servers are registered on all 2 nodes')
    assert.equal(lineOf([both, nodeWith(active, { status: 'inactive' })]), undefined)
    assert.equal(lineOf([both, undefined]), undefined)
  })

  test('counts what an earlier start has left once any node has heard of it again', () => {
    const left = nodeWith(active, { ...active, heardAtMs: 1_000 })
    assert.equal(lineOf([left, left]), undefined)
    assert.equal(lineOf([left, nodeWith(active, active)]), 'all 2 servers are registered on all 2 nodes')
  })

  test('does not take the instance of somebody else for an imported server', () => {
    const watched = { ...active, isWatched: true }
    assert.equal(lineOf([nodeWith(watched, active)], { areWatched: true }), undefined)
    assert.equal(lineOf([nodeWith(watched, watched)], { areWatched: true }), 'all 2 servers are registered on the node')
  })

  test('does not wait for a server whose watcher has named a cause', () => {
    const failed = { status: 'inactive', heardAtMs: 3_000, failure: 'it exited', isWatched: true }
    assert.equal(lineOf([nodeWith(active, failed)]), 'servers registered on the node: 1 of 2')
  })

  test('ends the wait when it takes too long, without hiding a result', () => {
    const late = { isOverdue: true }
    assert.match(lineOf([nodeWith(active)], late), /^not all servers are registered after 60 s; /)
    assert.equal(lineOf([nodeWith(active, active)], late), 'all 2 servers are registered on the node')
  })

  test('counts the instances of the demo service among the servers', () => {
    assert.equal(
      lineOf([nodeWith(active, active)], { servers: 1, instances: 1 }),
      'all 2 servers are registered on the node',
    )
  })

  test('waits for tools, which can follow the first heartbeat', () => {
    const expected = { servers: 1, withTools: 1 }
    assert.equal(lineOf([nodeWith({ ...active, hasTools: true })], expected), 'the server is registered on the node')
    assert.equal(lineOf([nodeWith(active)], expected), undefined)
  })
})

describe('the screen', () => {
  const recorded = (terminal: { isTTY: boolean; columns?: number; rows?: number }) => {
    const written: string[] = []
    return { written, screen: new Screen({ ...terminal, write: (text) => written.push(text) }) }
  }

  test('redraws in place on a terminal and keeps permanent lines above', () => {
    const { written, screen } = recorded({ isTTY: true })
    screen.draw(['a', 'b'])
    screen.draw(['c'])
    screen.print('news')
    assert.deepEqual(written, ['a\nb\n', '\r\u001b[2A\u001b[Jc\n', '\r\u001b[1A\u001b[Jnews\nc\n'])
  })

  test('leaves the upper half of a terminal to messages', () => {
    assert.equal(recorded({ isTTY: true, rows: 24 }).screen.rowsMax, 10)
    assert.equal(recorded({ isTTY: false }).screen.rowsMax, Number.POSITIVE_INFINITY)
  })

  test('truncates lines that would wrap or scroll', () => {
    const { written, screen } = recorded({ isTTY: true, columns: 8, rows: 6 })
    screen.draw(['0123456789', 'b', 'c', 'd', 'e', 'f', 'last'])
    assert.equal(written.join(''), '012345…\nb\nc\n… 3 more lines\nlast\n')
  })

  test('writes only new lines if the output is not a terminal', () => {
    const { written, screen } = recorded({ isTTY: false })
    screen.draw(['head', 'agent active'])
    screen.draw(['head', 'agent active'])
    screen.draw(['head', 'agent inactive'])
    assert.deepEqual(written, ['head\nagent active\n', 'agent inactive\n'])
  })
})

describe('a child process', () => {
  const child = (code: string, exits: string[]): Child =>
    new Child({
      name: 'child',
      args: ['-e', code],
      env: process.env,
      logFile: join(folder, `${exits.length}-${code.length}.log`),
      onUnexpectedExit: ({ ended }) => exits.push(String(ended)),
    })
  const logged = async (one: Child, word: string): Promise<void> => {
    await until(10_000, word, async () => one.tail().join('').includes(word))
  }

  test('does not report an exit after stop', async () => {
    const exits: string[] = []
    const one = child('process.on("disconnect", () => process.exit(3)); console.log("up")', exits)
    await logged(one, 'up')
    assert.equal(await one.stop(10_000), false)
    assert.equal(one.ended, 'exit code 3')
    assert.deepEqual(exits, [])
  })

  test('is killed if it does not stop, and stop returns true', async () => {
    const one = child('process.on("SIGTERM", () => {}); setInterval(() => {}, 1000); console.log("deaf")', [])
    await logged(one, 'deaf')
    assert.equal(await one.stop(50), true)
    assert.equal(one.ended, 'signal SIGKILL')
  })

  test('reports an unexpected exit and returns the last lines of its log', async () => {
    const exits: string[] = []
    const one = child('console.log("farewell"); process.exitCode = 7', exits)
    await until(10_000, 'an exit', async () => exits.length > 0)
    assert.deepEqual(exits, ['exit code 7'])
    assert.deepEqual(one.tail(), ['farewell'])
    assert.equal(await one.stop(1), false)
  })
})
