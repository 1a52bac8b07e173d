import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mcpRequest, ok, resultFrame } from '@rollcall/protocol'
import { respond } from '../src/mcp/server.ts'

const content = [{ type: 'text', text: '{"error":"sold out"}' }]
const shown = async (value, notes) => {
  const { body, facts } = resultFrame({ text: JSON.stringify(value), value, notes })
  const message = mcpRequest('tools/call', { name: 'call_tool', arguments: { id: 'stock:count' } })
  const { pieces } = await respond({ message, tools: { call: () => ok({ ...facts, body: Buffer.from(body) }) } })
  return JSON.parse(pieces.join('')).result
}

test('notes stand in _meta beside the fields of the server, and the content stays as it was', async () => {
  const notes = { new_session: true, needs_input: true, address: 'http://node.invalid/mcp/shop/stock' }
  assert.deepEqual(await shown({ content, isError: true, _meta: { trace: 7 } }, notes), {
    content,
    isError: true,
    _meta: { trace: 7, 'rollcall/new_session': true, 'rollcall/needs_input': true, 'rollcall/address': notes.address },
  })
})

test('a result without notes gets no _meta, and a _meta of null makes room for them', async () => {
  assert.deepEqual(await shown({ content }, {}), { content })
  assert.deepEqual((await shown({ content, _meta: null }, { new_session: true }))._meta, {
    'rollcall/new_session': true,
  })
})

test('a result without content gets one, and structured content that is no object is wrapped for older clients', async () => {
  assert.deepEqual(await shown({}, { new_session: true }), { content: [], _meta: { 'rollcall/new_session': true } })
  assert.deepEqual(await shown({ structuredContent: [7] }, {}), {
    content: [{ type: 'text', text: '[7]' }],
    structuredContent: { result: [7] },
  })
})
