import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { operatorOf } from '../../../../../test/access/policy-support.ts'
import { startAgent } from '../nodes/support/agent.ts'
import { accountAt } from '../nodes/support/guarded.ts'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { plainClient } from '../nodes/support/servers.ts'
import { company, eventually } from './support/company.ts'
import { clock } from './support/time.ts'

const { cluster, a, b, payments, support, listed, callable, watch, atEnd } = await company()
const edge = await cluster.start('edge', ['node.mode=edge', 'access.read=token'])
const { apply, applied, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const [ledger, guard, lenient, agent] = [
  await startLedger(),
  await startLedger(),
  await startLedger(),
  await startAgent(),
]
for (const { close } of [ledger, guard, lenient, agent]) atEnd(close)
const verdict = (structuredContent) => () => ({ content: [], structuredContent })
const ALLOW = verdict({ allow: true })
for (const one of [guard, lenient]) Object.assign(one, { tools: [toolOf('check', 'Decides.')], answer: ALLOW })
await watch([
  { name: 'ledger', url: ledger.url, callable: true, resources: true },
  { name: 'translator', url: agent.url, callable: true },
])
const guards = await watch([{ name: 'guard', url: guard.url, callable: true }], { name: 'guards' })
await watch([{ name: 'guard', url: lenient.url, callable: true }], { name: 'laptop' })
await listed('guard', 2)
for (const id of ['ledger:get_balance', 'translator:proofread']) await callable(id)
const watcher = a.registry.catalog.watchers().find(({ name }) => name === 'guards').entity.id
const TEAMS = '[teams.payments]\n[teams.support]\n'
const GUARDED = '[services."payments/*"]\nguard = "payments/guard:check"\n'
const POLICY = `${TEAMS}${GUARDED}[services."payments/guard"]\nwatchers = ["${watcher}"]\n`

const ownAddress = async (node, name = 'ledger') => {
  const session = plainClient(`${node.url}/mcp/payments/${name}`, support)
  assert.equal((await session.begin()).status, 200)
  return session
}
const atMcp = (node, method, params) => plainClient(`${node.url}/mcp`, support).send({ id: 1, method, params })
const atOwn = (message) => async (node) => {
  const session = await ownAddress(node)
  const { text } = await session.send(message)
  await session.send(undefined, {}, 'DELETE')
  return text
}
const post = async (node, body) =>
  (await plainClient(`${node.url}/v1/calls`, support).send(typeof body === 'string' ? body : JSON.stringify(body))).text

/** Each way in which something of a caller can reach a server. */
const ENTRANCES = {
  'POST /v1/calls': (node) => post(node, { id: 'payments/ledger:get_balance' }),
  'a task of an agent': (node) => post(node, { id: 'payments/translator:proofread', arguments: { message: 'hello' } }),
  ...Object.fromEntries(
    ['call_tool', 'read_tool'].map((name) => [
      name,
      async (node) =>
        (await atMcp(node, 'tools/call', { name, arguments: { id: 'payments/ledger:get_balance' } })).text,
    ]),
  ),
  'a linked resource': async (node) => (await atMcp(node, 'resources/read', { uri: 'ledger://2026' })).text,
  'tools/call': atOwn({ id: 1, method: 'tools/call', params: { name: 'get_balance' } }),
  'resources/read': atOwn({ id: 1, method: 'resources/read', params: { uri: 'ledger://2026' } }),
  'prompts/get': atOwn({ id: 1, method: 'prompts/get', params: { name: 'audit' } }),
  'a subscription to a resource': atOwn({
    id: 1,
    method: 'subscriptions/listen',
    params: { notifications: { resourceSubscriptions: ['ledger://2026'] } },
  }),
  'an unknown method': atOwn({ id: 1, method: 'ledger/list' }),
  'an unknown notification': atOwn({ method: 'notifications/pay', params: { amount: 1 } }),
  'the reply to a question': atOwn({ id: 1, result: { action: 'accept', content: { sure: true } } }),
}
const HARMLESS = /^(?:initialize|notifications\/initialized|ping|tools\/list|server\/discover)$/
const arrivals = () => ledger.methods.filter((method) => !HARMLESS.test(method)).length + agent.ran.length

const assertAll = async (passes, pattern) => {
  for (const node of [b, edge])
    for (const [where, send] of Object.entries(ENTRANCES)) {
      const before = arrivals()
      const text = await send(node)
      assert.equal(arrivals() - before, Number(passes), `${where}: ${text}`)
      if (pattern) assert.match(text, pattern, where)
    }
}

test('Q9: a guard needs a list of watchers, and names one tool', async () => {
  for (const [text, pattern] of [
    [GUARDED, /line 3: the guard payments\/guard:check needs a list of watchers/],
    [GUARDED.replace(':check', ''), /invalid guard/],
    [GUARDED.replace('check', 'che*'), /invalid guard/],
  ]) {
    const { code, stderr } = await apply(TEAMS + text)
    assert.match(stderr, pattern)
    assert.equal(code, 2)
  }
})

test('Q9: a guard that agrees is asked once for each request, at the listed watcher, and the export keeps it', async () => {
  await applied(POLICY)
  await assertAll(true)
  assert.deepEqual([guard.ran.length, lenient.ran.length], [2 * Object.keys(ENTRANCES).length, 0])
  assert.equal((await apply(await done('cluster export'), '--check --prune')).code, 0)
  assert.match((await apply(TEAMS, '--check')).stdout, /^\? payments\/\*: payments\/guard:check guards each call/m)
})

test('Q9: the guard gets the caller, the tool and the digits of the arguments', async () => {
  await post(b, '{"id":"payments/ledger:get_balance","arguments":{"account":9007199254740993}}')
  const { body } = guard.ran.at(-1)
  const { caller, ...rest } = JSON.parse(body).params.arguments
  assert.deepEqual([caller.name, caller.teams], ['desk-2', ['support']])
  assert.deepEqual(rest, {
    service: 'payments/ledger',
    method: 'tools/call',
    tool: 'get_balance',
    arguments: rest.arguments,
  })
  assert.match(body, /"arguments":\{"account":9007199254740993\}/)
})

test('Q9: arguments that a server could read in another way than the guard are refused', async () => {
  for (const values of ['{"sum":1,"sum":9}', '{"to":[{"sum":1,"\\u0053um":9}]}'])
    assert.match(await post(b, `{"id":"payments/ledger:get_balance","arguments":${values}}`), /occurs twice/)
  assert.match(
    await post(b, '{"id":"payments/ledger:get_balance","arguments":{"a":{"b":"\\"b\\":{"},"b":{"a":1}}}'),
    /done/,
  )
})

test('Q9: neither the name of a tool nor its arguments get past the guard in another spelling', async () => {
  const before = arrivals()
  for (const [params, pattern] of [
    [{ name: 'Get_Balance ' }, /must be spelled exactly/],
    [{ name: 'get_balance', Arguments: { sum: 9 } }, /differs from another name only in case/],
  ])
    assert.match(await atOwn({ id: 1, method: 'tools/call', params })(b), pattern)
  assert.equal(arrivals(), before)
})

test('Q9: nobody but a node calls the guard, and it hears of no call that a rule refuses', async () => {
  const before = guard.ran.length
  for (const tool of ['check', 'CHECK'])
    assert.match(await (await ownAddress(b, 'guard')).call(tool), /it is a guard, which only nodes may ask/)
  assert.match(await accountAt(b.url, payments).call('payments/guard:check'), /only nodes may ask/)
  await done('service disable payments/ledger:delete_account', { token: payments })
  assert.match(await post(b, { id: 'payments/ledger:delete_account' }), /has disabled the tool/)
  assert.equal(guard.ran.length, before)
})

const text = (words) => ({ type: 'text', text: words })

test('Q9: a verdict can be JSON in the only text of the result', async () => {
  guard.answer = () => ({ content: [text('{"allow": true}')] })
  assert.match(await post(b, { id: 'payments/ledger:get_balance' }), /done/)
})

test('Q9: a refusal has its reason, and the log has each verdict with its time', async () => {
  guard.answer = verdict({ allow: false, reason: 'over the quota' })
  await assertAll(false, /a guard has refused the call: over the quota/)
  const lines = await done('audit log --calls --service payments/ledger', { token: payments })
  assert.match(lines, /get_balance.*: forbidden after \d+ ms; guard: payments\/guard:check refused after \d+ ms/)
  assert.match(lines, /get_balance.*: ok after \d+ ms; guard: allowed after \d+ ms/)
})

const NONSENSE = {
  'is too slow': () => new Promise((resolve) => clock.schedule(6_000, () => resolve(ALLOW()))),
  'answers with an error of the protocol': () => undefined,
  'reports an error beside a yes': () => ({ ...ALLOW(), isError: true }),
  'answers nothing': () => ({ content: [] }),
  'answers in prose': () => ({ content: [text('allow')] }),
  'answers twice': () => ({ content: [text('{"allow": true}'), text('{"allow": false}')] }),
  ...Object.fromEntries(
    ['true', 1, null, [true]].map((allow) => [`says ${JSON.stringify(allow)}`, verdict({ allow })]),
  ),
}

for (const [title, answer] of Object.entries(NONSENSE))
  test(`Q9: a guard that ${title} lets nothing through`, async () => {
    guard.answer = answer
    await assertAll(false, /the call was not sent, because its guard payments\/guard:check gave no verdict/)
  })

test('Q9, R13: a guard that is down lets nothing through, and its services are not callable', async () => {
  guard.answer = ALLOW
  await guards.stop()
  await listed('guard', 1)
  await assertAll(false, /gave no verdict/)
  const { calls } = await accountAt(b.url, support).ask('GET', '/v1/services/payments/ledger')
  assert.deepEqual([calls.callable, calls.reason], [false, 'guard_down'])
  assert.equal(JSON.parse(await post(b, { id: 'payments/ledger:get_balance' })).ran, 'no')
  const onlyCalls = accountAt(b.url, await cluster.mint('--scope call'))
  assert.match(await onlyCalls.call('payments/ledger:get_balance'), /because its guard gave no verdict$/)
  await applied(TEAMS, '--prune')
  await eventually('a call', async () => /done/.test(await post(b, { id: 'payments/ledger:get_balance' })))
})
