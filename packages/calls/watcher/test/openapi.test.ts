import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { readDocument } from '../src/openapi/api-document.ts'
import { targetOfKeys } from '../src/sources/keys.ts'
import { targetOf } from '../src/sources/program.ts'
import { parseServices } from '../src/sources/services-file.ts'

const URL = 'http://127.0.0.1:9000'
const inFile = (members, defaults = {}) =>
  parseServices(
    JSON.stringify({ defaults, services: [{ name: 'orders', url: URL, openapi: 'api.yaml', ...members }] }),
    '/srv/services.yaml',
    {},
  )[0]

test("only the watcher's file can name a file as the document", () => {
  assert.deepEqual(inFile({}).openapi.document, { file: resolve('/srv/api.yaml') })
  const place = { name: 'orders', id: '1', scope: undefined, origin: () => URL }
  const others = [
    (openapi) => targetOfKeys({ openapi }, place, {}),
    (openapi) => targetOf({ name: 'a', url: URL, openapi }),
  ]
  for (const read of others) {
    for (const file of ['api.yaml', '../api.yaml', 'C:\\api.yaml'])
      assert.throws(() => read(file), /only a watcher's file/)
    assert.throws(() => read('file:///srv/api.yaml'), /openapi .*http/)
    assert.equal(read('/srv/api.yaml').openapi.document.url, `${URL}/srv/api.yaml`)
  }
})

test('neither true nor a default makes an operation callable', () => {
  for (const [target, why] of [
    [inFile({ callable: true }), /true names no operation/],
    [inFile({}, { callable: ['*'] }), /defaults do not count/],
  ]) {
    assert.equal(target.callable, undefined)
    assert.match(target.warnings.join(), why)
  }
  const { callable, openapi, warnings } = inFile({ callable: ['list_*'], refresh: '1m' })
  assert.deepEqual([callable.allow, openapi.operations, warnings], [['callers'], ['list_*'], []])
})

test('an entry that contradicts its document is an error', () => {
  assert.throws(() => inFile({ protocol: 'mcp' }), /does not go with MCP/)
  assert.throws(() => inFile({ detect: false }), /does not go with detect/)
  assert.throws(() => inFile({ url: undefined, command: 'python3' }), /a command or openapi/)
  assert.throws(() => inFile({ callable: ['(get|list)_.*'] }), /no meaning in a pattern/)
})

const YAML = `# Orders
openapi: 3.0
info: { title: Größen, version: 1.10 }
x-paged: &paged
  parameters:
    - { name: since, in: query, schema: { type: string, default: 2024-01-01, enum: [2024-01-01, no], maxLength: 0x10 } }
paths:
  /orders:
    get:
      <<: *paged
      responses: { 200: { description: Done } }
`
const read = (bytes) => readDocument(Buffer.from(bytes), { reserved: { headers: [], query: [] } })

test('a document is read as editors and PowerShell save it', () => {
  const marked = `\ufeff${YAML.replaceAll('\n', '\r\n')}`
  for (const bytes of [YAML, `---\n${YAML}`, marked, Buffer.from(marked, 'utf16le')]) {
    const { name, version, tools } = read(bytes).api
    assert.deepEqual([name, version], ['Größen', '1.10'])
    const since = { type: 'string', default: '2024-01-01', enum: ['2024-01-01', 'no'], maxLength: 16 }
    assert.deepEqual(tools[0].inputSchema.properties, { since })
  }
})

test('a document that cannot be read says why', () => {
  assert.match(read(Buffer.from(YAML, 'latin1')), /save it with the encoding UTF-8/)
  assert.match(read('<!doctype html>'), /is a web page/)
  assert.match(read(''), /has no field openapi/)
  assert.match(read('openapi: 3.1.0\npaths: [\n'), /neither JSON nor YAML, at line 3:1: /)
  const levels = Array.from({ length: 30 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`)
  assert.match(read(['openapi: 3.1.0', 'a0: &a0 [x]', ...levels].join('\n')), /expands to more than/)
})
