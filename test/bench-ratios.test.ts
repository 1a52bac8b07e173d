/** How `npm run bench -- against` judges its rounds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compared } from './bench/ratios.ts'

const judged = (unit, ours) => {
  const rounds = ours.map((value) => ({
    ours: [{ what: 'x', value, unit }],
    theirs: [{ what: 'x', value: 100, unit }],
  }))
  const [{ value, ratio, spread }] = compared(rounds)
  return [value, ratio, spread.verdict]
}

test('more per second is better, and more memory is worse', () => {
  assert.deepEqual(judged('/s', [400, 125, 200]), [200, 2, 'better'])
  assert.deepEqual(judged('MiB', [400, 125, 200]), [200, 0.5, 'worse'])
})

test('rounds that disagree are equal if they are close, and otherwise too noisy to tell', () => {
  assert.deepEqual(judged('/s', [98, 100, 103]), [100, 1, 'equal'])
  assert.deepEqual(judged('/s', [101, 101, 101]), [101, 1.01, 'equal'])
  assert.deepEqual(judged('/s', [80, 90, 103]), [90, 0.9, 'too noisy to tell'])
})

test('failed requests of either side are listed', () => {
  const failed = { what: 'look-ups, failed', value: 3, unit: '' }
  assert.deepEqual(
    compared([{ ours: [failed], theirs: [failed] }]).map(({ what }) => what),
    ['look-ups, failed', 'look-ups, failed, by the other'],
  )
})
