/** Works through docs/operating.md and docs/runbooks.md with their own commands, on nodes that have the described problems. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { withOpenAccess } from '@rollcall/testkit'
import type { Running } from '../../packages/command/cli/test/command.ts'
import { SingleNodeAgent } from './support/beating.ts'
import { hasConverged, stateOf } from './support/cluster-view.ts'
import { freePort } from './support/free-port.ts'
import { Machine, PAGE } from './support/guide.ts'
import { FAST, NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { ZyndAgent } from './support/zynd-agent.ts'

/** The file in the data directory, instead of the one with the token for tests. */
const OWN_TOKENS = 'security.admin_token_file='
const TOKEN = 'ROLLCALL_ADMIN_TOKEN'
const REGISTRY = 'ROLLCALL_REGISTRY_URL'

const FAST_ENVIRONMENT = Object.fromEntries(
  withOpenAccess(FAST)
    .map((setting) => setting.split('='))
    .map(([key = '', value = '']) => [`ROLLCALL_${key.replace('.', '_').toUpperCase()}`, value]),
)

const machines: Machine[] = []
const nodes: NodeProcess[] = []

/** Like `test`, and ends the nodes afterwards: they would take processor time during all later tests. */
const scenario = (title: string, work: (t: TestContext) => Promise<void>) =>
  test(title, async (t) => {
    t.after(async () => {
      for (const node of nodes.splice(0)) await node.kill()
      for (const machine of machines.splice(0)) await machine.clear()
    })
    await work(t)
  })

const newMachine = (): Machine => {
  const machine = new Machine(FAST_ENVIRONMENT)
  machines.push(machine)
  return machine
}

/** Starts a node in `./data`, by default a new cluster. Resolves when it is ready. */
const nodeIn = async (
  machine: Machine,
  init: { readonly name?: string; readonly join?: readonly string[]; readonly settings?: readonly string[] } = {},
): Promise<NodeProcess> => {
  const settings = [OWN_TOKENS, ...FAST, ...(init.settings ?? [])]
  const node = new NodeProcess({ name: 'node-a', join: [], ...init, settings, dataDir: join(machine.folder, 'data') })
  nodes.push(node)
  await node.start()
  await node.ready()
  machine.set(REGISTRY, node.url)
  return node
}

const onLoopback = async (http) => `127.0.0.1 --http ${http} --mesh 127.0.0.1:${await freePort()}`

/** Invites a node, which reaches the first one at `address`, and starts it on its machine. */
const addNode = async (first: Machine, address: string, machine: Machine, name: string): Promise<Running> => {
  const invitation = await first.run('rollcall cluster invite', { 'node-a.example.org': address })
  const http = `127.0.0.1:${await freePort()}`
  const running = machine.start(`ROLLCALL_JOIN=… rollcall node start --name ${name}`, {
    '…': invitation,
    [`${name}.example.org`]: await onLoopback(http),
  })
  machine.set(REGISTRY, `http://${http}`)
  await running.printed(/started: API/)
  return running
}

scenario('an operator adds, backs up, restores and replaces nodes', async () => {
  const [a, b, c] = [newMachine(), newMachine(), newMachine()]
  const first = await nodeIn(a)
  const second = await addNode(a, first.mesh, b, 'node-b')
  await addNode(a, first.mesh, c, 'edge-a')
  await until(20_000, 'converged', () => hasConverged(first.url, 3))
  assert.match(await a.shell('rollcall node peers'), /node-b[\s\S]*edge-a|edge-a[\s\S]*node-b/)

  a.set(TOKEN, await a.run('rollcall token mint --note'))
  await a.run('rollcall backup')
  await a.run('rollcall token mint --scope read')
  const metrics = `curl --fail --silent --header "Authorization: Bearer $(cat rollcall.token)" $${REGISTRY}/metrics`
  assert.match(await a.shell(metrics), /^rollcall_ready 1$/m)

  await a.run('rollcall node drain', { 'http://node-a.example.org:8081': first.url })
  await first.kill('SIGTERM')
  a.set(REGISTRY, await b.shell(`echo $${REGISTRY}`))
  await a.run('rollcall cluster remove node-a')
  const url = await b.shell(`echo $${REGISTRY}`)
  await until(10_000, 'removed', async () => (await stateOf(url, first.nodeId)) === undefined)
  await until(20_000, 'converged without the removed node', () => hasConverged(url, 2))

  second.kill('SIGTERM')
  await second.ended
  await a.run('rollcall restore', { 'rollcall-2026-01-31.backup': '*.backup' })
})

