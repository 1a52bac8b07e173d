import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

const MODULE = new URL('../dist/garbage-collection.js', import.meta.url)

/** Keeps each object for a while, as a busy node does, and prints the largest size of the young generation in MiB. */
const PROGRAM = `
  import { getHeapSpaceStatistics } from 'node:v8'
  const stop = paceGarbageCollection()
  const kept = new Array(200_000)
  let most = 0
  for (let count = 0; count < 5_000_000; count++) {
    kept[count % kept.length] = { count, list: [count, count] }
    if (count % 5_000 > 0) continue
    await new Promise(setImmediate)
    const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
    most = Math.max(most, space.space_used_size + space.space_available_size)
  }
  stop()
  console.log(Math.round(most / 2 ** 20))
`

const outputOf = async (program, NODE_OPTIONS = '') => {
  const args = ['--input-type=module', '--eval', `import { paceGarbageCollection } from '${MODULE}'\n${program}`]
  return (await promisify(execFile)(process.execPath, args, { env: { NODE_OPTIONS } })).stdout
}

test('the young generation of a node grows to its limit and no further', async () => {
  const largest = Number(await outputOf(PROGRAM))
  // On a machine with little memory, V8 itself stops at 8 MiB.
  assert.ok(largest >= 6 && largest <= 24, `${largest} MiB`)
})

test('a node leaves its young generation alone if the operator has chosen a size', async () => {
  const printFlags = "import v8 from 'node:v8'; paceGarbageCollection(); v8.setFlagsFromString('--help')"
  const isChanged = async (options) => /: --no-parallel-scavenge$/m.test(await outputOf(printFlags, options))
  assert.deepEqual([await isChanged(''), await isChanged('--max-semi-space-size=32')], [true, false])
})

/** Drops 500 MB of buffers, as a node that passes on large results does, and prints the kinds of collections. */
const BUFFERS = `
  import { GCProfiler } from 'node:v8'
  const stop = paceGarbageCollection()
  const profiler = new GCProfiler()
  profiler.start()
  for (let count = 0; count < 2_000; count++) {
    Buffer.alloc(250_000)
    await new Promise(setImmediate)
  }
  console.log(JSON.stringify(profiler.stop().statistics.map(({ gcType }) => gcType)))
  stop()
`

const skip = Number.parseInt(process.versions.node, 10) > 24 && 'V8 has no flag for this after Node.js 24'

test('a node frees the buffers of large results without collecting its whole heap', { skip }, async () => {
  const kinds = JSON.parse(await outputOf(BUFFERS))
  const [quick, full] = ['Scavenge', 'MarkSweepCompact'].map((kind) => kinds.filter((one) => one === kind).length)
  assert.ok(quick > full, `${quick} quick and ${full} full collections`)
})

/** Prints the limit of a new thread's young generation, before a node starts and after it has stopped. */
const THREADS = `
  import { once } from 'node:events'
  import { Worker } from 'node:worker_threads'
  const report = "const { parentPort, resourceLimits } = require('node:worker_threads'); parentPort.postMessage(resourceLimits)"
  const limit = async () => (await once(new Worker(report, { eval: true, execArgv: [] }), 'message'))[0].maxYoungGenerationSizeMb
  const before = await limit()
  paceGarbageCollection()()
  console.log(JSON.stringify([before, await limit()]))
`

test('a program that has stopped its node starts threads with their usual young generation', async () => {
  const [before, after] = JSON.parse(await outputOf(THREADS))
  assert.ok(before > 0)
  assert.equal(after, before)
})
