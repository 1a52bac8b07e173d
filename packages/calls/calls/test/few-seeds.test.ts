/** A few seeds beyond those of histories.slow.test.ts, for `npm test`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runHistory } from './histories/history.ts'

for (const seed of [201, 202, 203, 204, 205])
  test(`the calls of ROLLCALL_CALL_SEEDS=${seed} break no rule`, async () => {
    const { violations, calls } = await runHistory(seed)
    assert.deepEqual(violations, [])
    assert.ok(calls.size > 0)
  })
