import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toolResultText } from '../src/mcp/exact-result.ts'

const content = [{ type: 'text', text: '{"error":"sold out"}' }]
const shown = (value, notes) => JSON.parse(toolResultText({ text: JSON.stringify(value), value, notes }, false))

test('notes stand in _meta beside the fields of the server, and the content stays as it was', () => {
  const notes = { new_session: true, needs_input: true, address: 'http://node.invalid/mcp/shop/stock' }
  assert.deepEqual(shown({ content, isError: true, _meta: { trace: 7 } }, notes), {
    content,
    isError: true,
    _meta: { trace: 7, 'rollcall/new_session': true, 'rollcall/needs_input': true, 'rollcall/address': notes.address },
  })
})

test('a result without notes gets no _meta, and a _meta of null makes room for them', () => {
  assert.deepEqual(shown({ content }, {}), { content })
  assert.deepEqual(shown({ content, _meta: null }, { new_session: true })._meta, { 'rollcall/new_session': true })
})
