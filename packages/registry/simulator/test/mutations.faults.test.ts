/** Tests that every checker detects an injected bug. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CHECKERS, catchMutation, MUTATIONS } from '@rollcall/simulator'

for (const mutation of MUTATIONS) {
  test(`${mutation.caughtBy} detects the mutation "${mutation.name}"`, async () => {
    const caught = await catchMutation(mutation)
    assert.ok(caught?.failure !== undefined, `not detected: ${mutation.breaks}`)
  })
}

test('every checker has a mutation, and every mutation a checker', () => {
  const caughtBy = new Set(MUTATIONS.map((mutation) => mutation.caughtBy))
  assert.deepEqual([...caughtBy].sort(), CHECKERS.map(({ name }) => name).sort())
})
