/** Ordinary calls at `/mcp` are answered without the MCP library, and no client may notice that. */
import assert from 'node:assert/strict'
import { text as bodyOf } from 'node:stream/consumers'
import { test } from 'node:test'
import { CALL_LIMITS } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { PlainCalls, plainCallIn } from '../../src/mcp/plain-call.ts'
import { createMcp } from '../../src/mcp/server.ts'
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

const requestOf = (version, name, values) => {
  const envelope = { [`${META}protocolVersion`]: version, [`${META}clientCapabilities`]: {} }
  const params = { name, arguments: values, _meta: { progressToken: 'p', ...(version === STATELESS && envelope) } }
  const headers = {
    accept: 'application/json, text/event-stream',
    'mcp-protocol-version': version,
    ...(version === STATELESS && { 'mcp-method': 'tools/call', 'mcp-name': name }),
  }
  return { headers, message: { jsonrpc: '2.0', id: 'a"b', method: 'tools/call', params } }
}
const isPlain = ({ message, headers }) => plainCallIn(message, headers, JSON.stringify(message)) !== undefined

const answerTo = async ({ message, headers }) => {
  const all = { ...headers, authorization: `Bearer ${support}`, 'content-type': 'application/json' }
  const response = await fetch(`${b.url}/mcp`, { method: 'POST', headers: all, body: JSON.stringify(message) })
  // The head of the answer has come with the first progress.
  ledger.release()
  const text = await response.text()
  const messages = (text.match(/(?<=^data: ).*/gm) ?? [text]).map((one) => JSON.parse(one))
  return { status: response.status, type: response.headers.get('content-type'), messages }
}

for (const version of ['2025-03-26', '2025-11-25', STATELESS]) {
  test(`a call in revision ${version} gets the answer that the library gives`, async () => {
    const calls = [
      ECHO,
      { id: 'ledger:echo', arguments: '{"text": "as a text"}' },
      { id: 'ledger:large', arguments: { megabytes: 1 } },
      ...['echo', 'picture', 'fail', 'crash', 'wait', 'unknown'].map((tool) => ({ id: `ledger:${tool}` })),
    ]
    for (const name of ['call_tool', 'read_tool'])
      for (const values of calls) {
        const [plain, unusual] = [requestOf(version, name, values), requestOf(version, name, values)]
        unusual.message.params.unknown = true
        assert.deepEqual([plain, unusual].map(isPlain), [true, false])
        assert.deepEqual(await answerTo(plain), await answerTo(unusual))
      }
  })

  test(`an invalid call in revision ${version} does not run`, async () => {
    const ran = ledger.ran.length
    for (const spoil of [
      ({ headers }) => Object.assign(headers, { 'mcp-protocol-version': '2020-01-01' }),
      ({ headers }) =>
        Object.assign(headers, version === STATELESS ? { 'mcp-name': 'read_tool' } : { accept: 'text/html' }),
      ({ message }) => Object.assign(message, { jsonrpc: '1.0' }),
      ({ message }) => Object.assign(message, { id: null }),
      ({ message }) => Object.assign(message.params._meta, { [`${META}protocolVersion`]: '2030-01-01' }),
      ({ message }) => Object.assign(message.params, { arguments: { ...ECHO, text: 'beside the id' } }),
      ({ message }) => Object.assign(message.params, { arguments: { ...ECHO, arguments: [] } }),
    ]) {
      const request = requestOf(version, 'call_tool', ECHO)
      spoil(request)
      const [{ error, result }] = (await answerTo(request)).messages
      assert.ok(error !== undefined || result.isError, String(spoil))
    }
    assert.equal(ledger.ran.length, ran)
  })
}

test('a slow call keeps its connection alive, and an internal error is a result that says it may have run', async () => {
  const [clock, errors] = [new ManualClock(), []]
  const tools = { call: () => new Promise((_, reject) => clock.schedule(2.5 * CALL_LIMITS.keepAliveMs, reject)) }
  const answer = new PlainCalls(tools, { clock, log: { error: (line) => errors.push(line) } }, {}).answer({
    requestId: 1,
  })
  clock.advance(2.5 * CALL_LIMITS.keepAliveMs)
  assert.match(await bodyOf((await answer).body), /^(: keepalive\n\n){2}event: message\n.*"isError":true.*may have run/)
  assert.deepEqual(errors, ['call failed'])
})

test('an internal error of a call that the library answers also says that it may have run', async () => {
  const errors = []
  const context = { info: { version: '1' }, log: { error: (line) => errors.push(line) } }
  const { serve } = createMcp(context, { call: () => Promise.reject(new Error('a bug')) })
  const { headers, message } = requestOf('2025-11-25', 'call_tool', ECHO)
  const request = new Request(b.url, { method: 'POST', headers: { ...headers, 'content-type': 'application/json' } })
  const response = await serve(request, message, { sees: 'usable', body: JSON.stringify(message) })
  assert.match(await response.text(), /may have run/)
  assert.deepEqual(errors, ['call failed'])
})
