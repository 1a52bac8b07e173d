/** The Consul client for Node finds active entities through a node and learns when one becomes inactive. */
import assert from 'node:assert/strict'
import { on } from 'node:events'
import { test } from 'node:test'
import { FailoverAgent, moreBeats } from '../e2e/support/beating.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { within } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { documented } from './support/documented.ts'
import { npmPackage } from './support/npm-package.ts'

interface Instance {
  readonly Service: { readonly ID: string; readonly Address: string; readonly Port: number }
}
type Method = (options: object) => Promise<readonly Instance[]>
interface Client {
  readonly health: { readonly service: Method }
  readonly catalog: { services(): Promise<unknown> }
  readonly agent: { readonly service: { register(service: object): Promise<unknown> } }
  watch(options: { readonly method: Method; readonly options: object }): NodeJS.EventEmitter & { end(): void }
  destroy(): void
}

test('the consul package lists a live agent, and its watch ends with the goodbye of the agent', async (t) => {
  const installed = await npmPackage('consul@2.0.1')
  if ('missing' in installed) return t.skip(installed.missing)
  const { default: Consul } = (await installed.load('consul')) as { default: new (options: object) => Client }
  const cluster = await Cluster.start(1)
  t.after(() => cluster.stop())
  const { url } = cluster.node(0)
  const agent = new ZyndAgent('Weather')
  assert.equal((await agent.register(url, { entity_url: 'http://127.0.0.1:5000/a2a' })).status, 201)
  const beating = new FailoverAgent(agent, [url])
  t.after(() => beating.stop())
  await moreBeats([beating], 1)

  const { hostname: host, port } = new URL(url)
  const consul = new Consul({ host, port })
  t.after(() => consul.destroy())
  assert.deepEqual(await consul.catalog.services(), { weather: ['e2e', 'testing'] })
  const [instance, ...others] = await consul.health.service({ service: 'weather', passing: true })
  assert.deepEqual(
    [instance?.Service.ID, instance?.Service.Address, instance?.Service.Port],
    [agent.id, '127.0.0.1', 5_000],
  )
  assert.deepEqual(others, [])
  await assert.rejects(consul.agent.service.register({ name: 'weather' }), /method not allowed/i)

  const program = await documented('docs/proxies.md', 'consul.watch', {
    "host: '127.0.0.1', port: 8081": `host: '${host}', port: ${port}`,
  })
  assert.equal(await installed.run(`${program}watch.on('change', () => process.exit())`), '1\n')

  let requests = 0
  const method: Method = (options) => {
    requests++
    return consul.health.service(options)
  }
  const watch = consul.watch({ method, options: { service: 'weather', passing: true, wait: '5m' } })
  t.after(() => watch.end())
  const changes = on(watch, 'change')
  const change = async (): Promise<readonly Instance[]> => (await within(20_000, 'a change', changes.next())).value[0]
  assert.equal((await change()).length, 1)
  await beating.session.stop({ goodbye: true })
  assert.deepEqual([await change(), requests], [[], 2])
  // The node stops first, and a watch that outlives it throws.
  watch.end()
})
