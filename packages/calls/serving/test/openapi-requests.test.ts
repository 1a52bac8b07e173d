import assert from 'node:assert/strict'
import { test } from 'node:test'
import { objectText } from '@rollcall/protocol'
import { readApi } from '../src/openapi/index.ts'

const apiOf = (paths) => readApi({ openapi: '3.1.0', paths }, ['it'], { headers: [], query: ['key'] }).api
const requestOf = (operation, values, path = '/a', others = {}) =>
  apiOf({ [path]: { post: { operationId: 'it', ...operation } }, ...others }).requestOf(
    'it',
    typeof values === 'string' ? values : JSON.stringify(values),
  )
const inQuery = (how, ...more) => ({ parameters: [{ name: 'q', in: 'query', ...how }, ...more] })
const [LIST, OBJECT] = [{ type: 'array' }, { type: 'object' }]
const refuses = (work, why) => assert.throws(work, ({ failure }) => failure.ran === 'no' && why.test(failure.message))

test('a query is written in the style of its parameter', () => {
  const cases = [
    [{ schema: LIST }, [1, 'a,b'], 'q=1&q=a%2Cb'],
    [{ schema: { anyOf: [LIST, { type: 'null' }] }, explode: false }, [1, 'a,b'], 'q=1,a%2Cb'],
    [{ schema: LIST, style: 'pipeDelimited' }, [1, 2], 'q=1%7C2'],
    [{ schema: OBJECT }, { a: 1, 'b&': [2, 3] }, 'a=1&b%26=2&b%26=3'],
    [{ schema: OBJECT, explode: false }, { a: 1 }, 'q=a,1'],
    [{ schema: OBJECT, style: 'deepObject' }, { a: { b: [true] } }, 'q%5Ba%5D%5Bb%5D%5B0%5D=true'],
    [{ content: { 'application/json': {} } }, 'a', 'q=%22a%22'],
    [{}, null, ''],
    [{ required: true, schema: { default: 'v1' } }, undefined, 'q=v1'],
  ]
  for (const [how, q, query] of cases) assert.equal(requestOf(inQuery(how), { q }).query, query)
})

test('an object cannot add names to the query that are not its own', () => {
  const other = { name: 'admin', in: 'query' }
  refuses(() => requestOf(inQuery({ schema: { type: 'string' } }), { q: { a: 1 } }), /takes no object/)
  refuses(() => requestOf(inQuery({ schema: { type: 'string' } }), { q: [1, 2] }), /takes no list/)
  refuses(() => requestOf(inQuery({ schema: { properties: { a: {} } } }), { q: { b: 1 } }), /has no member "b"/)
  for (const name of ['Key', 'key[]', 'admin', '_method'])
    refuses(() => requestOf(inQuery({ schema: OBJECT }, other), { q: { [name]: 1 } }), /cannot set/)
  refuses(() => requestOf(inQuery({}), { limt: 1 }), /unknown argument "limt"; expected q/)
})

test('a value in the path cannot lead to another operation', () => {
  const others = { '/a/export': { post: {} }, '/a/{id}/secrets': { post: {} }, '/a/open': { get: {} } }
  const pathOf = (id) => requestOf({}, { id }, '/a/{id}', others).path
  for (const id of ['export', 'Export/', '7/secrets', '7\\secrets']) refuses(() => pathOf(id), /another operation/)
  for (const id of ['', '/', '.', '..', '../b', '..;/b']) refuses(() => pathOf(id), /cannot be empty, or have/)
  assert.deepEqual(['open', 'b/c', '%2e%2e', '...'].map(pathOf), ['/a/open', '/a/b%2Fc', '/a/%252e%252e', '/a/...'])
})

test('a body is JSON as the caller wrote it, a form or a text', () => {
  const bodyOf = (mediaType, body, encoding) =>
    requestOf({ requestBody: { content: { [mediaType]: { encoding } } } }, `{"body":${body}}`)
  const { body, headers } = bodyOf('application/json', '{"é":9007199254740993}')
  assert.deepEqual([body, headers['content-length']], ['{"é":9007199254740993}', '23'])
  assert.equal(bodyOf('text/csv', '"a,b\\n"').body, 'a,b\n')
  const form = bodyOf('application/x-www-form-urlencoded', '{"a":["&",2],"m":{"k":1}}', { m: { style: 'deepObject' } })
  assert.equal(form.body, 'a=%26&a=2&m%5Bk%5D=1')
})

test('an answer becomes a result by its status and its type', () => {
  const resultOf = (status, type, body, more) => {
    const answer = { status, headers: new Headers({ 'content-type': type, ...more }), bytes: Buffer.from(body) }
    return JSON.parse(objectText(apiOf({}).resultOf(answer, (text) => text)))
  }
  const saying = (text) => ({ content: [{ type: 'text', text }] })
  assert.deepEqual(resultOf(200, 'application/json', '{\n"a":1}'), {
    ...saying('{\n"a":1}'),
    structuredContent: { a: 1 },
  })
  assert.deepEqual(resultOf(200, 'application/json', '{"a":'), saying('{"a":'))
  assert.deepEqual(resultOf(200, 'text/plain; charset=ISO-8859-1', [0xe9]), saying('é'))
  assert.deepEqual(resultOf(204, '', ''), saying('HTTP 204 No Content'))
  assert.deepEqual(resultOf(303, '', '', { location: '/7' }), saying('HTTP 303 See Other\nLocation: /7'))
  assert.deepEqual(resultOf(409, 'text/plain', 'taken'), { ...saying('HTTP 409 Conflict\n\ntaken'), isError: true })
  assert.deepEqual(resultOf(200, 'image/png', [255]).content, [{ type: 'image', mimeType: 'image/png', data: '/w==' }])
  assert.equal(resultOf(200, 'application/pdf', [255]).content[0].resource.blob, '/w==')
})
