/** End-to-end tests of `rollcall dev`, which `npm run cluster` starts. Each test starts on the data of the one before. */

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { atDesk, Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { freePortRange } from './support/free-port.ts'
import { ROLLCALL } from './support/node-process.ts'
import { until } from './support/wait.ts'

const SHOWN_MS = 60_000

const folder = mkdtempSync(join(tmpdir(), 'rollcall-cluster-e2e-'))
const data = join(folder, 'first')
mkdirSync(data)
const started: ChildProcess[] = []
after(() => {
  for (const child of started) child.kill('SIGTERM')
  rmSync(folder, { recursive: true, force: true })
})

/** The command that `npm run cluster` starts. Its processes take twice as long to start as those of the bundle. */
const CHECKOUT = 'packages/command/cli/bin/rollcall.js'

const startWith = (program: string, port: number, ...more: string[]) => {
  const flags = [program, 'dev']
  const options = ['--fast', '--no-open', '--data', data, '--http-port', `${port}`, '--mesh-port', `${port + 3}`]
  const child = spawn(process.execPath, [...flags, ...options, ...more], { cwd: repoRoot })
  started.push(child)
  const seen = { text: '' }
  child.stdout.setEncoding('utf8').on('data', (text: string) => (seen.text += text))
  child.stderr.setEncoding('utf8').on('data', (text: string) => (seen.text += text))
  const ended = once(child, 'close').then(([code]: (number | null)[]) => code)
  /** Waits until the output matches the pattern. Fails when the cluster exits first. */
  const shown = async (pattern: RegExp): Promise<void> => {
    const gone = ended.then(() => {
      if (!pattern.test(seen.text)) throw new Error(`no output matches ${pattern}; received:\n${seen.text}`)
    })
    const found = until(SHOWN_MS, String(pattern), async () => pattern.test(seen.text))
    await Promise.race([found, gone])
  }
  return { child, seen, ended, shown }
}

const startCluster = (port: number, ...more: string[]) => startWith(ROLLCALL, port, ...more)

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false
    throw error
  }
}

const pidsIn = (text: string): number[] => [...text.matchAll(/\(pid (\d+)\)/g)].map(([, pid]) => Number(pid))

/** Waits until the node lists exactly these services. */
const lists = (port: number, expected: readonly string[]) =>
  until(SHOWN_MS, 'the list of services', async () => {
    const { services } = await new RollcallClient({ registries: [`http://127.0.0.1:${port}`] }).services({
      implied: true,
    })
    const seen = services.map(({ title, state, counts }) => `${title} ${state} ${counts.total}`)
    assert.deepEqual(seen.sort(), expected)
    return true
  })

const SHOP = [
  'demo/checkout healthy 3',
  'dev/helpdesk healthy 1',
  'dev/inventory healthy 1',
  'dev/returns healthy 1',
  'dev/shipping healthy 1',
]

