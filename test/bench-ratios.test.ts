/** How `npm run bench -- against` and `rivals` judge their rounds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { besideRivals, compared } from './bench/ratios.ts'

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
  assert.deepEqual(judged('MiB/s', [400, 125, 200]), [200, 2, 'better'])
  assert.deepEqual(judged('MiB', [400, 125, 200]), [200, 0.5, 'worse'])
})

test('rounds that disagree are equal if they are close, and otherwise too noisy to tell', () => {
  assert.deepEqual(judged('/s', [98, 100, 103]), [100, 1, 'equal'])
  assert.deepEqual(judged('/s', [101, 101, 101]), [101, 1.01, 'equal'])
  assert.deepEqual(judged('/s', [80, 90, 103]), [90, 0.9, 'too noisy to tell'])
})

test('a single round gets no verdict', () => {
  assert.deepEqual(judged('/s', [200]), [200, 2, 'too few rounds to tell'])
})

test('a rival is compared only in the rounds in which both ran', () => {
  const rows = (value) => (value === undefined ? [] : [{ what: 'x', value, unit: '/s' }])
  const round = (own, rival) => new Map(Object.entries({ rollcall: rows(own), etcd: rows(rival), consul: [] }))
  const figures = besideRivals([round(undefined, 50), round(100, 200), round(200, 800), round(300, 300), round(900)])
  assert.deepEqual(
    figures.find(({ what }) => what === 'x: etcd'),
    {
      what: 'x: etcd',
      unit: '/s',
      value: 300,
      ratio: 0.5,
      spread: { least: 0.25, most: 1, verdict: 'too noisy to tell' },
    },
  )
  assert.deepEqual(
    figures.map(({ what }) => what),
    ['x: rollcall', 'x: etcd'],
  )
})

test('failed requests of either side are listed', () => {
  const failed = { what: 'look-ups, failed', value: 3, unit: '' }
  assert.deepEqual(
    compared([{ ours: [failed], theirs: [failed] }]).map(({ what }) => what),
    ['look-ups, failed', 'look-ups, failed, by the other'],
  )
})
