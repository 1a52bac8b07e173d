/** Runs seeds that once failed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PINNED, runHistory } from '@rollcall/simulator'

for (const { seed, nodes, found } of PINNED) {
  test(`seed ${seed} passes: ${found}`, async () => {
    const { failure } = await runHistory({ seed, plan: nodes === undefined ? {} : { nodes } })
    const flags = nodes === undefined ? '' : ` --nodes ${nodes}`
    assert.equal(failure, undefined, `npm run sim -- --seed ${seed}${flags} --trace`)
  })
}
