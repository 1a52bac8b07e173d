import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

const MODULE = new URL('../dist/garbage-collection.js', import.meta.url)

/** Keeps each object for a while, as a busy node does, and prints the largest size of the young generation in MiB. */
const PROGRAM = `
  import { getHeapSpaceStatistics } from 'node:v8'
  const stop = paceGarbageCollection()
  allocateYoung()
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
  const args = [
    '--input-type=module',
    '--eval',
    `import { allocateYoung, paceGarbageCollection } from '${MODULE}'\n${program}`,
  ]
  return (await promisify(execFile)(process.execPath, args, { env: { NODE_OPTIONS } })).stdout
}

test('the young generation of a node grows to its limit and no further', async () => {
  const largest = Number(await outputOf(PROGRAM))
  // On a machine with little memory, V8 itself stops at 8 MiB.
  assert.ok(largest >= 6 && largest <= 24, `${largest} MiB`)
})

test('a node leaves its young generation alone if the operator has chosen a size', async () => {
  const largest = Number(await outputOf(PROGRAM, '--max-semi-space-size=32'))
  assert.ok(largest > 24, `${largest} MiB`)
})
