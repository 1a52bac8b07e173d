import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signatureOf } from '../src/fields/tool-signature.ts'

const of = (inputSchema) => signatureOf({ name: 'f', inputSchema })

test('a signature has the required arguments first, and their types', () => {
  const properties = {
    limit: { anyOf: [{ type: 'integer' }, { type: 'null' }] },
    states: { type: 'array', items: { $ref: '#/$defs/State' } },
    id: { type: ['string', 'number'] },
  }
  assert.equal(
    of({ properties, required: ['id'], $defs: { State: { enum: ['open', 'paid'] } } }),
    "f(id: string|number, limit?: integer, states?: ('open'|'paid')[])",
  )
})

test('a signature is one short line for an odd schema', () => {
  for (const schema of [undefined, null, 7, [], { properties: 'x', required: [{}] }]) assert.equal(of(schema), 'f()')
  assert.equal(of({ oneOf: [{}] }), 'f(…)')
  assert.equal(of({ required: ['toString'], properties: { 'a\nb': { type: [{}] } } }), 'f(toString: any, a b?: any)')
  const a = { type: 'array', items: { $ref: '#/$defs/a' } }
  assert.equal(of({ properties: { a }, $defs: { a } }), 'f(a?: any[][][][])')
  assert.match(of({ required: Array.from({ length: 1000 }, (_, i) => `a${i}`) }), /^f\(.{100,120}, …\)$/)
})
