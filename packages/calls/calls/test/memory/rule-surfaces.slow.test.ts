/**
 * Walks every route and MCP method that shows or calls a tool, at a full node and at an edge node. A new route or tool of this
 * module fails the test until it is listed here, with its answer to a caller whom a rule refuses.
 */

import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { startAgent } from '../nodes/support/agent.ts'
import { startLedger } from '../nodes/support/ledger.ts'
import { plainClient } from '../nodes/support/servers.ts'
import { company, eventually } from './support/company.ts'

const { cluster, b, mint, payments, support, listed, editor, watch, atEnd } = await company()
const [ledger, secret, agent] = [await startLedger(), await startLedger(), await startAgent()]
for (const { close } of [ledger, secret, agent]) atEnd(close)
secret.tools = [{ ...secret.tools[0], name: 'get_salary', description: 'Returns what somebody earns.' }]
secret.instructions = 'Salaries are yearly.'
await watch([
  { name: 'ledger', url: ledger.url, callable: true },
  { name: 'payroll', url: secret.url, callable: true, resources: true },
  { name: 'translator', url: agent.url, callable: true },
])
for (const name of ['ledger', 'payroll', 'translator']) await listed(name)
for (const rule of ['ledger payments', 'ledger:get_* support', 'payroll payments', 'translator payments'])
  assert.equal((await cluster.command(`service allow payments/${rule}`, { ROLLCALL_TOKEN: payments })).code, 0)
const edge = await cluster.start('edge', ['node.mode=edge', 'access.read=token'])
const onlyCalls = await cluster.mint('--scope call --handle support')
const member = await mint.payments()

/** Texts of the servers that support may not use. A request of the walk has none of them. */
const REFUSED_TEXTS = [/Deletes an account/, /somebody earns/, /Salaries are yearly/, /Corrects spelling/, /Translates/]
const REFUSED_NAMES = [/delete_account/, /get_salary/, /proofread/]
const IDS = ['payments/ledger:delete_account', 'payments/payroll:get_salary', 'payments/translator:proofread']
const SERVICES = ['ledger', 'payroll', 'translator']
const VALUES = { message: 'hello' }

/** The arguments with which each tool of `/mcp` is asked, and whether they name the refused tool themselves. */
const TOOLS = {
  find_tools: [
    {},
    { query: '', limit: 50 },
    { query: 'delete salary spelling' },
    ...SERVICES.map((service) => ({ service })),
  ],
  search_agents: [{}, { query: 'delete salary spelling' }, { include_inactive: true }],
  get_agent: SERVICES.map((id) => ({ id })),
  describe_tool: [...IDS, 'ledger:delete_acount'].map((id) => ({ id })),
  read_tool: IDS.map((id) => ({ id, arguments: VALUES })),
  call_tool: [...IDS, 'ledger:delete_acount'].map((id) => ({ id, arguments: VALUES })),
}
const NAMING = ['describe_tool', 'read_tool', 'call_tool']

const atMcp = async (url, token) => {
  const { client, use } = await editor(token, undefined, { url })
  const names = (await client.listTools()).tools.map(({ name }) => name)
  assert.deepEqual(
    names.filter((name) => !(name in TOOLS)),
    [],
  )
  const answers = [{ text: client.getInstructions() }]
  for (const name of names)
    for (const input of TOOLS[name])
      answers.push({
        text: JSON.stringify(await use(name, input)),
        isNamed: NAMING.includes(name) && IDS.includes(input.id),
      })
  answers.push({ text: JSON.stringify(await client.readResource({ uri: 'ledger://2026' }).catch(String)) })
  return answers
}

const atOwnAddress = async (url, token) => {
  const answers = []
  for (const [at, service] of SERVICES.entries()) {
    const session = plainClient(`${url}/mcp/payments/${service}`, token)
    answers.push(await session.begin())
    for (const method of ['server/discover', 'tools/list', 'prompts/list'])
      answers.push(await session.send({ id: 1, method }))
    const call = { id: 1, method: 'tools/call', params: { name: IDS[at].split(':')[1], arguments: VALUES } }
    answers.push({ ...(await session.send(call)), isNamed: true })
  }
  return answers
}

