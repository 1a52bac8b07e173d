import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { readApi } from '../src/openapi/index.ts'

const NOTHING = { headers: [], query: [] }
const read = (paths, { schemas = {}, patterns = ['*'], reserved = NOTHING, ...rest } = {}) =>
  readApi({ openapi: '3.0.3', paths, components: { schemas }, ...rest }, patterns, reserved)
const namesIn = (paths, options) => read(paths, options).api.tools.map(({ name }) => name)
const taking = (schema, mediaType = 'application/json') => ({ requestBody: { content: { [mediaType]: { schema } } } })
const ref = (name) => ({ $ref: `#/components/schemas/${name}` })

/** Compiling also checks the schema against that of JSON Schema 2020-12. */
const validatorOf = (schema, schemas) => {
  const [{ inputSchema }] = read({ '/': { post: taking(schema) } }, { schemas }).api.tools
  const validate = new Ajv2020({ strictTypes: false, strictTuples: false }).compile(inputSchema)
  return (body) => validate({ body })
}

test('a tool is named after its operationId, or else after method and path', () => {
  const long = `list${'Orders'.repeat(20)}`
  const names = namesIn({
    '/orders/{id}': { get: {}, put: { operationId: 'orders/replace.v2' }, delete: { operationId: '注文' } },
    '/a': { get: { operationId: `${long}A` }, put: { operationId: `${long}B` } },
  })
  assert.deepEqual(names.slice(0, 2), ['get_orders_id', 'orders_replace_v2'])
  assert.equal(new Set(names).size, 5)
  for (const name of names) assert.match(name, /^[\w-]{1,64}$/)
})

test('a second operation cannot take over a name, and the order of the document changes none', () => {
  const [first, second] = [{ '/a': { get: { operationId: 'x' } } }, { '/b': { delete: { operationId: 'x' } } }]
  assert.deepEqual(namesIn({ ...first, ...second }), namesIn({ ...second, ...first }).reverse())
  const { api, unmatched } = read({ ...second, ...first }, { patterns: ['x'] })
  assert.deepEqual([api.tools, unmatched], [[], ['x']])
})

test('only the named operations are tools, and GET and HEAD are read-only', () => {
  const paths = { '/a': { get: {}, head: {}, post: {}, delete: {} } }
  const { api } = read(paths, { patterns: ['get_*', 'head_a', 'post_a'] })
  assert.deepEqual(
    api.tools.map(({ name, annotations }) => `${name} ${annotations?.readOnlyHint}`),
    ['get_a true', 'head_a true', 'post_a undefined'],
  )
  assert.equal(api.requestOf('delete_a', '{}'), undefined)
})

test('nullable and exclusive bounds of OpenAPI 3.0 keep their meaning', () => {
  const properties = {
    price: { type: 'number', minimum: 0, exclusiveMinimum: true, maximum: 9, exclusiveMaximum: false },
    color: { type: 'string', enum: ['red'], nullable: true },
    owner: { allOf: [ref('Owner')], nullable: true },
    nullable: { type: 'boolean' },
  }
  const fits = validatorOf({ type: 'object', properties }, { Owner: { type: 'object' } })
  for (const body of [{ price: 9 }, { color: null }, { owner: null }, { nullable: true }]) assert.ok(fits(body))
  for (const body of [{ price: 0 }, { price: null }, { color: 'blue' }, { owner: 1 }, { nullable: 1 }])
    assert.ok(!fits(body), JSON.stringify(body))
})

test('a recursive schema works at any depth, and needs no read-only property', () => {
  const properties = { id: { type: 'integer', readOnly: true }, parts: { type: 'array', items: ref('a.Part') } }
  const fits = validatorOf(ref('a.Part'), { 'a.Part': { type: 'object', required: ['id', 'parts'], properties } })
  assert.ok(fits({ parts: [{ parts: [{ parts: [] }] }] }))
  assert.ok(!fits({ parts: [{ parts: [{ parts: 1 }] }] }))
})

test('keywords that a validator would refuse are dropped', () => {
  const odd = { type: 'file', required: true, pattern: '(?P<a>\\Z', minLength: '1', enum: [], allOf: [], xml: {} }
  assert.ok(validatorOf({ properties: { odd, twice: { enum: [1, 1] } }, required: ['odd', 'odd'] })({ odd: 'x' }))
})

test('an operation that cannot be a tool is left out with its reason, and the others stay', () => {
  const deep = Array.from({ length: 20 }).reduce((inner) => ({ properties: { inner } }), {})
  const cases = [
    [taking({ items: { $ref: 'other.yaml#/Order' } }), /leads out of the document/],
    [taking(ref('Missing')), /leads nowhere/],
    [taking({ $ref: '#/constructor' }), /leads nowhere/],
    [taking({ items: ref('Circle') }), /in a circle/],
    [taking({}, 'multipart/form-data'), /its body is "multipart\/form-data"/],
    [taking({ description: 'x'.repeat(300_000) }), /more than 256 KiB/],
    [taking(deep), /nested too deeply/],
    [{ parameters: [{ name: 'a b', in: 'header' }] }, /no header with the name/],
    [{ parameters: [{ name: 'a', in: 'query', style: 'matrix' }] }, /style "matrix"/],
    [{}, /not a plain path/, '@other.test/a'],
    [{}, /not a plain path/, '/a/%2e%2e/b'],
  ]
  for (const [post, reason, path = '/odd'] of cases) {
    const { api, leftOut } = read({ [path]: { post }, '/good': { get: {} } }, { schemas: { Circle: ref('Circle') } })
    assert.equal(api.tools.length, 1, String(reason))
    assert.match(leftOut[0].reason, reason)
  }
  assert.match(read({ '/a': { trace: {} } }).leftOut[0].reason, /TRACE/)
})

test('the tools stay within the limits of a record', () => {
  const many = (count, get) => Object.fromEntries(Array.from({ length: count }, (_, at) => [`/${at}`, { get }]))
  assert.equal(read(many(1_001, {})).leftOut.length, 1)
  const { api, leftOut } = read(many(300, { description: 'é'.repeat(3_000) }))
  assert.ok(Buffer.byteLength(JSON.stringify(api.tools)) <= 2 ** 20)
  assert.equal(api.tools.length + leftOut.length, 300)
  assert.match(leftOut[0].reason, /name fewer operations/)
})

test('what the entry sends, and what steers a request, is no argument', () => {
  const inHeaders = ['X_Api_Key', 'Authorization', 'Host', 'X-HTTP-Method-Override', 'X-Tenant']
  const parameters = [
    ...inHeaders.map((name) => ({ name, in: 'header', required: true })),
    ...['KEY', 'id', 'page[size]'].map((name) => ({ name, in: 'query' })),
    { name: 'session', in: 'cookie' },
  ]
  const reserved = { headers: ['x-api-key', 'Cookie'], query: ['key'] }
  const [{ inputSchema }] = read({ '/a/{id}': { get: { parameters } } }, { reserved }).api.tools
  assert.deepEqual(Object.keys(inputSchema.properties), ['id', 'X-Tenant', 'id_query', 'page_size'])
  assert.deepEqual(inputSchema.required, ['id', 'X-Tenant'])
})

test('another kind of document gets an error that names it', () => {
  assert.throws(() => readApi({ swagger: '2.0' }, ['*'], NOTHING), /is Swagger 2\.0; expected OpenAPI 3\.0 or 3\.1/)
  assert.throws(() => readApi({ openapi: '3.10.0' }, ['*'], NOTHING), /has the version "3\.10\.0"/)
  assert.throws(() => readApi([], ['*'], NOTHING), /has no field openapi/)
})
