/** `rollcall audit verify` finds the witnesses of a chain in a private cluster, or says why it has none. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { after, before, test } from 'node:test'
import type { RunningNode } from '@rollcall/node'
import { LocalCluster } from '../access/local-cluster.ts'
import { freePort } from './support/free-port.ts'
import { until } from './support/wait.ts'

const cluster = new LocalCluster()
/** Stands for an address that only the network of the nodes can reach. */
const deadEnd = createServer((socket) => socket.destroy())
let [a, b, c] = [] as unknown as [RunningNode, RunningNode, RunningNode]
/** The URL that `c` announces, and the one at which it answers. */
let [innerUrl, outerUrl] = ['', '']
let token: string

const PRIVATE = ['access.read=token', 'sync.interval_seconds=2']

const verify = (options: string): ReturnType<LocalCluster['command']> =>
  cluster.command(`audit verify ${options}`, { ROLLCALL_TOKEN: token })

before(async () => {
  await once(deadEnd.listen(0, '127.0.0.1'), 'listening')
  innerUrl = `http://127.0.0.1:${(deadEnd.address() as AddressInfo).port}`
  a = await cluster.start('a', PRIVATE)
  b = await cluster.start('b', PRIVATE)
  outerUrl = `http://127.0.0.1:${await freePort()}`
  c = await cluster.start('c', [...PRIVATE, `http.public_url=${innerUrl}`], new URL(outerUrl).host)
  // A node is also healthy before it has heard of the last one.
  await until(30_000, 'all three nodes, and their features', async () => {
    const { healthy, nodes } = a.registry.cluster.view()
    return healthy && nodes.length === 3
  })
})
after(() => Promise.all([cluster.clear(), deadEnd.close()]))

test('A1: the chain of a new node has only the admissions of its peers, and is ok', async () => {
  // A node can know a peer by gossip before it is connected to it.
  const { value } = await until(30_000, 'both witnesses', async () => {
    const report = await a.registry.audit.verify()
    return report.witnesses.length === 2 && report
  })
  assert.deepEqual([value.result, value.length], ['ok', 2])
})

test('A1: without a witness, the command names each node that it could not ask, and the remedy', async () => {
  token = await cluster.mint('--scope search')
  await until(30_000, 'remembered heads', async () =>
    [a, b, c].every(({ registry }) => registry.cluster.view().nodes.every(({ auditHead }) => auditHead !== undefined)),
  )
  const { code, stdout } = await verify(`--registry ${a.url}`)
  assert.equal(code, 1)
  assert.match(stdout, /^a +tail_unwitnessed/m)
  assert.ok(
    stdout.includes(
      `b needs a token, which goes only to URLs that you name: pass --registry ${a.url} --registry ${b.url}`,
    ),
    stdout,
  )
  assert.ok(stdout.includes(`c does not answer at ${innerUrl}`), stdout)
  assert.match(stdout, /pass --registry for each node, with a URL at which it answers/)
  const { nodes } = JSON.parse((await verify(`--registry ${a.url} --json`)).stdout)
  assert.equal(nodes[0].advice.length, 2)
})

test('A1: the remedy works, also after a restart of the witness', async () => {
  await cluster.stop(b)
  b = await cluster.start('b', PRIVATE)
  for (const witness of [b.url, outerUrl]) {
    assert.equal((await verify(`--registry ${a.url} --registry ${witness}`)).code, 0)
  }
})

test('A1: a node that --node names gets the token', async () => {
  const { code, stdout } = await verify(`--registry ${a.url} --node ${outerUrl}`)
  assert.equal(code, 0, stdout)
  assert.match(stdout, /^c +ok +\d+ +- +a +ok/m)
})

test('with --all-nodes, a node that cannot be asked has a remedy', async () => {
  const { stdout } = await verify(`--registry ${a.url} --registry ${b.url} --all-nodes`)
  assert.match(stdout, /^a +ok/m)
  assert.match(
    stdout,
    /^ {2}c does not answer at .*: start it. If it is running, pass --registry for each node, with a URL at which it answers/m,
  )
})
