import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { removeFolders } from '../../../../../node/node/test/node-kit.ts'
import { callWithCuts } from './support/cuts.ts'

after(removeFolders)

test('R5: while connections on every hop are cut, no call runs twice or after a refusal, and none is lost in silence', async () => {
  const result = await callWithCuts({ calls: 400, cutEvery: 40, meshCuts: 1 })
  assert.deepEqual([result.ranTwice, result.ranAfterRefusal, result.lostInSilence], [0, 0, 0])
  assert.ok(result.answered > 200 && result.failed >= result.cuts, JSON.stringify(result))
})
