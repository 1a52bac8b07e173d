/** `/mcp` is answered without the server of the official library, and no client may notice that. */
import assert from 'node:assert/strict'
import { text as bodyOf } from 'node:stream/consumers'
import { test } from 'node:test'
import { createMcpHandler, McpServer } from '@modelcontextprotocol/server'
import { CALL_LIMITS, mcpRequest } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { z } from 'zod'
import { respond } from '../../src/mcp/server.ts'
import { writeAnswer } from '../../src/mcp/write-answer.ts'
import { company, eventually } from './support/company.ts'

const { b, support, listed, server, editor, watch } = await company()
const ledger = await server({ hasSessions: false })
await watch([{ name: 'ledger', url: ledger.url, callable: true }])
await listed('ledger')
const model = await editor(support)
await eventually('the tunnel', async () => !(await model.call('ledger:picture')).isError)

const META = 'io.modelcontextprotocol/'
const STATELESS = '2026-07-28'
const ECHO = { id: 'ledger:echo', arguments: { text: 'hi' } }

const echoed = await model.call(ECHO.id, ECHO.arguments)
const { tools } = await model.client.listTools()
let libraryCalls = 0
const libraryServer = () => {
  const mcp = new McpServer(model.client.getServerVersion(), { instructions: model.client.getInstructions() })
  const inputSchema = z.strictObject({ id: z.string(), arguments: z.unknown().optional() })
  mcp.registerTool('call_tool', { inputSchema }, () => ++libraryCalls && echoed)
  mcp.server.registerCapabilities({ resources: {}, tools: { listChanged: false } })
  mcp.server.setRequestHandler('tools/list', () => ({ tools }))
  mcp.server.setRequestHandler('resources/list', () => ({ resources: [] }))
  mcp.server.setRequestHandler('resources/templates/list', () => ({ resourceTemplates: [] }))
  return mcp
}
const library = createMcpHandler(libraryServer, { maxSubscriptions: 0, logger: {} })

const CLIENT = { capabilities: {}, clientInfo: { name: 'test', version: '1' } }
const REQUESTS = [
  ...['2025-03-26', '2001-01-01'].map((protocolVersion) => ['initialize', { protocolVersion, ...CLIENT }]),
  ...['ping', 'server/discover', 'tools/list', 'resources/list', 'resources/templates/list'].map((one) => [one, {}]),
  ...['prompts/list', 'logging/setLevel', 'toString', 'subscriptions/listen', 'tools/call'].map((one) => [one, {}]),
  ...[ECHO, { ...ECHO, text: 'beside the id' }, { id: 7 }, undefined, []].map((values) => [
    'tools/call',
    { name: 'call_tool', arguments: values },
  ]),
  ['tools/call', { name: 'unknown' }],
]
const CHANGES = [
  () => undefined,
  ...['accept', 'mcp-protocol-version', 'mcp-method', 'mcp-name'].flatMap((name) => [
    ({ headers }) => delete headers[name],
    ({ headers }) => Object.assign(headers, { [name]: '2020-01-01' }),
  ]),
  ({ headers }) => Object.assign(headers, { 'mcp-name': `=?base64?${btoa('call_tool')}?=` }),
  ...[{ jsonrpc: '1.0' }, { id: null }, { id: undefined }, { id: {} }, { method: undefined }, { toJSON: () => 7 }].map(
    (change) =>
      ({ message }) =>
        Object.assign(message, change),
  ),
  ({ message }) => Object.assign(message.params, { unknown: true }),
  ({ message, headers }) => {
    message.params._meta[`${META}protocolVersion`] = '2030-01-01'
    headers['mcp-protocol-version'] = '2030-01-01'
  },
]

const requestOf = (version, method, params) => {
  const envelope = { [`${META}protocolVersion`]: version, [`${META}clientCapabilities`]: {} }
  const _meta = { progressToken: 'p', ...(version === STATELESS && envelope) }
  const headers = {
    authorization: `Bearer ${support}`,
    'content-type': 'application/json',
    accept: 'application/json, text/event-stream',
    'mcp-protocol-version': version,
    ...(version === STATELESS && { 'mcp-method': method, ...(params.name && { 'mcp-name': params.name }) }),
  }
  return { headers, message: { jsonrpc: '2.0', id: 'a"b', method, params: { ...params, _meta } } }
}

/** Errors may differ in their words. */
const seenIn = async (response) => {
  const [{ status, headers }, text] = [response, await response.text()]
  if (text === '') return { status }
  // The library writes out what is false by default.
  const { error, ...rest } = JSON.parse((/(?<=^data: ).*/m.exec(text)?.[0] ?? text).replace('"listChanged":false', ''))
  return { status, type: headers.get('content-type').split(';')[0], code: error?.code, ...rest }
}

for (const version of ['2025-11-25', STATELESS])
  test(`valid and invalid requests of revision ${version} get the answers that the library gives, and run as often`, async () => {
    const lead = ledger.ran.length - libraryCalls
    for (const [method, params] of REQUESTS)
      for (const change of CHANGES) {
        const request = requestOf(version, method, params)
        change(request)
        const init = { method: 'POST', headers: request.headers, body: JSON.stringify(request.message) }
        // The route passes on only an object.
        const forLibrary = new Request(b.url, { ...init, body: init.body.startsWith('{') ? init.body : '' })
        const [ours, theirs] = [await fetch(`${b.url}/mcp`, init), await library.fetch(forLibrary)]
        assert.deepEqual({ init, ...(await seenIn(ours)) }, { init, ...(await seenIn(theirs)) })
        assert.equal(ledger.ran.length - libraryCalls, lead, init.body)
      }
  })

test('a slow call keeps its connection alive, and an internal error is a result that says it may have run', async () => {
  const [clock, errors] = [new ManualClock(), []]
  const context = { clock, log: { error: (line) => errors.push(line) } }
  const reply = { header: () => reply, type: () => reply }
  const call = () => new Promise((_, reject) => clock.schedule(2.5 * CALL_LIMITS.keepAliveMs, reject))
  const message = mcpRequest('tools/call', { name: 'call_tool', arguments: ECHO })
  const answer = writeAnswer({ context, reply }, message, () => respond({ context, message, tools: { call } }))
  clock.advance(2.5 * CALL_LIMITS.keepAliveMs)
  assert.match(
    await bodyOf((await answer).value),
    /^(: keepalive\n\n){2}event: message\n.*"isError":true.*may have run/,
  )
  assert.deepEqual(errors, ['call failed'])
})
