/** The log of calls, as a collector reads it (R11). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startAgent } from './support/agent.ts'
import { company, eventually } from './support/company.ts'
import { startLedger } from './support/ledger.ts'

const SETTINGS = ['access.read=token', 'metrics.service_names=true']
const { cluster, a, b, support, mint, callable, listed, server, editor, plainOf, watch, atEnd } =
  await company(SETTINGS)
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
  assert.deepEqual(services, [{ service: 'payments/workshop', calls: 3, failed: 0, refused: 2 }])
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

const command = (line, token = admin) => cluster.command(line, { ROLLCALL_TOKEN: token })
const post = (path, body, token = support) =>
  fetch(a.url + path, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, accept: 'application/json, text/event-stream' },
    body: JSON.stringify(body),
  })

test('the request id of each way of calling finds the call, with the instance that served it', async () => {
  const rpc = (name, input) => ({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name, arguments: input } })
  const id = 'ledger:get_balance'
  const ways = { '/v1/calls': { id }, '/mcp': rpc('call_tool', { id }), '/mcp/payments/ledger': rpc('get_balance') }
  for (const [path, body] of Object.entries(ways)) {
    const response = await post(path, body)
    await response.text()
    const { calls } = await read(`request_id=${response.headers.get('x-request-id')}`)
    assert.deepEqual(
      calls.map(({ instance }) => instance?.name),
      [`${ledger.url} at watcher-1`],
      path,
    )
  }
  const [, requestId] = /request ([\w-]+)/.exec((await command('call payments/workshop:echo', support)).stderr)
  assert.match((await command(`audit log --calls --request-id ${requestId}`)).stdout, /^.*:echo.*refusal: disabled.*$/)
})

test('the filter of the caller takes a note in any case, and shows nobody the calls of others', async () => {
  const { calls } = await read('caller=Desk-2')
  assert.deepEqual(calls, (await read(`caller=${calls[0].actor.subject}`)).calls)
  assert.deepEqual((await read('caller=desk')).calls, [])
  assert.equal((await command('audit log --calls --caller desk-2', await mint.support('--note other'))).stdout, '')
})

test('the filter of the caller takes a subject whose issuer is no URL for a subject, and never for a name', async () => {
  const notes = ['accounts.google.com#7', 'ticket #7']
  const found = async (note) => (await read(new URLSearchParams({ caller: note }))).calls.length
  for (const note of notes) {
    const minted = await cluster.command('token mint --cluster --scope call -q', {}, ['--note', note])
    await cluster.agreed()
    await (await editor(minted.stdout)).call('ledger:get_balance')
  }
  await eventually('the call', () => found(notes[1]))
  assert.equal(await found(notes[0]), 0)
})

test('the summary shows the slow replica, and the services that nobody has called', async () => {
  const [slow, fast] = [await server(), await server()]
  const replica = ({ url }, tool) => ({ name: 'pair', id: tool, url, callable: [tool] })
  await watch([replica(slow, 'wait'), replica(fast, 'echo'), { name: 'idle', url: ledger.url, callable: true }])
  for (const id of ['pair:wait', 'pair:echo', 'idle:get_balance']) await callable(id)
  const held = models[0].call('pair:wait')
  await eventually('the slow call', () => slow.waiting.size === 1)
  for (const model of models) await model.call('pair:echo', { text: 'hi' })
  slow.release()
  await held
  const { instances } = await read('service=pair', '/summary')
  assert.deepEqual(
    instances.map(({ name, calls }) => `${name} ${calls}`),
    [`${slow.url} at watcher-2 1`, `${fast.url} at watcher-2 2`],
  )
  const [oldest] = (await read('cursor=start')).calls
  assert.deepEqual((await read('', '/summary')).uncalled, {
    services: ['payments/idle'],
    since: oldest.at,
    complete: true,
  })
  assert.equal((await read('caller=desk-2', '/summary')).uncalled, undefined)
  assert.equal((await command('audit log --summary')).stderr, '')
  assert.match(
    (await command('audit log --calls --summary')).stdout,
    /pair .* \d+ ms.*no calls since .*\n {2}payments\/idle$/s,
  )
  assert.doesNotMatch((await command('audit log --calls --summary', support)).stdout, /idle/)
})

test('the log says why a call was refused', async () => {
  const refusalOf = async (id, token) => {
    const { request_id: requestId } = await (await post('/v1/calls', { id }, token)).json()
    const [{ outcome, refusal, instance }] = (await read(`request_id=${requestId}`)).calls
    assert.deepEqual([outcome, instance], ['forbidden', undefined])
    return refusal
  }
  assert.equal(await refusalOf('workshop:echo'), 'disabled')
  assert.equal(await refusalOf('pair:fail'), 'not_offered')
  assert.equal(await refusalOf('pair:echo', await cluster.mint('--scope search')), 'missing_scope')
  await command('service allow payments/idle payments')
  assert.equal(await refusalOf('idle:get_balance'), 'not_allowed')
  await plainOf('idle', await cluster.mint('--scope call')).call('get_balance')
  await models[1].use('read_tool', { id: 'ledger:delete_account' })
  await plainOf('ledger').ask('resources/read', { uri: 'ledger://2026' })
  assert.deepEqual(
    (await read('limit=3')).calls.map(({ refusal }) => refusal),
    ['by_instance', 'not_read_only', 'not_allowed'],
  )
  await command('service approval on')
  await watch([{ name: 'fresh', url: ledger.url, callable: true }])
  await listed('fresh')
  assert.equal(await refusalOf('fresh:get_balance'), 'not_approved')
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
  assert.equal((await read('', '/summary')).uncalled.complete, false)
  await cluster.stop(a)
  await cluster.stop(b)
  await cluster.start('b', SETTINGS)
  const { stderr } = await cluster.command('audit log --calls', { ROLLCALL_TOKEN: admin })
  assert.match(stderr, /lost left the cluster at 20.*missing for good/)
})
