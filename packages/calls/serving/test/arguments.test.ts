import assert from 'node:assert/strict'
import { test } from 'node:test'
import { paramHeaders } from '../../upstream/src/client/param-headers.ts'
import { fitsSchema } from '../src/tool-calls/arguments.ts'

const schema = {
  type: 'object',
  properties: { a: { type: 'number' }, place: { type: 'object', required: ['city'] } },
  required: ['a'],
  additionalProperties: false,
}

test('arguments fit a schema or not, and one that takes too long counts as fitting', () => {
  const fits = [{ a: 1 }, { c: 2 }, { a: '1' }, { a: 1, place: {} }].map((values) => fitsSchema(schema, values))
  assert.deepEqual(fits, [true, false, false, false])
  assert.equal(fitsSchema({ properties: { a: { pattern: '^(a+)+$' } } }, { a: `${'a'.repeat(40)}!` }), true)
})

test('arguments that a schema marks are repeated in headers', () => {
  const marked = (name) => ({ 'x-mcp-header': name })
  const properties = { zone: marked('Zone'), none: marked('None'), at: { properties: { id: marked('Id') } } }
  assert.deepEqual(paramHeaders({ properties }, '{"zone":"ø","none":null,"at":{"id":7}}'), [
    ['mcp-param-Zone', '=?base64?w7g=?='],
    ['mcp-param-Id', '7'],
  ])
})
