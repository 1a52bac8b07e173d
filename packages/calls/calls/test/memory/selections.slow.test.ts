/** `/mcp?tools=`, and plain `/mcp` for a limited token: real tools instead of the general ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@rollcall/testkit'
import { listedName } from '../../src/selections/tool-names.ts'
import { startAgent } from '../nodes/support/agent.ts'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { editor, plainClient } from '../nodes/support/servers.ts'
import { company, eventually } from './support/company.ts'

const { cluster, b, mint, payments, support, watch, callable, atEnd } = await company()

const offer = async (name, tools, more) => {
  const server = await startLedger()
  atEnd(server.close)
  if (tools) server.tools = tools
  const watcher = await watch([{ name, url: server.url, callable: true, ...more }])
  await callable(`${name}:${encodeURIComponent(server.tools[0].name)}`)
  return Object.assign(server, { watcher })
}
const urlOf = (selection, node = b) =>
  `${node.url}/mcp${selection === undefined ? '' : `?tools=${encodeURIComponent(selection)}`}`
const editorOf = async (selection, { token = support, mode, node } = {}) => {
  const connected = await editor(urlOf(selection, node), token, mode)
  atEnd(() => connected.client.close())
  const tools = async () => (await connected.client.listTools(undefined, { cacheMode: 'bypass' })).tools
  return { ...connected, tools, names: async () => (await tools()).map(({ name }) => name) }
}
const ledger = await offer('ledger')

test('R17: a name fits every provider, and no two tools have the same', () => {
  const random = new SeededRandom(1)
  const pick = (from) => from[Math.floor(random.next() * from.length)]
  const word = (pieces, most) =>
    Array.from({ length: 1 + Math.floor(random.next() * most) }, () => pick(pieces)).join('')
  const sources = new Map()
  for (let count = 0; count < 50_000; count++) {
    const scope = {
      team: `t${word(['a', '-b', 'long-name-'], 4)}`,
      service: word(['a', 'b', '_', '.', 'long-name-'], 4),
    }
    const tool = word(['a', '_', '-', '.', ' ', 'ä', '/', '-0123abcd', 'list_all_the_invoices_'], 5)
    const [name, source] = [listedName(scope, tool), JSON.stringify([scope, tool])]
    assert.match(name, /^[a-z][\w-]{0,63}$/)
    assert.equal(sources.getOrInsert(name, source), source)
  }
  assert.equal(listedName({ team: 'payments', service: 'ledger' }, 'get_balance'), 'payments_ledger_get_balance')
})

for (const mode of ['legacy', 'auto'])
  test(`R17: a selection lists and calls its tools and no other, with the greeting ${mode}`, async () => {
    const agent = await startAgent()
    atEnd(agent.close)
    await watch([{ name: `agent-${mode}`, url: agent.url, callable: true }])
    await callable(`agent-${mode}:proofread`)
    const { use, tools, client } = await editorOf(`payments/ledger:get_*, payments/agent-${mode},payments/ledgr`, {
      mode,
    })
    const [translate, proofread, balance, other] = await tools()
    assert.match(translate.name, /^payments_agent-\w+_Translate_a_text-[0-9a-f]{8}$/)
    assert.deepEqual([proofread.name, other], [`payments_agent-${mode}_proofread`, undefined])
    const inputSchema = { type: 'object', properties: {} }
    assert.deepEqual(balance, { ...ledger.tools[0], name: 'payments_ledger_get_balance', inputSchema })
    assert.match(client.getInstructions(), /match no tool that you may use now: payments\/ledgr$/)
    assert.equal((await use(translate.name, { message: 'hi' })).content[0].text, 'Bonjour (hi)')
    ledger.ran.length = 0
    assert.equal((await use(balance.name, { id: 7 })).content[0].text, 'done')
    for (const name of ['payments_ledger_delete_account', 'call_tool'])
      assert.match((await use(name, { id: 'ledger:delete_account' })).content[0].text, /^tool_not_found/)
    assert.deepEqual(
      ledger.ran.map(({ name, body }) => [name, JSON.parse(body).params.arguments]),
      [['get_balance', { id: 7 }]],
    )
  })

test('R17: a limited token gets its tools at plain /mcp, and a selection can only narrow them', async () => {
  const token = await mint.support('--tools payments/ledger:get_balance')
  for (const selection of [undefined, 'payments/ledger']) {
    const { names, use } = await editorOf(selection, { token })
    assert.deepEqual(await names(), ['payments_ledger_get_balance'])
    assert.equal((await use('payments_ledger_delete_account')).isError, true)
  }
  assert.ok(ledger.ran.every(({ name }) => name === 'get_balance'))
})

test('R17: a selection that is invalid, matches nothing or matches too much gets its cause', async () => {
  const many = Array.from({ length: 201 }, (_, at) => toolOf(`tool_${at}`, 'One of many.'))
  await offer('large', many)
  const errorOf = async (selection, token = support) => {
    const { error, message } = JSON.parse(
      (await plainClient(urlOf(selection), token).send({ id: 1, method: 'tools/list' })).text,
    )
    return error.message ?? message
  }
  assert.match(await errorOf(''), /the selection is empty/)
  assert.match(
    (await editorOf('ledger').catch((error) => error)).message,
    /"code":-32602.*invalid selection .*expected TEAM\/NAME/,
  )
  assert.match(await errorOf('payments/ledger:list_*'), /payments\/ledger:list_\* matches no tool that you may use/)
  assert.match(await errorOf('payments/large'), /matches 201 tools, and the limit is 200/)
  assert.match(await errorOf('payments/ledger', await cluster.mint('--scope search')), /scope call/)
  const { names } = await editorOf(undefined, { token: await mint.support('--tools payments/large') })
  assert.ok((await names()).includes('find_tools'))
})

test('R17: no definition of a server makes a client refuse the list', async () => {
  const odd = [
    undefined,
    true,
    [],
    { type: 'array' },
    { properties: { a: true, b: 3 }, required: 'a' },
    { properties: [] },
  ]
  const more = { title: 3, annotations: { readOnlyHint: 'yes' }, outputSchema: { $ref: 'nowhere' }, icons: 1 }
  await offer(
    'odd',
    odd.map((inputSchema, at) => toolOf(`odd_${at}`, at % 2 ? undefined : 'Odd.', { inputSchema, ...more })),
  )
  assert.equal((await (await editorOf('payments/odd,payments/ledger')).names()).length, odd.length + 2)
})

test('R17: a dead and a hanging server stay listed and delay nothing, and a call says since when one is down', async () => {
  const [dead, hanging] = [await offer('dead', undefined, { interval: '1s' }), await offer('hanging')]
  for (const method of ['initialize', 'ping', 'tools/list', 'tools/call'])
    hanging.results[method] = () => new Promise(() => undefined)
  dead.close()
  const { names, use } = await editorOf('payments/dead:get_*,payments/hanging:get_*,payments/ledger:get_*')
  await eventually('its failure', async () =>
    /down since 20/.test((await use('payments_dead_get_balance')).content[0].text),
  )
  await dead.watcher.stop()
  assert.deepEqual(
    await names(),
    ['dead', 'hanging', 'ledger'].map((name) => `payments_${name}_get_balance`),
  )
  assert.equal((await use('payments_ledger_get_balance')).content[0].text, 'done')
})

test('R17: clients of both generations hear of a new server and of a disable, also at an edge node', async () => {
  const edge = await cluster.start('edge', ['access.read=token', 'node.mode=edge'])
  const heard = []
  for (const [mode, node] of [
    ['legacy', b],
    ['auto', b],
    ['legacy', edge],
    ['auto', edge],
  ]) {
    const { client, names } = await editorOf('payments/ledger:get_*,payments/late', { mode, node })
    const at = heard.push(await names()) - 1
    client.setNotificationHandler('notifications/tools/list_changed', async () => {
      heard[at] = await names()
    })
    if (mode === 'auto') await client.listen({ toolsListChanged: true })
  }
  const allHave = (count) => eventually(`${count} tools`, () => heard.every(({ length }) => length === count))
  await offer('late')
  await allHave(3)
  const disabled = await cluster.command('service disable payments/late:delete_account', { ROLLCALL_TOKEN: payments })
  assert.equal(disabled.code, 0, disabled.stderr)
  await allHave(2)
  assert.equal((await plainClient(urlOf(), support).send(undefined, {}, 'GET')).status, 405)
  assert.equal((await editorOf()).client.getServerCapabilities().tools.listChanged, undefined)
})

test('R17: a change between two streams of a client is told at the start of the second', async () => {
  const client = plainClient(urlOf('payments/ledger,payments/meanwhile'), support)
  await client.begin()
  await offer('meanwhile')
  const headers = { authorization: `Bearer ${support}`, accept: 'text/event-stream', 'mcp-session-id': client.session }
  const { body } = await fetch(urlOf('payments/ledger,payments/meanwhile'), {
    headers,
    signal: AbortSignal.timeout(60_000),
  })
  let text = ''
  for await (const piece of body.pipeThrough(new TextDecoderStream())) {
    text += piece
    if (text.includes('data:')) break
  }
  assert.match(text, /notifications\/tools\/list_changed/)
})