const CALLS = [
  ['inventory list_products', /"title":"Steel kettle/],
  ['inventory check_stock -d {"sku":"teapot"}', /^{"sku":"teapot","in_stock":0}$/m],
  ['inventory check_stock -d {"sku":"anvil"}', /validation error/i],
  ['shipping list_carriers', /"carrier":"express"/],
  ['shipping quote_parcel -d {"weight_kg":1.2}', /"standard","days":4,"price_eur":6}/],
  ['helpdesk list_articles', /"Warranty"/],
  ['helpdesk search_articles -d {"word":"Refund"}', /^\[{"title":"Returns"[^{]*$/],
  ['checkout list_payment_methods', /"card"/],
  ['demo/checkout price_order -d {"sku":"mug","quantity":2}', /"total_eur":28.56}/],
] as const

test('the shop is active on all three nodes, its tools answer, and Ctrl-C stops every process', async () => {
  const port = await freePortRange(6)
  const { child, seen, ended, shown } = startCluster(port)
  await shown(/^all 7 servers are registered on all 3 nodes$/m)
  await shown(/^all nodes have converged$/m)
  for (let node = 0; node < 3; node++) {
    const answer = await fetch(`http://127.0.0.1:${port + node}/v1/search?status=active`)
    const { total_found }: { total_found: number } = JSON.parse(await answer.text())
    assert.equal(total_found, 7)
  }
  await lists(port, SHOP)
  await atDesk(async (desk) => {
    const node = { ROLLCALL_REGISTRY_URL: `http://127.0.0.1:${port + 2}` }
    const environment = { ...node, ROLLCALL_TOKEN_FILE: join(data, 'editor.token') }
    const call = async (words, variables) => {
      const { stdout, stderr } = await desk.call(['call', ...words.split(' ')], variables)
      return stdout + stderr
    }
    await until(SHOWN_MS, 'all tunnels', async () => {
      const { services } = await new RollcallClient({ registries: [node.ROLLCALL_REGISTRY_URL] }).services({
        implied: true,
      })
      return services.every(({ calls }) => calls.callable)
    })
    for (const [words, answer] of CALLS) assert.match(await call(words, environment), answer)
    const { calls } = JSON.parse((await desk.call(['audit', 'log', '--calls', '--json'], environment)).stdout)
    assert.equal(calls.length, CALLS.length)
    assert.match(await call('inventory set_price', environment), /forbidden: .*has disabled the tool/)
    for (const words of ['inventory list_products', 'inventory set_price', 'returns hello'])
      assert.match(await call(words, node), /unauthenticated/)
    const question = await desk.call(['call', 'returns', 'I want my money back'], environment)
    assert.match(question.stdout, /^Which product/, question.stderr)
    const answer = await desk.call(
      ['call', 'returns', 'the mug', ...question.stderr.match(/--task|task_\w+/g)],
      environment,
    )
    assert.match(answer.stdout, /refund 12 EUR/)

    const ROLLCALL_SERVICE = readFileSync(join(data, 'checkout.secret'), 'utf8')
    const words = [
      ROLLCALL,
      'run',
      '--no-detect',
      '--url',
      node.ROLLCALL_REGISTRY_URL,
      '--token-file',
      join(data, 'checkout.token'),
    ]
    const instance = spawn(process.execPath, words, {
      cwd: desk.home,
      env: { ...desk.environment, ...node, ROLLCALL_SERVICE, TMPDIR: tmpdir() },
    })
    started.push(instance)
    await lists(port, SHOP.with(0, 'demo/checkout healthy 4'))
    instance.kill('SIGTERM')
    await once(instance, 'exit')
  })
  assert.match(seen.text, /^agents with Zynd's SDKs .* without --fast/m)
  const pids = pidsIn(seen.text)
  assert.equal(pids.length, 10)
  child.kill('SIGINT')
  assert.equal(await ended, 0)
  assert.deepEqual(pids.filter(isRunning), [])
  assert.match(seen.text, /stopping …\n$/)
})

test('--agents starts numbered agents beside the stopped shop, and fewer nodes than before converge', async () => {
  const port = await freePortRange(6)
  const numbered = startWith(CHECKOUT, port, '--nodes', '1', '--agents', '2', '--instances', '0')
  await numbered.shown(/^all 2 servers are registered on the node$/m)
  await numbered.shown(/^all nodes have converged$/m)
  await lists(port, [
    'agent-1 healthy 1',
    'agent-2 healthy 1',
    ...SHOP.map((line) => line.replace(/healthy \d/, 'stopped 0')),
  ])
  process.kill(Number(/^agent-2 +\(pid (\d+)\)/m.exec(numbered.seen.text)?.[1]), 'SIGKILL')
  await numbered.shown(/^agent-2 ended unexpectedly/m)
  numbered.child.kill('SIGINT')
  await numbered.ended
  assert.deepEqual(pidsIn(numbered.seen.text).filter(isRunning), [])
})

test('the next start lists no numbered agent, not even a killed one; a killed instance is suspect; a killed node is reported and makes the exit code 1', async () => {
  const port = await freePortRange(6)
  const { child, seen, ended, shown } = startCluster(port, '--nodes', '2')
  await shown(/^all 7 servers are registered on all 2 nodes$/m)
  await shown(/^all nodes have converged$/m)
  await lists(port, SHOP)
  process.kill(Number(/lose an instance: kill -9 (\d+)$/m.exec(seen.text)?.[1]), 'SIGKILL')
  await shown(/^To restart it: ROLLCALL_SERVICE=\$\(cat \S+checkout.secret\) npx rollcall run /m)
  // On a busy machine, the threshold can pass before the table is drawn again.
  await shown(/^checkout +zns:\w+…( +(suspect|failed)){2}$/m)
  const [second] = pidsIn(seen.text).slice(1)
  assert.ok(second !== undefined)
  process.kill(second, 'SIGKILL')
  await shown(/^node-2 ended unexpectedly \(signal SIGKILL\)/m)
  await shown(/^To restart it: npx rollcall node start --name node-2 /m)
  await shown(/^1 of 2 nodes not responding$/m)
  child.kill('SIGTERM')
  assert.equal(await ended, 1)
  assert.doesNotMatch(seen.text, /^inventory .*stopped/m, 'the table leaves out the instances of the first start')
})

test('Ctrl-C at a terminal is a clean stop also while the teams are created', async () => {
  const [port, own] = [await freePortRange(6), join(folder, 'interrupted')]
  const words = `dev --nodes 1 --no-open --data ${own} --http-port ${port} --mesh-port ${port + 3}`
  const demo = new Running(spawn(process.execPath, [ROLLCALL, ...words.split(' ')], { detached: true }))
  started.push(demo.child)
  await until(SHOWN_MS, 'the node', async () =>
    (await fetch(`http://127.0.0.1:${port}/v1/teams`).then((one) => one.text())).includes('"dev"'),
  )
  process.kill(-demo.child.pid, 'SIGINT')
  const { code, stderr } = await demo.ended
  assert.deepEqual([code, stderr], [0, ''])
})

test('a cluster of only instances says when they are listed, the error lists busy ports and options for a second cluster, and --fresh removes only the data of earlier runs', async () => {
  const port = await freePortRange(6)
  const only = startCluster(port, '--nodes', '1', '--agents', '0', '--instances', '2', '--fresh')
  writeFileSync(join(data, 'mine.txt'), 'kept')
  mkdirSync(join(data, 'logs'), { recursive: true })
  writeFileSync(join(data, 'logs/mine.log'), 'kept')
  mkdirSync(join(data, 'node-9'), { recursive: true })
  await only.shown(/^all 2 servers are registered on the node$/m)
  await only.shown(/^all nodes have converged$/m)
  const other = startCluster(port, '--nodes', '1')
  assert.equal(await other.ended, 1)
  assert.match(other.seen.text, new RegExp(`: ports ${port}, ${port + 3} already in use, perhaps by another cluster`))
  const [advice] = /--http-port [^`]*/.exec(other.seen.text) ?? assert.fail(other.seen.text)
  const beside = startCluster(port, '--nodes', '1', '--agents', '0', ...advice.split(' '))
  await beside.shown(/^all nodes have converged$/m)
  beside.child.kill('SIGINT')
  assert.equal(await beside.ended, 0)
  only.child.kill('SIGINT')
  assert.equal(await only.ended, 0)
  const again = startCluster(port, '--nodes', '1', '--agents', '0', '--fresh')
  await again.shown(/^all nodes have converged$/m)
  again.child.kill('SIGINT')
  assert.equal(await again.ended, 0)
  assert.deepEqual(
    ['mine.txt', 'logs/mine.log', 'node-9', 'agent-inventory'].map((name) => existsSync(join(data, name))),
    [true, true, false, false],
  )
  assert.ok(!existsSync(join(data, '.gitignore')), 'a folder of the user stays visible to git')
})
