import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type EntityId, parseEntityId } from '@rollcall/protocol'
import { type Claim, ClaimIndex } from '../src/names/claims.ts'

const claim = (timeMs: number): Claim => ({ kind: 'name', developer: undefined, text: 'same', timeMs, key: 'same' })
const idOf = (number: number): EntityId =>
  parseEntityId(`zns:${number.toString(16).padStart(32, '0')}`) ?? assert.fail('invalid id')

test('N1: the earliest claim holds a name after changes and removals, and then the least id', () => {
  const index = new ClaimIndex()
  index.add(idOf(3), [claim(5)])
  index.add(idOf(2), [claim(5)])
  index.add(idOf(1), [claim(9)])
  assert.equal(index.holder('same'), idOf(2))
  index.remove(idOf(2), [claim(5)])
  index.add(idOf(2), [claim(7)])
  assert.equal(index.holder('same'), idOf(3))
  for (const number of [3, 2]) index.remove(idOf(number), [claim(0)])
  assert.equal(index.holder('same'), idOf(1))
  index.remove(idOf(1), [claim(0)])
  assert.equal(index.holder('same'), undefined)
})

test('N1: the only claim on a name ends only with its own entity', () => {
  const index = new ClaimIndex()
  index.add(idOf(1), [claim(5)])
  index.remove(idOf(2), [claim(5)])
  assert.deepEqual(
    [index.holder('same'), index.has('same', idOf(1)), index.has('same', idOf(2))],
    [idOf(1), true, false],
  )
  index.remove(idOf(1), [claim(5)])
  assert.deepEqual([index.holder('same'), index.has('same', idOf(1))], [undefined, false])
})

test('the cost of reading a holder does not depend on the number of claims', () => {
  const index = new ClaimIndex()
  const count = 30_000
  for (let number = 0; number < count; number++) index.add(idOf(number), [claim(number)])
  const before = process.cpuUsage()
  for (let number = 0; number < count; number++) assert.equal(index.holder('same'), idOf(0))
  const { user } = process.cpuUsage(before)
  // A scan of all claims takes several seconds.
  assert.ok(user < 1_000_000, `${user} microseconds`)
})