const send = async (url, token, body) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  return {
    text: await (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).text(),
    isNamed: true,
  }
}
const atCalls = (url, token) => Promise.all(IDS.map((id) => send(`${url}/v1/calls`, token, { id, arguments: VALUES })))
const AGENT = 'payments/translator'
/** Walks the four routes. A caller who is refused has no task, and tries with that of the member. */
const atTasks = async (url, token) => {
  const post = (path, body, who = token) => send(`${url}/v1/tasks${path}`, who, { id: AGENT, ...body })
  const started = await post('', { arguments: { message: 'which?' } })
  const task = token === member ? JSON.parse(started.text).task : membersTask
  const events = await fetch(`${url}/v1/tasks/events?id=${AGENT}&task=${task}`, {
    headers: { authorization: `Bearer ${token}` },
  })
  const followed = { text: await events.text(), isNamed: true }
  assert.equal(followed.text.includes('Formal or informal?'), token === member, followed.text)
  const asked = JSON.parse(followed.text.trim().split('\n').at(-1)).task ?? task
  const answers = [
    await post('/answer', { task: asked, arguments: { message: 'really?' } }),
    await post('/cancel', { task }),
  ]
  assert.deepEqual(
    answers.map(({ text }) => 'error' in JSON.parse(text)),
    [token !== member, token !== member],
  )
  return [started, followed, ...answers]
}
const { task: membersTask } = await eventually('a task', async () => {
  const started = JSON.parse(
    (await send(`${b.url}/v1/tasks`, member, { id: AGENT, arguments: { message: 'which?' } })).text,
  )
  return started.task && started
})
const atCallable = async (url, token) => {
  const states = new RollcallClient({ registries: [url], token }).watchCallable(
    SERVICES.map((name) => `payments/${name}`),
  )
  const seen = await Array.fromAsync(SERVICES, async () => (await states.next()).value)
  await states.return()
  assert.deepEqual(
    seen.map(({ callable }) => callable),
    [true, token === member, token === member],
  )
  return [{ text: JSON.stringify(seen) }]
}
const atSelection = async (url, token) => {
  const session = plainClient(`${url}/mcp?tools=${SERVICES.map((name) => `payments/${name}`)}`, token)
  return [await session.begin(), await session.send({ id: 1, method: 'tools/list' })]
}
const atRefused = (method) => (url, token) =>
  Promise.all(
    ['payroll', 'translator'].map(async (name) => {
      const answer = await plainClient(`${url}/mcp/payments/${name}`, token).send(undefined, {}, method)
      assert.equal([403, 404].includes(answer.status), token !== member, `${method} ${answer.status}`)
      return answer
    }),
  )

/** `reads` needs the scope `search`, and shows the whole registry (decision 020). `none` shows no definition, and calls no tool. table.test.ts has the rest. */
const ROUTES = {
  answerMcp: atMcp,
  sendToService: atOwnAddress,
  listenToService: atRefused('GET'),
  endServiceSession: atRefused('DELETE'),
  listenToMcp: atSelection,
  callTool: atCalls,
  startTask: atTasks,
  followTask: 'with startTask',
  answerTask: 'with startTask',
  cancelTask: 'with startTask',
  watchCallable: atCallable,
  findTools: 'in the table',
  describeTool: 'in the table',
  explainAccess: 'in the table',
  listRules: 'reads',
  listApprovals: 'reads',
  listCalls: 'reads',
  countCalls: 'reads',
  changeRules: 'none',
  approveDefinitions: 'none',
  requireApproval: 'none',
  listConnections: 'none',
  addConnection: 'none',
  finishConnection: 'none',
  endConnection: 'none',
  findEndedCallers: 'none',
  reportTaskEnds: 'none',
  listAdminRules: 'none',
  applyAdminRules: 'none',
  restartService: 'none',
  diagnoseService: 'none',
  getClientDocument: 'none',
  getStandIn: 'reads',
}

const walk = async (node, token) => {
  const walkers = Object.values(ROUTES).filter((one) => typeof one === 'function')
  const answers = []
  for (const walker of walkers) answers.push(...(await walker(node.url, token)))
  return answers
}
const ran = () => [...ledger.ran, ...secret.ran].map(({ name }) => name).concat(agent.ran.map(() => 'agent'))

test('the walk has every route of the module, apart from those of the relay and the tunnels', async () => {
  const folder = new URL('../../src/', import.meta.url)
  const files = readdirSync(folder, { recursive: true }).filter(
    (path) => path.endsWith('.ts') && !/^(?:relay|tunnels)\//.test(path),
  )
  const source = files.map((path) => readFileSync(new URL(path, folder), 'utf8')).join()
  const { paths } = await (await fetch(`${b.url}/openapi.json`)).json()
  const all = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, one]) => ({ path, method, ...one })),
  )
  const own = all.filter(({ operationId }) => source.includes(`id: '${operationId}'`))
  assert.deepEqual(own.map(({ operationId }) => operationId).sort(), Object.keys(ROUTES).sort())
  assert.doesNotMatch(source, /docs: 'unlisted'/)
  for (const { path, operationId } of own.filter((one) => ROUTES[one.operationId] === 'reads'))
    assert.equal(
      (await fetch(b.url + path, { headers: { authorization: `Bearer ${onlyCalls}` } })).status,
      403,
      operationId,
    )
})

