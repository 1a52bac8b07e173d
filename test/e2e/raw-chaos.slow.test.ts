import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chaos } from './support/chaos.ts'
import { Cluster, type NodeProcess } from './support/node-process.ts'
import { ZyndAgent } from './support/zynd-agent.ts'

const SEEDS = Array.from({ length: 8 }, (_, at) => at + 1)
const CONNECTIONS_PER_SEED = 60

let cluster: Cluster
let node: NodeProcess
const agent = new ZyndAgent('among chaos')

before(async () => {
  cluster = await Cluster.start(1)
  node = cluster.node(0)
  assert.equal((await agent.register(node.url)).status, 201)
})

after(() => cluster?.stop())

/** Sends random data on several connections at once and checks that the node keeps running and logs no errors. */
const expectSurvival = async (target: Parameters<typeof chaos>[0]): Promise<void> => {
  await Promise.all(SEEDS.map((seed) => chaos(target, { seed, count: CONNECTIONS_PER_SEED })))
  assert.equal(await agent.status(node.url), 'inactive')
  assert.deepEqual(node.faults, [])
}

test('the API survives fragments of HTTP and WebSocket and connections reset at random', async () => {
  const entity = `/v1/entities/${agent.id}`
  const sockets = ['/v1/session', '/v1/heartbeat', '/v1/ws/activity', `${entity}/ws`, '/nowhere']
  const paths = ['/health', '/v1/search', entity, `${entity}/card`, '/v1/events', '/v1/entities', '/v1/audit/verify']
  const odd = ['/%', '*', '//', `/?x=${'a'.repeat(3_000)}`, '/onboard?callback_port=1&state=x', '/v1/admin/backup']
  const payloads = [`{"type":"hello","entities":["${agent.id}"],"protocol":1,"client":"x"}`, '{}', '']
  const port = Number(new URL(node.url).port)
  await expectSurvival({ port, sockets, paths: [...sockets, ...paths, ...odd], payloads })
})

test('G3: the mesh survives fragments of HTTP and WebSocket and connections reset at random', async () => {
  const multistream = '\x13/multistream/1.0.0\n'
  const noise = `${multistream}\x07/noise\n`
  const payloads = [multistream, noise, `${noise}\x00\x20${'a'.repeat(32)}`, Uint8Array.of(255, 255, 255, 255, 255), '']
  const port = Number(/\/tcp\/(\d+)\//.exec(node.mesh)?.[1])
  await expectSurvival({ port, sockets: ['/'], paths: ['/', '/nowhere', '/%', '*'], payloads })
})
