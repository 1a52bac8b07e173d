import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cases } from '@rollcall/testkit'
import { Ajv2020 } from 'ajv/dist/2020.js'
import * as fc from 'fast-check'
import { argumentsOf } from '../src/app/tool-arguments.ts'
import { draftArguments } from '../src/app/tool-draft.ts'

const fieldsOf = (inputSchema: unknown) => argumentsOf({ name: 'a', inputSchema }).flatMap((one) => [one, ...one.inner])

test('the arguments of a tool are read from a schema of any shape', () => {
  const textOf = (inputSchema: unknown): readonly string[] =>
    argumentsOf({ name: 'a', inputSchema }).map(
      ({ name, type, isRequired }) => `${name}${isRequired ? '' : '?'} ${type}`,
    )
  const properties = {
    days: { anyOf: [{ type: 'integer' }, { type: 'null' }] },
    port: { type: 'string' },
    units: { type: 'array', items: { enum: ['m', 'ft'] } },
    odd: { type: { toString: 1 }, description: 7 },
  }
  const expected = ['port string', 'days? integer | null', 'units? ("m" | "ft")[]', 'odd? ']
  assert.deepEqual(textOf({ properties, required: ['port'] }), expected)
  for (const odd of [undefined, null, 'text', { properties: ['a'], required: 7 }]) assert.deepEqual(textOf(odd), [])
})

/** A schema, and the paths of the fields within it. */
type Made = readonly [schema: object, paths: readonly string[]]

const LEAVES = [
  ...['string', 'boolean', 'null', ['integer', 'null']].map((type) => ({ type })),
  ...[{ enum: ['red', 'blue'] }, { const: 'cat' }, { type: 'integer', default: 7 }, {}],
  ...[{ exclusiveMinimum: 0 }, { maximum: -3 }, { minimum: 7, multipleOf: 5 }].map((one) => ({
    type: 'integer',
    ...one,
  })),
  { type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 },
]

/** Each wraps a schema as Pydantic or Zod would, and names the step that this adds to a path. */
const WRAPPERS: readonly ((schema: object, define: (schema: object) => object) => readonly [object, string])[] = [
  (schema, define) => [define(schema), ''],
  (schema, define) => [{ allOf: [define(schema)], description: 'Older Pydantic.' }, ''],
  (schema) => [{ anyOf: [{ type: 'null' }, schema] }, ''],
  (schema) => [{ type: 'array', items: schema }, '[]'],
  (schema) => [{ type: 'array', items: schema, minItems: 2 }, '[]'],
  (schema) => [{ type: 'array', prefixItems: [{ type: 'string' }, schema], minItems: 2 }, '[1]'],
  (schema) => [{ type: 'object', additionalProperties: schema }, '.*'],
]

const toolSchema = fc.gen().map((generate): Made => {
  const $defs: Record<string, object> = {}
  const define = (schema: object): object => {
    const name = `Model/${Object.keys($defs).length} é`
    $defs[name] = schema
    return { $ref: `#/$defs/${encodeURIComponent(name.replace('/', '~1'))}` }
  }
  const model = (depth: number): Made => {
    const fields = ['a', 'b'].map((name) => [name, field(depth + 1)] as const)
    const properties = Object.fromEntries(fields.map(([name, [schema]]) => [name, schema]))
    const paths = fields.flatMap(([name, [, inner]]) => ['', ...inner].map((path) => `.${name}${path}`))
    return [{ type: 'object', properties, required: generate(fc.subarray, ['a', 'b']) }, paths]
  }
  const field = (depth: number): Made => {
    const kind = depth > 5 ? 'leaf' : generate(fc.constantFrom, 'leaf', 'model', 'wrapped', 'wrapped', 'itself')
    if (kind === 'leaf') return [generate(fc.constantFrom, ...LEAVES), []]
    if (kind === 'model') return model(depth)
    if (kind === 'itself') return [{ anyOf: [{ $ref: '#' }, { type: 'null' }] }, []]
    const [inner, paths] = field(depth + 1)
    const [schema, step] = generate(fc.constantFrom, ...WRAPPERS)(inner, define)
    return [schema, paths.map((path) => step + path)]
  }
  const [schema, paths] = model(0)
  return [{ ...schema, $defs }, paths.map((path) => path.slice(1))]
})

test('a draft fits its schema, and each field is listed once, however models are nested', async () => {
  const ajv = new Ajv2020({ strict: false })
  await fc.assert(
    fc.property(toolSchema, ([schema, paths]) => {
      const draft = draftArguments(schema)
      assert.ok(ajv.validate(schema, draft), `${JSON.stringify(draft)}: ${ajv.errorsText()}`)
      assert.deepEqual(
        fieldsOf(schema)
          .map(({ name }) => name)
          .toSorted(),
        paths.toSorted(),
      )
    }),
    cases(200),
  )
})

test('a default that was rounded on its way is not drafted, and is shown as inexact', () => {
  const id = '{"type": "integer", "default": 9007199254740993}'
  const schema = JSON.parse(`{"properties": {"id": ${id}, "other": ${id}}, "required": ["id"]}`)
  assert.deepEqual(draftArguments(schema), { id: 0 })
  assert.deepEqual(fieldsOf(schema)[0].limits, ['default about 9007199254740992'])
})

test('a schema that grows without end gives a draft and a list of bounded size', () => {
  const names = [...'abcdefghij']
  const level = (_: unknown, at: number): object => {
    const next = { $ref: `#/$defs/${at + 1}` }
    const properties = Object.fromEntries(names.map((name) => [name, { type: 'array', items: next, minItems: 1e9 }]))
    return { properties, required: names }
  }
  const endless = [
    { $ref: '#/$defs/0', $defs: Array.from({ length: 30 }, level) },
    { allOf: names.map(() => ({ $ref: '#' })) },
    { properties: { a: { anyOf: names.map(() => ({ $ref: '#/properties/a' })) } }, required: ['a'] },
  ]
  for (const schema of endless)
    assert.ok(JSON.stringify(draftArguments(schema)).length < 1e6 && fieldsOf(schema).length < 20_000)
})

test('the fields of a union say to which alternative they belong', () => {
  const kind = (name) => ({ type: 'object', properties: { kind: { const: name } }, required: ['kind'] })
  const fields = fieldsOf({ properties: { pay: { oneOf: [kind('card'), kind('invoice'), { type: 'null' }] } } })
  assert.deepEqual(
    fields.slice(1).map(({ type, limits }) => `${type} ${limits}`),
    ['"card" in alternative 1 of 2', '"invoice" in alternative 2 of 2'],
  )
})
