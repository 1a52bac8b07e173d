/** Nodes without any settings come to a cluster that a policy has closed, while a stranger asks them without a pause. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { rmSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { WebSocket } from 'ws'
import { SingleNodeAgent } from '../e2e/support/beating.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { LocalCluster } from './local-cluster.ts'
import { eventually, operatorOf, statusAt } from './policy-support.ts'

const PRIVATE = '[access]\nread = "token"\n[teams.covert-team]\n'
const cluster = await Cluster.start(1, ['limits.reads_per_address_per_minute=0'])
const [first, known] = [cluster.node(0), new ZyndAgent('guessed')]
const { done, apply, applied } = operatorOf(cluster.keyFile, () => first)
await known.register(first.url, { entity_url: 'http://127.0.0.9:5000/covert', tags: ['mcp', 'covert'] })
const beating = new SingleNodeAgent(known, first)
after(() => Promise.all([beating.stop(), cluster.stop()]))

const sample = new LocalCluster()
const paths = (await sample.start('sample', [])).routes
  .filter(
    ({ endpoint, id }) => endpoint.startsWith('GET ') && !/card|openapi/i.test(id) && !/\.(js|css)|\*/.test(endpoint),
  )
  .map(({ endpoint }) => endpoint.slice(4).replace(/:\w+/g, (name) => (name === ':id' ? known.id : 'guessed')))
await sample.clear()

const place = async () => ({ http: `127.0.0.1:${await freePort()}`, dns: `127.0.0.1:${await freePort()}` })
const add = ({ http, dns }, { settings = [] } = {}) =>
  cluster.add({ http, join: [first.mesh], settings: [`dns.listen=${dns}`, ...settings] })
let registered = 0

/** Asks on every surface while `work` runs, and once more afterwards. New entities keep coming. Returns the surfaces that gave any away. */
const leaksDuring = async ({ http, dns }, work) => {
  const [leaks, streams, resolver] = [new Set(), [], new Resolver({ timeout: 200, tries: 1 })]
  resolver.setServers([dns])
  const hear = (surface) => (text) => /covert|127\.0\.0\.9|node-0/.test(text) && leaks.add(surface)
  const ask = (path) =>
    new Promise((resolve) => {
      const request = get(`http://${http}${path}`, (response) => {
        response.on('data', hear(path)).on('close', resolve).on('error', resolve)
        if (/event-stream/.test(response.headers['content-type'])) resolve(streams.push(() => request.destroy()))
      }).on('error', resolve)
    })
  const listen = () =>
    new Promise((resolve) => {
      const socket = new WebSocket(`ws://${http}/v1/ws/activity`).on('message', hear('activity')).on('error', resolve)
      socket.on('open', () => resolve(streams.push(() => socket.terminate())))
    })
  const post = async (path, body) => {
    const headers = { 'content-type': 'application/json', accept: 'application/json, text/event-stream' }
    hear(path)(
      await (await fetch(`http://${http}${path}`, { method: 'POST', headers, body: JSON.stringify(body) })).text(),
    )
  }
  const round = () =>
    Promise.allSettled([
      ...paths.map(ask),
      listen(),
      post('/v1/search', { query: 'guessed' }),
      post('/mcp', {
        jsonrpc: '2.0',
        id: 1,
        method: 'tools/call',
        params: { name: 'search_agents', arguments: { query: 'guessed' } },
      }),
      resolver.resolve4('guessed.rollcall.internal').then(hear('dns')),
      new ZyndAgent(`covert-${registered++ % 500}`).register(first.url),
    ])
  let isOver = false
  const working = work().finally(() => {
    isOver = true
  })
  await Promise.all([
    working,
    (async () => {
      while (!isOver) await round()
    })(),
  ])
  await round()
  for (const end of streams) end()
  return [...leaks]
}

const [at, backup] = [await place(), join(first.dataDir, '..', 'before.backup')]

test('before the policy, the stranger finds the entities', async () => {
  const leaks = await leaksDuring(at, async () => (await add(at)).ready())
  for (const surface of ['dns', '/v1/search', '/v1/cluster', `/v1/entities/${known.id}`])
    assert.ok(leaks.includes(surface), `${surface} in ${leaks}`)
  await cluster.node(1).kill('SIGTERM')
  await done(`backup ${backup} --data ${cluster.node(1).dataDir}`)
})

test('P9: a node that was down during the first apply gives nothing away', async () => {
  await eventually('the policy', async () => (await apply(PRIVATE, '--no-strict')).code === 0)
  assert.deepEqual(await leaksDuring(at, async () => (await cluster.node(1).start()).ready()), [])
  await applied(PRIVATE)
})

test('P9: nor does one that has lost its store, or that is restored from a backup older than the policy', async () => {
  const node = cluster.node(1)
  for (const replace of [
    () => rmSync(join(node.dataDir, 'store'), { recursive: true }),
    () => done(`restore ${backup} --force --data ${node.dataDir}`),
  ]) {
    await node.kill()
    await replace()
    assert.deepEqual(await leaksDuring(at, async () => (await node.start()).ready()), [])
    assert.equal(await statusAt(node, '/v1/services'), 401)
  }
})

for (const mode of ['full', 'edge'])
  test(`P9: nor does a new ${mode} node`, async () => {
    const own = await place()
    assert.deepEqual(
      await leaksDuring(own, async () =>
        (await add(own, { settings: mode === 'edge' ? ['node.mode=edge', 'dns.listen='] : [] })).ready(),
      ),
      [],
    )
    await cluster.nodes.at(-1).kill()
  })
