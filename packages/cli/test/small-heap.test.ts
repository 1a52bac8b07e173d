import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

/** Makes V8 work hard on the parser of `fetch`. A compiler that runs on the main thread has finished when the program has. */
const program = (before) => `
  import { keepHeapSmall } from '${new URL('../dist/program/small-heap.js', import.meta.url)}'
  ${before}
  const { createServer } = await import('node:http')
  const server = createServer((_, response) => response.end('hi'))
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  for (let count = 0; count < 200; count++) await (await fetch('http://127.0.0.1:' + server.address().port)).text()
  server.close().closeAllConnections()
`

const compilersOf = async (before) => {
  const flags = ['--trace-wasm-compilation-times', '--wasm-num-compilation-tasks=0', '--wasm-sync-tier-up']
  const { stdout } = await promisify(execFile)(process.execPath, [
    ...flags,
    '--input-type=module',
    '-e',
    program(before),
  ])
  return [...new Set(stdout.match(/Liftoff|TurboFan/gi))].map((name) => name.toLowerCase()).sort()
}

const skip =
  Number.parseInt(process.versions.node, 10) < 24 && 'V8 cannot optimize on the main thread before Node.js 24'

test('a watcher and a bridge do not optimize the parser of fetch', { skip }, async () => {
  assert.deepEqual(await compilersOf(''), ['liftoff', 'turbofan'])
  assert.deepEqual(await compilersOf('keepHeapSmall()'), ['liftoff'])
})
