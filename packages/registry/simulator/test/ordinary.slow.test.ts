/** Runs histories of consecutive seeds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_FAULTS, runHistory } from '@rollcall/simulator'
import { CONTESTED_RULES } from '../src/workload/rule-workload.ts'
import { CONTESTED_TOKENS } from '../src/workload/token-workload.ts'

const SEEDS = 4 * Number(process.env.ROLLCALL_TEST_DEPTH ?? 1)

test(`${SEEDS} ordinary seeds pass all checkers, and purge tombstones`, async () => {
  let purges = 0
  for (let seed = 1; seed <= SEEDS; seed++) {
    // The fast profile gives many transitions in a short run.
    const { failure, tally } = await runHistory({
      seed: `${seed}`,
      plan: { profile: 'fast', faultPhaseMs: 72_000, agents: 8 },
    })
    assert.equal(failure, undefined, `npm run sim -- --seed ${seed} --profile fast --hours 0.02 --agents 8 --trace`)
    purges += tally.actions.get('purge') ?? 0
  }
  assert.ok(purges >= SEEDS, `${purges} purges`)
})

test('C6: a node that rejects searches while its clock is wrong passes the checker of searches', async () => {
  const faults = { ...NO_FAULTS, clockJump: { everyMs: 60_000, lastsMs: 60_000 } }
  const { failure } = await runHistory({
    seed: '4',
    plan: { profile: 'fast', faultPhaseMs: 300_000, agents: 10, faults },
  })
  assert.equal(failure, undefined)
})

test('Q2, P7: on both sides of a partition, a disable or a policy holds against a change that has not seen it', async () => {
  const seen = new Set()
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { failure, tally } = await runHistory({ seed: `${seed}`, plan: CONTESTED_RULES })
    assert.equal(failure, undefined)
    for (const action of tally.actions.keys()) seen.add(action)
  }
  assert.ok(seen.has('rule_contested') && seen.has('policy_contested'))
})

test('P15a, P15c: a child that one side of a partition has created ends with the parent that the other side has revoked', async () => {
  const seen = new Set()
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { failure, tally } = await runHistory({ seed: `${seed}`, plan: CONTESTED_TOKENS })
    assert.equal(failure, undefined)
    for (const action of tally.actions.keys()) seen.add(action)
  }
  assert.ok(seen.has('child_contested'))
})