scenario('an operator starts a cluster', async (t) => {
  const a = newMachine()
  const http = `127.0.0.1:${await freePort()}`
  const url = `http://${http}`
  const addresses = { 'node-a.example.org': await onLoopback(http) }
  const node = a.start('rollcall node start --name node-a', addresses)
  await node.printed(/started: API/)
  await until(20_000, 'converged', () => hasConverged(url, 1))
  await a.shell('test -f data/cluster.key')
  a.set(REGISTRY, url)
  await a.run('rollcall team create payments --data .', { '--data .': '--data data' })

  await t.test('an operator finds out why an agent is not active', async () => {
    const agent = new ZyndAgent('weather')
    assert.equal((await agent.register(url)).status, 201)
    const beating = new SingleNodeAgent(agent, { url })
    await until(20_000, 'active', async () => (await agent.status(url)) === 'active')
    await beating.stop()
    await until(40_000, 'inactive', async () => (await agent.status(url)) === 'inactive')
    const { stdout } = await a.start('rollcall doctor weather').ended
    assert.match(stdout, /not running/)
    assert.match(await a.run('rollcall history weather'), /silence/)
  })

  await t.test('an operator finds out why a node does not become ready', async () => {
    const b = newMachine()
    const [, mesh] = /, mesh (\S+\/p2p\/\w+)/.exec(node.stdout + node.stderr) ?? assert.fail(node.stdout)
    const lost = await addNode(a, `127.0.0.1:${await freePort()}`, b, 'node-b')
    const [, reason] = /^ready +no: ([^;]+)/m.exec(await b.shell('! rollcall node status')) ?? []
    assert.ok(PAGE.includes(`| ${reason} `), `the page explains: ${reason}`)
    await lost.printed(/dial failed/)
    lost.kill('SIGTERM')
    await lost.ended
    await nodeIn(b, { name: 'node-b', join: [mesh] })
  })
})

scenario('an operator makes room on a full node, bans a stranger and registers a developer', async () => {
  const a = newMachine()
  const { url } = await nodeIn(a, { settings: ['limits.entities=10'] })
  const [gone, spam, late] = [new ZyndAgent('gone'), new ZyndAgent('spam-agent'), new ZyndAgent('late')]
  for (const agent of [gone, spam]) assert.equal((await agent.register(url)).status, 201)
  assert.equal((await gone.deregister(url)).status, 200)
  for (let i = 0; i < 10; i++) await new ZyndAgent(`unused ${i}`).register(url)
  assert.equal((await late.register(url)).body.error, 'registry_full')

  await a.run('rollcall remove --deregistered', { '1d': '0s' })
  await a.run('rollcall remove --inactive', { '30d': '0s' })
  await a.run('rollcall remove --unused', { '10m': '0s' })
  // The node removes entries in batches and then notices that it has room.
  await until(10_000, 'room on the node', async () => (await late.register(url)).status === 201)

  assert.equal((await spam.register(url)).status, 201)
  await a.run('rollcall ban spam-agent')
  assert.equal((await spam.register(url)).status, 403)

  await a.shell('rollcall --key .zynd/developer.json keys new')
  await a.run('rollcall --key ~/.zynd/developer.json developer register')
  assert.match(await a.shell('rollcall --key .zynd/developer.json developer show'), /ada-labs/)
})

scenario('an operator replaces the cluster key', async () => {
  const a = newMachine()
  const node = await nodeIn(a)
  const mint = async (scope) => JSON.parse(await a.shell(`rollcall token mint --cluster --scope ${scope} --json`))
  const [leavers, onCall] = [await mint('search'), await mint('admin')]
  assert.match(await a.run('rollcall cluster rekey --data ./data'), /Nothing was written/)
  await a.run('rollcall cluster rekey --data ./data --without', {
    '9c1d52e0a7f3': leavers.id,
    '4f0c9a1e77b2': onCall.id,
  })
  await a.shell('cp new/handover new/cluster.key data')
  await node.kill('SIGTERM')
  await (await node.start()).ready()
  assert.equal((await a.shell('rollcall token list --cluster -q')).trim(), onCall.id)
})

test('the tests above run every command of the pages', () => assert.deepEqual(Machine.missed, []))
