/** A few seeds beyond those of differential.slow.test.ts, for `npm test`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { comparing } from './differential/compare.ts'
import { habitsOf } from './differential/habits.ts'
import { company } from './support/company.ts'

const compare = await comparing(await company(['access.read=token', 'limits.reads_per_address_per_minute=0']))

for (const seed of [26, 27, 28, 29])
  test(`the case of ROLLCALL_CALL_SEEDS=${seed} is the same as directly`, async (t) => {
    // The SDKs print each error of a handler, and each unusual name of a tool.
    for (const level of ['warn', 'error']) t.mock.method(console, level, () => undefined)
    const differences = await compare(habitsOf(seed))
    assert.deepEqual(
      differences.filter(({ reason }) => reason === undefined),
      [],
    )
  })
