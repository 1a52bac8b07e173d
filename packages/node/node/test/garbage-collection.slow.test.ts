import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { after, test } from 'node:test'
import { promisify } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { startNode } from '@rollcall/node'
import { configIn, newFolder, removeFolders } from './node-kit.ts'

after(removeFolders)

setFlagsFromString('--allow-natives-syntax')
const isYoung = new Function('value', 'return %InYoungGeneration(value)')

test('in a node that has started, new objects are young even where earlier ones lived long', async (t) => {
  const node = await startNode(configIn(newFolder()))
  t.after(() => node.stop())
  const resultOf = (value) => ({ ok: true, value })
  const kept = Array.from({ length: 3_000_000 }, (_, number) => resultOf(number))
  const young = kept.slice(0, 100_000).filter((value) => isYoung(resultOf(value)))
  assert.ok(young.length > 99_000, `${young.length} are young`)
})

/** Grows a heap past the size of a large one, has it collected, and prints the flags of V8. */
const LARGE_HEAP = `
  import { setFlagsFromString } from 'node:v8'
  import { paceGarbageCollection } from '${new URL('../dist/garbage-collection.js', import.meta.url)}'
  let check
  globalThis.setInterval = (work) => void (check = work)
  const stop = paceGarbageCollection()
  const kept = Array.from({ length: 400 }, () => new Array(100_000).fill(0.5))
  check()
  gc()
  stop()
  if (kept.length > 0) setFlagsFromString('--help')
`

test('a large heap is marked in the background', async () => {
  const args = ['--expose-gc', '--input-type=module', '--eval', LARGE_HEAP]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  const isSet = (flag) => new RegExp(`(?:default|current): --${flag}$`, 'm').test(stdout)
  for (const flag of ['predictable', 'concurrent-marking', 'parallel-scavenge']) assert.ok(isSet(flag), flag)
})
