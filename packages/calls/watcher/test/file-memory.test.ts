import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { parseServices } from '../src/sources/services-file.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')
const heapBytes = () => collect() ?? process.memoryUsage().heapUsed

test('a service does not keep the text of its file in memory', () => {
  const read = (version) =>
    parseServices(
      `# ${'x'.repeat(500_000)}
services:
  - name: a-ledger-with-a-long-name
    url: "http://ledger.example/release-${version}"
    labels: {a-label-with-a-long-name: 'and a long value', build: 12345678901234567890}
`,
      'services.yaml',
      {},
    )
  const before = heapBytes()
  const kept = Array.from({ length: 40 }, (_, version) => read(version))
  assert.ok(heapBytes() - before < kept.length * 150_000)
})
