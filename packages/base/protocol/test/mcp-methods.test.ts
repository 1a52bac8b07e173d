import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methodHas } from '../src/index.ts'

const TRAITS = ['forTools', 'approvable', 'harmless', 'unguarded', 'describes']
const traitsOf = (method) => TRAITS.filter((trait) => methodHas(method, trait))

test('an unknown method has no trait, also if it is named like a member of every object', () => {
  for (const method of ['orders/cancel', 'list', 'constructor', '__proto__', '', undefined])
    assert.deepEqual(traitsOf(method), [], method)
})

test('an unknown list may be repeated, but is guarded and does not pass under approval', () => {
  assert.deepEqual(traitsOf('orders/list'), ['harmless', 'describes'])
})

test('a call of a tool is in every offer, and is logged, guarded and never repeated', () => {
  assert.deepEqual(traitsOf('tools/call'), ['forTools'])
})
