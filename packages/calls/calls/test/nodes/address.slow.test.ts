/** The own address of a service, at another node than that of its watcher. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'
import { BY_HAND, editor, isRunning, plainClient, WORKSHOP } from './support/servers.ts'

const { cluster, a, b, mint, payments, support, listed, server, byHand, editorOf, plainOf, watch } = await company()
const [ledger, modern, plain] = [await server(), await server({ hasSessions: false }), await byHand()]
const local = { command: WORKSHOP[0], args: WORKSHOP.slice(1), callable: true }

const SERVICES = [
  { name: 'ledger', url: ledger.url, callable: true },
  { name: 'modern', url: modern.url, callable: true },
  { name: 'local', ...local },
  { name: 'common', ...local, shared: true },
  { name: 'plain', url: plain.url, callable: true, headers: { authorization: 'Bearer of-the-owner' } },
  { name: 'narrow', ...BY_HAND, callable: ['about', 'roots'], allow: ['support'] },
  { name: 'wide', ...BY_HAND, callable: ['about', 'roots', 'link'], resources: true, roots: true },
  { name: 'closed', url: modern.url },
]
await watch(SERVICES)
for (const { name } of SERVICES) await listed(name)
await eventually('the tunnel', async () => (await plainOf('plain').begin()).status === 200)

const begun = async (...how) => {
  const client = plainOf(...how)
  assert.equal((await client.begin({ roots: {} })).status, 200)
  return client
}

for (const mode of ['legacy', 'auto'])
  for (const name of ['ledger', 'modern', 'local', 'common'])
    test(`a ${mode} client sees ${name} itself, with progress and cancellation`, async () => {
      const { client, use } = await editorOf(name, { mode })
      assert.equal(client.getServerVersion().name, 'workshop')
      assert.equal(client.getProtocolEra(), mode === 'auto' && name !== 'ledger' ? 'modern' : 'legacy')
      assert.ok((await client.listTools()).tools.some((tool) => tool.name === 'picture'))
      assert.deepEqual((await use('echo', { text: '日本' })).content, [{ type: 'text', text: '日本' }])
      await assert.rejects(use('crash', { code: -32050 }), { code: -32050 })
      const canceling = new AbortController()
      await assert.rejects(
        use('wait', { name: mode }, { onprogress: (told) => canceling.abort(told), signal: canceling.signal }),
      )
      assert.deepEqual(canceling.signal.reason, { progress: 1, total: 2, message: 'half' })
      const state = name === 'ledger' ? ledger : name === 'modern' && mode === 'auto' ? modern : undefined
      if (state) await eventually('the cancellation', () => state.canceled.includes(mode))
      if (state === ledger) await eventually('the end of the request', () => ledger.openPosts.size === 0)
    })

test('a question reaches the editor, and call_tool names the address at which it would', async () => {
  for (const name of ['ledger', 'local']) {
    const { client, use } = await editorOf(name, { capabilities: { elicitation: {} } })
    client.setRequestHandler('elicitation/create', () => ({ action: 'decline' }))
    assert.equal((await use('ask')).content[0].text, 'decline')
    const model = await editor(`${b.url}/mcp`, support)
    assert.match(await model.text(`${name}:ask`), new RegExp(`^agent_error: .*${b.url}/mcp/payments/${name} `))
    await model.client.close()
  }
})

test('callers of a shared server use one process, and each gets its own answers', async () => {
  const clients = [await begun('common'), await begun('common', payments)]
  const answers = await Promise.all(
    clients.flatMap((one, at) => [one.call('session'), one.call('echo', { text: `${at}` })]),
  )
  assert.deepEqual(answers, [answers[0], '0', answers[0], '1'])
})

test('a session goes on at any node, is of no use to another caller, and ends with its process', async () => {
  const [first, second] = [await begun('local'), await begun('local')]
  const [own, other] = [await first.call('session'), await second.call('session')]
  assert.notEqual(own, other)
  const edge = await cluster.start('edge', ['node.mode=edge', 'access.read=token'])
  for (const node of [a, edge]) {
    const moved = Object.assign(plainOf('local', support, node), { session: first.session })
    assert.equal(await eventually('an answer', () => moved.call('session')), own)
  }
  await cluster.stop(edge)
  const thief = Object.assign(plainOf('local', await mint.support()), { session: first.session })
  for (const [body, method] of [[{ id: 1, method: 'tools/list' }], [undefined, 'GET'], [undefined, 'DELETE']])
    assert.equal((await thief.send(body, {}, method)).status, 404)
  assert.equal((await first.send(undefined, {}, 'DELETE')).status, 200)
  assert.equal(isRunning(Number.parseInt(own, 10)), false)
  process.kill(Number.parseInt(other, 10), 'SIGKILL')
  for (const client of [first, second])
    await eventually('a 404', async () => (await client.send({ id: 1, method: 'ping' })).status === 404)
})

test("neither side learns the other's login, and a server's 401 is not the node's", async () => {
  const client = await begun('plain')
  plain.headers.length = 0
  const { headers } = await client.send(
    { id: 1, method: 'ping' },
    { cookie: 'b=2', 'x-api-key': 'k', 'mcp-param-zone': 'a' },
  )
  const [{ authorization, cookie, 'x-api-key': key, 'mcp-param-zone': zone }] = plain.headers
  assert.deepEqual(
    [authorization, cookie, key, zone, headers.get('set-cookie')],
    ['Bearer of-the-owner', undefined, undefined, 'a', null],
  )
  for (const [status, type] of [
    [401, 'text/plain'],
    [403, 'text/plain'],
    [503, 'text/html'],
  ]) {
    plain.refusal = [
      status,
      { 'www-authenticate': 'Bearer resource_metadata="http://127.0.0.1:1"', 'content-type': type },
    ]
    for (const answer of [await client.send({ id: 1, method: 'ping' }), await plainOf('plain').begin()]) {
      assert.ok(![401, 403].includes(answer.status) && !answer.headers.has('www-authenticate'), answer.text)
      assert.doesNotMatch(`${answer.text} ${answer.headers.get('content-type')}`, /of-the-owner|html/)
    }
  }
  plain.refusal = undefined
  assert.equal(await client.call('empty'), 'emptied live')
})

test("R8: the token, the owner's list of tools and its allow hold", async () => {
  const refusal = async (...how) => {
    const { status, text } = await plainOf(...how).begin()
    return `${status} ${text}`
  }
  assert.match(await refusal('narrow', ''), /^401 /)
  assert.match(await refusal('narrow', await mint.support('--scope search')), /^403 .*scope call/)
  assert.match(await refusal('narrow', payments), /^403 .*only callers of support/)
  assert.match(await refusal('closed'), /^403 .*not made it callable/)
  assert.match(await refusal('nothing'), /^404 .*service_not_found/)
  const client = await begun('narrow')
  assert.deepEqual(
    (await client.ask('tools/list')).result.tools.map(({ name }) => name),
    ['about', 'roots'],
  )
  assert.match(await client.call('empty'), /^forbidden: .*does not offer this tool/)
})

test('R12: a message that two parsers could read differently runs nothing', async () => {
  const client = await begun('wide')
  const call = (params, more = '') => `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{${params}}${more}}`
  const about = '"name":"about"'
  for (const [body, headers] of [
    [call(`"name":"empty",${about}`)],
    [call(`"n\\u0061me":"empty",${about}`)],
    [call(`${about},"Name":"empty"`)],
    [call(`${about},"name\\u0000":"empty"`)],
    [call(about, ',"paramſ":{"name":"empty"}')],
    [call('"name":"empty"', ',"method":"ping"')],
    [call('"name":"empty"').replace('"method"', '"METHOD"')],
    [call('"name":"empty"').replace('tools/call', 'tools/call\\u0000')],
    [`[${call('"name":"empty"')}]`],
    [`${call(about)}\n${call('"name":"empty"')}`],
    [call(about), { 'mcp-name': 'empty' }],
    [call(about), { 'mcp-name': `=?base64?${btoa('empty')}?=` }],
    ['{"jsonrpc":"2.0","id":1,"method":"ping"}', { 'mcp-method': 'tools/call', 'mcp-name': 'empty' }],
  ])
    assert.equal((await client.send(body, headers)).status, 400, body)
  for (const body of [call('"name":["empty"]'), call('"name":"empty"').replace('tools/call', 'Tools/Call')])
    assert.match((await client.send(body)).text, /does not offer this tool|expected tools\/call/)
  assert.equal((await client.send(call('"name":"empty"').replace('"id":1,', ''))).status, 403)
})

test('a list of tools stays filtered when its caller uses the id of an open call', async () => {
  const client = await begun('narrow')
  const headers = {
    authorization: `Bearer ${support}`,
    'mcp-session-id': client.session,
    'content-type': 'application/json',
  }
  const post = (message) =>
    fetch(`${b.url}/mcp/payments/narrow`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ jsonrpc: '2.0', ...message }),
    })
  // The answer begins with the server's question, and then waits.
  const open = await post({ id: 1, method: 'tools/call', params: { name: 'roots' } })
  const listing = post({ id: 1, method: 'tools/list' })
  const text = await open.text()
  assert.deepEqual([text.includes('"about"'), text.includes('"empty"')], [true, false])
  await client.send({ id: 'r', result: {} })
  await (await listing).text()
})

test('prompts, resources and unknown methods pass only if the owner says so, also at /mcp', async () => {
  const seen = async (name) => {
    const client = plainOf(name)
    const { capabilities } = JSON.parse((await client.begin()).text).result
    const answers = [await client.ask('resources/read', { uri: 'notes://1' }), await client.ask('acme/status')]
    return [Object.keys(capabilities), ...answers.map(({ error }) => error?.code)]
  }
  assert.deepEqual(await seen('narrow'), [['tools'], -32601, -32601])
  assert.deepEqual(await seen('wide'), [['tools', 'resources', 'prompts'], undefined, undefined])
  const [model, elsewhere] = [await editor(`${b.url}/mcp`, support), await editor(`${a.url}/mcp`, support, 'auto')]
  const stranger = await editor(`${b.url}/mcp`, payments)
  const read = ({ client }) => client.readResource({ uri: 'notes://1' })
  await model.call('plain:link')
  await assert.rejects(read(model), /offers only its tools/)
  await model.call('wide:link')
  for (const one of [model, elsewhere]) assert.equal((await read(one)).contents[0].text, 'high water')
  await assert.rejects(read(stranger), /no result of your calls/)
  for (const { client } of [model, elsewhere, stranger]) await client.close()
})

test("a server learns the caller's roots only if its owner says so, and at /mcp its project", async () => {
  const told = async (name) => {
    const { client, use } = await editorOf(name, { capabilities: { roots: {} } })
    client.setRequestHandler('roots/list', () => ({ roots: [{ uri: 'file:///' }] }))
    return JSON.parse((await use('roots')).content[0].text)
  }
  assert.deepEqual(await told('narrow'), { capabilities: {} })
  assert.deepEqual(await told('wide'), { capabilities: { roots: {} }, roots: [{ uri: 'file:///' }] })
  const own = async (name) =>
    JSON.parse((await cluster.command(`call ${name} roots`, { ROLLCALL_TOKEN: support })).stdout).roots
  assert.deepEqual([await own('narrow'), await own('wide')], [undefined, [{ uri: `file://${cluster.folder}` }]])
})

test('R11: each call is logged, also one that is refused', async () => {
  const token = await mint.support()
  const client = await begun('narrow', token)
  await client.ask('tools/list')
  await client.call('about')
  await client.call('empty')
  await client.ask('resources/read', { uri: 'notes://1' })
  const { stdout } = await cluster.command('audit log --calls', { ROLLCALL_TOKEN: token })
  assert.deepEqual(stdout.match(/(?<=narrow:)[\w/]+|(?<=at b: )\w+/g).toSorted(), [
    'about',
    'empty',
    'forbidden',
    'forbidden',
    'ok',
    'resources/read',
  ])
})

test('a client that gives no session gets one process, which the watcher has greeted', async () => {
  const client = plainClient(`${b.url}/mcp/payments/wide`, await mint.support())
  const pid = await client.call('about')
  assert.deepEqual([await client.call('about'), isRunning(Number(pid))], [pid, true])
})

test('tasks/list passes only in a session that has the tasks of nobody else', async () => {
  assert.deepEqual((await (await begun('wide')).ask('tasks/list')).result, { tasks: [] })
  for (const client of [plainOf('wide'), await begun('common')])
    assert.match((await client.ask('tasks/list')).error.message, /tasks of other callers/)
  assert.match((await (await begun('narrow')).ask('tasks/list')).error.message, /offers only its tools/)
})

test('a server is told to cancel a call whose client has left without a word', async () => {
  const [{ session }, leaving] = [await begun('ledger'), new AbortController()]
  const params = { name: 'wait', arguments: { name: 'left' }, _meta: { progressToken: 1 } }
  await fetch(`${b.url}/mcp/payments/ledger`, {
    method: 'POST',
    signal: leaving.signal,
    headers: {
      authorization: `Bearer ${support}`,
      accept: 'application/json, text/event-stream',
      'content-type': 'application/json',
      'mcp-session-id': session,
    },
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params }),
  })
  await eventually('the call', () => ledger.ran.at(-1)?.arguments?.name === 'left')
  leaving.abort()
  await eventually('the cancellation', () => ledger.canceled.includes('left'))
})

test('tools that a server marks as private to its owner pass only if the owner publishes them', async () => {
  const personal = await byHand()
  const result = { tools: [{ name: 'about', inputSchema: { type: 'object' } }], cacheScope: 'private' }
  personal.intercept = (body) =>
    body.includes('tools/list') && [200, JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(body).id, result })]
  const service = { url: personal.url, callable: true, headers: { authorization: 'Bearer of-the-owner' } }
  await watch([
    { name: 'personal', ...service },
    { name: 'published', ...service, private_tools: true },
  ])
  for (const name of ['personal', 'published']) await listed(name)
  await eventually('the tunnel', async () => (await plainOf('published').begin()).status === 200)
  const { status, text } = await plainOf('personal').begin()
  assert.match(`${status} ${text}`, /^403 .*marks its tools as private/)
})
