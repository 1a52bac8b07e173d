/** The log of calls, as a collector reads it (R11). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startAgent } from './support/agent.ts'
import { company, eventually } from './support/company.ts'
import { startLedger } from './support/ledger.ts'

const SETTINGS = ['access.read=token', 'metrics.service_names=true']
const { cluster, a, b, support, listed, server, editor, plainOf, watch, atEnd } = await company(SETTINGS)
const admin = await cluster.mint('--scope admin')
const [ledger, workshop, agent] = [await startLedger(), await server(), await startAgent()]
for (const { close } of [ledger, agent]) atEnd(close)
const watched = []
const services = Object.entries({ ledger, workshop, agent }).map(([name, { url }]) => ({ name, url, callable: true }))
await watch(services, { onEvent: ({ call }) => call && watched.push(call) })
for (const { name } of services) await listed(name)
const models = [await editor(support, undefined, a), await editor(support)]
for (const model of models) await eventually('a call', async () => (await model.text('ledger:get_balance')) === 'done')

const get = (path, node = b) => fetch(node.url + path, { headers: { authorization: `Bearer ${admin}` } })
const read = async (query, path = '') => (await get(`/v1/audit/calls${path}?${query}`)).json()
const collect = async (from) => {
  const calls = []
  for (let page = { next_cursor: from, has_more: true }; ; calls.push(...page.calls)) {
    if (!page.has_more) return { calls, cursor: page.next_cursor }
    page = await read(`limit=4&cursor=${page.next_cursor}`)
  }
}

test('a cursor returns each call of all nodes once, when it has ended, with the id that its watcher has logged', async () => {
  const first = await collect('start')
  watched.length = 0
  const slow = models[0].call('workshop:wait')
  await eventually('the slow call', () => workshop.waiting.size === 1)
  for (let count = 0; count < 6; count++) await models[count % 2].call('ledger:get_balance')
  const session = plainOf('ledger')
  await session.begin()
  await session.call('delete_account')
  const second = await collect(first.cursor)
  assert.deepEqual([...new Set(second.calls.map(({ node }) => node.name))], ['b'])
  workshop.release()
  await slow
  const third = await collect(second.cursor)
  const shown = (calls) => calls.map(({ id, tool, outcome }) => `${id} ${tool} ${outcome}`).sort()
  assert.equal(watched.length, 8)
  assert.deepEqual(shown([...second.calls, ...third.calls]), shown(watched))
  assert.deepEqual((await collect(third.cursor)).calls, [])
  assert.equal((await get('/v1/audit/calls?cursor=nonsense')).status, 422)
})

test('traceparent reaches a server by each way of calling, and is logged', async () => {
  const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`
  const call = (id) => ({ name: 'call_tool', arguments: { id, arguments: { message: 'hi' } }, _meta: { traceparent } })
  ledger.ran.length = 0
  await models[0].client.callTool(call('ledger:get_balance'))
  const session = plainOf('ledger')
  await session.begin()
  await session.send({ id: 1, method: 'tools/call', params: { name: 'get_balance' } }, { traceparent })
  const headers = { authorization: `Bearer ${support}`, 'content-type': 'application/json', traceparent }
  await fetch(`${b.url}/v1/calls`, { method: 'POST', headers, body: '{"id":"ledger:get_balance"}' })
  await models[0].client.callTool(call('agent:proofread'))
  const arrived = [...ledger.ran.map((one) => one.headers), agent.headers.at(-1), ledger.ran[0].meta]
  const logged = [...(await read('limit=4')).calls, ...watched.slice(-4)]
  assert.deepEqual(
    [...arrived, ...logged].map((one) => one.traceparent),
    Array(13).fill(traceparent),
  )
})

test('the summary and the metrics count calls by service', async () => {
  await cluster.command('service disable payments/workshop:echo', { ROLLCALL_TOKEN: admin })
  for (const model of models) await model.call('workshop:echo', { text: 'hi' })
  const { services, tools, callers, times } = await read('service=workshop&since_seconds=3600', '/summary')
  assert.deepEqual(services, [{ service: 'payments/workshop', calls: 3, failed: 2 }])
  assert.deepEqual(
    tools.map(({ tool, calls }) => [tool, calls]),
    [
      ['echo', 2],
      ['wait', 1],
    ],
  )
  assert.deepEqual([callers[0].note, times.reduce((sum, { calls }) => sum + calls, 0)], ['desk-2', 3])
  assert.equal((await read('service=workshop&tool=wait')).calls.length, 1)
  assert.match(
    await (await get('/metrics')).text(),
    /service_calls_total\{service="payments\/workshop",outcome="refused"\} 1/,
  )
})

test('a node that was lost and removed leaves a note of the gap, which outlasts a restart', async () => {
  const lost = await cluster.start('lost', SETTINGS)
  const { nodeId } = lost.registry.cluster
  await eventually('the node', async () => [a, b].every(({ registry }) => registry.vitals.member(nodeId)?.isServing))
  await read('')
  await cluster.stop(lost)
  const key = `--set mesh.cluster_key_file=${cluster.folder}/cluster.key`
  assert.equal((await cluster.command(`cluster remove ${nodeId} ${key}`)).code, 0)
  await eventually('the gap', async () => (await read('')).gaps.length === 1)
  await cluster.stop(a)
  await cluster.stop(b)
  await cluster.start('b', SETTINGS)
  const { stderr } = await cluster.command('audit log --calls', { ROLLCALL_TOKEN: admin })
  assert.match(stderr, /lost left the cluster at 20.*missing for good/)
})
