import assert from 'node:assert/strict'
import { after, test } from 'node:test'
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
