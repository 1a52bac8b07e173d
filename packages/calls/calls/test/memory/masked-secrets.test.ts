/** Each kind of server repeats its owner's key, in each encoding and in each part of its answer. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { appended, BEGUN, STREAM, scriptedAgent, sse, status } from '../../../serving/test/support/scripted-agent.ts'
import { company } from './support/company.ts'
import { scripts } from './support/programs.ts'
import { pass } from './support/time.ts'

const { b, support, callable, watch, atEnd } = await company()

const PARTS = ['Zq7first', 'middle4Xk', 'Yw9last']
const KEY = `${PARTS[0]}/${PARTS[1]}+${PARTS[2]}`
const FOLDER = '/srv/reports-2027/q1'
const inBase64 = (prefix) => `<${btoa(`${prefix}${KEY}&page=2`)}>`
const SAID = [
  ...[
    KEY,
    encodeURIComponent(KEY),
    encodeURIComponent(KEY).replace('%2F', '%2f'),
    encodeURIComponent(encodeURIComponent(KEY)),
  ],
  ...[KEY.replace('/', '\\/'), KEY.replace('+', '\\u002B'), KEY.replace('/', '&#x2F;')],
  ...['k=', 'ke=', 'key='].map(inBase64),
  `in ${FOLDER}`,
].join(' ')

const assertMasked = (answer) => {
  const decoded = [...answer.matchAll(/<([\w+/=]+)>/g)].map(([, encoded]) => atob(encoded))
  for (const part of PARTS) assert.ok(![answer, ...decoded].join().includes(part), answer)
  assert.ok(answer.includes(`in ${FOLDER}`), answer)
  for (const one of decoded) assert.match(one, /^k.*\*{10}.*&page=2$/s)
}

const TOOLS = ['result', 'tool_error', 'rpc_error']
const messagesFor = ({ id, method, params }) => {
  if (id === undefined) return []
  const content = [
    { type: 'text', text: SAID },
    { type: 'resource_link', name: 'next', uri: `https://example.org/?key=${encodeURIComponent(KEY)}` },
  ]
  const result = { content, structuredContent: { [KEY]: SAID }, _meta: { said: SAID } }
  const progressToken = params?._meta?.progressToken
  const answers = {
    initialize: {
      result: { protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'x', version: '1' } },
    },
    ping: { result: {} },
    'tools/list': { result: { tools: TOOLS.map((name) => ({ name, inputSchema: { type: 'object' } })) } },
    result: { result },
    tool_error: { result: { ...result, isError: true } },
    rpc_error: { error: { code: -32_000, message: `in ${FOLDER} ${SAID}`, data: { said: SAID } } },
  }
  const notices = [
    { method: 'notifications/progress', params: { progressToken, progress: 1, message: SAID } },
    { method: 'notifications/message', params: { level: 'info', data: SAID } },
  ]
  const answer = answers[params?.name ?? method] ?? { error: { code: -32_601, message: 'unknown' } }
  return [...(method === 'tools/call' ? notices : []), { id, ...answer }].map((one) => ({ jsonrpc: '2.0', ...one }))
}

scripts.set('tattler', ({ stdin, stdout, exit }) =>
  createInterface({ input: stdin })
    .on('line', (line) =>
      stdout.write(
        messagesFor(JSON.parse(line))
          .map((one) => `${JSON.stringify(one)}\n`)
          .join(''),
      ),
    )
    .on('close', () => exit(0)),
)

const paths = Object.fromEntries(
  ['result', 'tool_error', 'file'].map((name) => [`/${name}`, { get: { operationId: name } }]),
)
const http = createServer(async (request, response) => {
  const body = await text(request)
  const [path] = request.url.split('?')
  const json = (value, code = 200) =>
    response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(value))
  if (path === '/openapi.json') return json({ openapi: '3.1.0', info: { title: 'x' }, paths })
  if (path === '/file') return response.writeHead(200, { 'content-type': 'application/pdf' }).end(`%PDF ${KEY}`)
  if (path !== '/mcp') return json({ next: SAID }, path === '/tool_error' ? 400 : 200)
  const messages = request.method === 'POST' ? messagesFor(JSON.parse(body)) : undefined
  if (!messages?.length) return response.writeHead(messages ? 202 : 405).end()
  response
    .writeHead(200, { 'content-type': `text/event-stream; said="${KEY}"` })
    .end(messages.map((one) => `data: ${JSON.stringify(one)}\n\n`).join(''))
})
await once(http.listen(0, '127.0.0.1'), 'listening')
atEnd(() => http.close().closeAllConnections())
const url = `http://127.0.0.1:${http.address().port}`

const post = async (path, body, more) => {
  const accept = 'application/json, text/event-stream'
  const headers = { authorization: `Bearer ${support}`, 'content-type': 'application/json', accept, ...more }
  const response = await fetch(b.url + path, { method: 'POST', headers, body: JSON.stringify(body) })
  return { headers: response.headers, text: JSON.stringify([...response.headers]) + (await response.text()) }
}

const overMcp = async (path, name, values) => {
  const greeting = { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'x', version: '1' } }
  const { headers } = await post(path, { jsonrpc: '2.0', id: 1, method: 'initialize', params: greeting })
  const session = headers.has('mcp-session-id') && { 'mcp-session-id': headers.get('mcp-session-id') }
  const params = { name, arguments: values, _meta: { progressToken: 1 } }
  return post(path, { jsonrpc: '2.0', id: 2, method: 'tools/call', params }, session)
}

const ENTRANCES = [
  (name, tool, values) => post('/v1/calls', { id: `payments/${name}:${tool}`, arguments: values }),
  (name, tool, values) => overMcp('/mcp', 'call_tool', { id: `payments/${name}:${tool}`, arguments: values }),
  (name, tool, values) => overMcp(`/mcp/payments/${name}`, tool, values),
]

const api = { openapi: `${url}/openapi.json`, callable: ['result', 'tool_error', 'file'] }
const query = `?api_key=${encodeURIComponent(KEY)}`
const SERVERS = {
  'mcp-query': { url: `${url}/mcp${query}` },
  'mcp-bearer': { url: `${url}/mcp`, headers: { authorization: `Bearer ${KEY}` } },
  'mcp-basic': { url: `${url}/mcp`, headers: { authorization: `Basic ${btoa(`ada:${KEY}`)}` } },
  'local-variable': { command: 'node', args: ['tattler', FOLDER], env: { API_KEY: KEY } },
  'local-option': { command: 'node', args: ['tattler', FOLDER, '--token', KEY] },
  'local-header': { command: 'node', args: ['tattler', FOLDER, '--header', `Authorization: Bearer ${KEY}`] },
  'api-query': { url: `${url}/${query}`, ...api },
  'api-header': { url, headers: { 'x-api-key': KEY }, ...api },
}
await watch(Object.entries(SERVERS).map(([name, members]) => ({ name, callable: true, ...members })))

for (const [name, { openapi, command }] of Object.entries(SERVERS))
  test(`no answer of ${name} has the owner's key, at any entrance`, async () => {
    await callable(`payments/${name}:result`)
    for (const enter of ENTRANCES) {
      for (const tool of ['result', 'tool_error']) assertMasked((await enter(name, tool, {})).text)
      // The error of a local server also loses the paths in its command.
      if (!openapi) assertMasked((await enter(name, 'rpc_error', {})).text + (command ? `in ${FOLDER}` : ''))
      else assert.match(atob(/"blob":"(.*?)"/.exec((await enter(name, 'file', {})).text)[1]), /^%PDF.{1,2}\*+.?$/s)
    }
  })

test('an agent that streams the key in pieces shows it to no caller, and to no follower of its task', async (t) => {
  const { address } = await scriptedAgent(t, async ({ method }, response) => {
    const supportedInterfaces = [{ url: address, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
    const card = { name: 'agent', skills: [], supportedInterfaces, capabilities: { streaming: true } }
    if (method === undefined)
      return void response.setHeader('content-type', 'application/json').end(JSON.stringify(card))
    response.writeHead(200, STREAM).write(sse(BEGUN, status('WORKING', SAID)))
    for (const piece of `${KEY} in ${FOLDER}`.match(/.{1,9}/g)) {
      await pass(2_000)
      response.write(sse(appended('a', piece)))
    }
    response.end(sse(status('COMPLETED')))
  })
  await watch([{ name: 'agent', url: address, protocol: 'a2a', callable: true, headers: { 'x-api-key': KEY } }])
  await callable('payments/agent:ask')
  for (const enter of ENTRANCES) assertMasked((await enter('agent', 'ask', { message: 'Go' })).text)
  const started = await post('/v1/tasks', { id: 'payments/agent:ask', arguments: { message: 'Go' } })
  const task = /"task":"(.*?)"/.exec(started.text)[1]
  const headers = { authorization: `Bearer ${support}` }
  const events = await (
    await fetch(`${b.url}/v1/tasks/events?${new URLSearchParams({ id: 'payments/agent:ask', task })}`, { headers })
  ).text()
  assert.ok(events.match(/"chunk"/g)?.length > 1, events)
  assertMasked(events)
})