for (const [where, node] of Object.entries({ 'a full node': b, 'an edge node': edge })) {
  test(`Q4: at ${where}, no surface shows or runs a tool that a rule refuses`, async () => {
    const { text } = await eventually(where, () => editor(support, undefined, node))
    await eventually('a call', async () => (await text('ledger:get_balance')) === 'done')
    for (const token of [support, onlyCalls]) {
      const before = ran().length
      const answers = await walk(node, token)
      assert.equal(ran().length, before)
      assert.ok(answers.filter(({ text }) => text.includes('get_balance')).length >= 5)
      for (const { text, isNamed } of answers)
        for (const pattern of [...REFUSED_TEXTS, ...(isNamed ? [] : REFUSED_NAMES)]) assert.doesNotMatch(text, pattern)
      for (const { url } of [secret, agent]) assert.ok(!answers.some(({ text }) => text.includes(new URL(url).host)))
    }
  })

  test(`at ${where}, the same walk shows and runs all of them for a caller who is allowed`, async () => {
    const before = ran().length
    const seen = (await walk(node, member)).map(({ text }) => text).join()
    for (const pattern of [...REFUSED_TEXTS, ...REFUSED_NAMES]) assert.match(seen, pattern)
    assert.equal(ran().length - before, 12)
  })

  test(`at ${where}, each reader learns what it may call itself, also from a list that readers share`, async () => {
    const read = async (path, token) =>
      (await fetch(node.url + path, { headers: { authorization: `Bearer ${token}` } })).json()
    const allowedIn = (services) => services.flatMap(({ name, calls }) => (calls.allowed ? name : [])).sort()
    for (const [token, allowed, refused] of [
      [member, SERVICES, [[], []]],
      [support, ['ledger'], [['delete_account'], undefined]],
    ]) {
      for (const query of ['implied=true', 'implied=true&sort=uptime'])
        assert.deepEqual(allowedIn((await read(`/v1/services?${query}`, token)).services), allowed)
      const details = await Promise.all(SERVICES.map((name) => read(`/v1/services/${name}`, token)))
      assert.deepEqual(allowedIn(details), allowed)
      const tools = await Promise.all(details.slice(0, 2).map(({ service_id: id }) => read(`/v1/tools/${id}`, token)))
      assert.deepEqual(
        tools.map((one) => one.refused?.map(({ name }) => name)),
        refused,
      )
    }
    assert.equal((await read('/v1/login', support)).caller.name, 'desk-2')
  })
}

test('a token that may only call cannot tell what is refused from what does not exist', async () => {
  const { use, client } = await editor(onlyCalls)
  assert.equal((await use('call_tool', { id: 'ledger:get_balance' })).content[0].text, 'done')
  assert.deepEqual((await client.listTools()).tools.map(({ name }) => name).sort(), [
    'call_tool',
    'describe_tool',
    'find_tools',
    'read_tool',
  ])
  const differ = async (tool, inputs) =>
    new Set(await Promise.all(inputs.map(async (input) => JSON.stringify(await use(tool, input))))).size
  for (const tool of NAMING)
    assert.equal(
      await differ(
        tool,
        [...IDS, 'ledger:get_nothing', 'payroll:nothing', 'nowhere:nothing'].map((id) => ({ id })),
      ),
      1,
    )
  assert.equal(await differ('find_tools', [{ service: 'payroll' }, { service: 'nowhere' }]), 1)
  const [hidden, absent] = await Promise.all(
    ['payroll', 'nowhere'].map((name) => plainClient(`${b.url}/mcp/payments/${name}`, onlyCalls).begin()),
  )
  assert.deepEqual([hidden.status, hidden.text.replace('payroll', 'nowhere')], [absent.status, absent.text])
})

test('the API shows a refused tool to a reader, as one that it cannot call', async () => {
  const answer = await fetch(`${b.url}/v1/tools?service=ledger`, { headers: { authorization: `Bearer ${support}` } })
  assert.deepEqual((await answer.json()).tools.map(({ id, callable }) => [id, callable]).sort(), [
    ['payments/ledger:delete_account', false],
    ['payments/ledger:get_balance', true],
  ])
})

test('tools and info show signatures, what is refused, and whether the caller can use the service', async () => {
  const run = (line) => cluster.command(line, { ROLLCALL_TOKEN: support })
  const tools = await run('tools ledger')
  assert.match(
    tools.stdout,
    /^delete_account\(\) {2}refused: no rule of the service allows it.*\n.*\nget_balance\(\)$/m,
  )
  assert.match(tools.stderr, /You can use 1 of its 2 tools\./)
  assert.equal((await run('tools ledger -q')).stdout, 'delete_account\nget_balance')
  assert.match(
    (await run('info ledger')).stdout,
    /^summary +\S.*\nfor you +You can use 1 of its 2 tools\.\ntools +delete_account\(\) {2}refused\n +get_balance\(\)$/m,
  )
  assert.match((await run('info payroll')).stdout, /^for you +You may not call it: only what a rule allows passes/m)
})

test('a rule cannot name one skill of an agent', async () => {
  const { stderr } = await cluster.command('service disable payments/translator:proofread', {
    ROLLCALL_TOKEN: payments,
  })
  assert.match(stderr, /a rule holds for the whole agent; name payments\/translator/)
})
