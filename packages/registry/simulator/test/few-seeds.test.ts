/** A few seeds beyond those of ordinary.slow.test.ts, for `npm test`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runHistory } from '@rollcall/simulator'

for (const seed of ['101', '102', '103'])
  test(`the cluster of seed ${seed} converges, loses nothing and shows the living as alive`, async () => {
    const { failure } = await runHistory({ seed, plan: { profile: 'fast', faultPhaseMs: 72_000, agents: 8 } })
    assert.equal(failure, undefined, `npm run sim -- --seed ${seed} --profile fast --hours 0.02 --agents 8 --trace`)
  })
