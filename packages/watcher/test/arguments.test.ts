import assert from 'node:assert/strict'
import { test } from 'node:test'
import { argumentsProblem } from '../src/calls/arguments.ts'

const schema = {
  type: 'object',
  properties: { a: { type: 'number' }, place: { type: 'object', required: ['city'] } },
  required: ['a'],
  additionalProperties: false,
}

test('a wrong argument is named once, in plain words', () => {
  assert.equal(argumentsProblem(schema, { a: 1 }), undefined)
  assert.equal(argumentsProblem(schema, { c: 2 }), 'missing "a"; c: not allowed')
  assert.equal(argumentsProblem(schema, { a: '1' }), 'a: the value type "string" is invalid. Expected "number"')
  assert.equal(argumentsProblem(schema, { a: 1, place: {} }), 'place: missing "city"')
})
