/** At every address, a greeting announces exactly what is then served. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, b, mint, support, listed, watch, atEnd } = await company([])

const [UI, SKILLS] = ['ui', 'skills'].map((name) => `io.modelcontextprotocol/${name}`)
/** What a client does when it finds a member in the capabilities, by the specifications. */
const USES = [
  [['tools'], 'tools/list'],
  [['prompts'], 'prompts/list'],
  [['resources'], 'resources/list'],
  [['resources', 'subscribe'], 'resources/subscribe'],
  [['completions'], 'completion/complete'],
  [['logging'], 'logging/setLevel'],
  [['tasks', 'list'], 'tasks/list'],
  [['tasks', 'cancel'], 'tasks/cancel'],
  [['extensions', UI], 'resources/read'],
  [['extensions', SKILLS], 'skills/list'],
  [['extensions', 'com.example/events'], 'events/list'],
  [['experimental', 'search'], 'search/query'],
  [['fromTheFuture'], 'future/list'],
]
const capabilities = {
  ...{ tools: {}, prompts: {}, resources: { subscribe: true }, completions: {}, logging: {} },
  tasks: { list: {}, cancel: {} },
  extensions: { [UI]: {}, [SKILLS]: {}, 'com.example/events': {} },
  experimental: { search: {} },
  fromTheFuture: {},
}
const view = 'ui://ledger/chart'
const marks = { ui: { resourceUri: view }, 'ui/resourceUri': view, 'openai/outputTemplate': view }

const ledger = await startLedger()
atEnd(ledger.close)
/** The extensions that the last client has announced to the server. */
let heard = []
ledger.tools = [toolOf('chart', 'Draws a chart.', { _meta: { ...marks, kept: 1 } })]
ledger.results = {
  ...Object.fromEntries(USES.map(([, method]) => [method, () => ({})])),
  'tools/list': () => ({ tools: ledger.tools }),
  'skills/list': () => ({ skills: [] }),
  initialize: (params) => {
    if (params.clientInfo.name === 'editor') heard = Object.keys(params.capabilities.extensions)
    return { protocolVersion: '2025-11-25', serverInfo: { name: 'ledger', version: '1' }, capabilities }
  },
}

const offers = [false, true].flatMap((resources) =>
  [false, true].map((shared) => ({ name: `ledger-${resources}-${shared}`, resources, shared })),
)
await watch(offers.map((offer) => ({ ...offer, url: ledger.url, callable: true })))
for (const { name } of offers) await listed(name)

const greeted = async (path, token) => {
  const headers = { authorization: `Bearer ${token}`, accept: 'application/json, text/event-stream' }
  const ask = async (method, params = { uri: view }) => {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    const init = { method: 'POST', headers: { ...headers, 'content-type': 'application/json' }, body }
    const answer = await fetch(b.url + path, init)
    if (answer.headers.has('mcp-session-id')) headers['mcp-session-id'] = answer.headers.get('mcp-session-id')
    return JSON.parse(/{.*}/.exec(await answer.text())[0])
  }
  const client = { capabilities: { extensions: { [UI]: {} } }, clientInfo: { name: 'editor', version: '1' } }
  const hello = () => ask('initialize', { protocolVersion: '2025-11-25', ...client })
  const { capabilities } = await eventually(`a greeting at ${path}`, async () => (await hello()).result)
  return { ask, has: (place) => place.reduce((outer, step) => outer?.[step], capabilities) !== undefined }
}

const isServed = async (ask, method) => (await ask(method)).error?.code !== -32601

const checkOwnAddresses = async (t, tokenFor) => {
  for (const { name, shared } of offers)
    await t.test(name, async () => {
      const { ask, has } = await greeted(`/mcp/payments/${name}`, await tokenFor(name))
      for (const [place, method] of USES) assert.equal(has(place), await isServed(ask, method), place.join(' '))
      const hasViews = await isServed(ask, 'resources/read')
      const { tools } = (await ask('tools/list', {})).result
      assert.deepEqual(tools[0]._meta, { ...(hasViews ? marks : { ui: {} }), kept: 1 })
      if (!shared) assert.deepEqual(heard, hasViews ? [UI] : [])
    })
}

test('the own address of a service, for a caller of the whole service', (t) => checkOwnAddresses(t, () => support))

test('for a caller of one tool', (t) =>
  checkOwnAddresses(t, (name) => mint.support(`--note one --tools payments/${name}:chart`)))

for (const path of ['/mcp', '/mcp?tools=payments/ledger-true-false'])
  test(path, async () => {
    const { ask, has } = await greeted(path, support)
    assert.ok(has(['tools']))
    for (const [place, method] of USES) if (has(place)) assert.ok(await isServed(ask, method), place.join(' '))
    assert.equal(has(['tools', 'listChanged']), path !== '/mcp')
    assert.doesNotMatch(JSON.stringify(await ask('tools/list', {})), /ui:\/\//)
  })

test('under approval', async (t) => {
  const admin = await cluster.mint('--scope admin --note root')
  const { stdout } = await cluster.command('service approval on', { ROLLCALL_TOKEN: admin })
  assert.match(stdout, /approved 4 tools/)
  const { ask } = await greeted('/mcp/payments/ledger-true-false', support)
  await eventually('approval', async () => !(await isServed(ask, 'future/list')))
  await checkOwnAddresses(t, () => support)
})
