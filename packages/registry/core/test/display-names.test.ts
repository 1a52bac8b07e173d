/** Display names, which are unique per developer. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { entryDelta } from '@rollcall/protocol'
import { nodeKeys, ownerOf, signerOf } from './support/keys.ts'
import { deregistration, registration, zyndRegister } from './support/operations.ts'
import {
  codeOf,
  developer,
  holderOfName,
  later,
  owner,
  recordIn,
  registered,
  started,
  updated,
} from './support/owner-node.ts'
import { unwrap } from './support/unwrap.ts'

describe('a display name', () => {
  const second = ownerOf('second')
  const third = ownerOf('third')

  test('N4: is unique per developer, and the error contains its holder', () => {
    const node = started()
    registered(node, owner, 'north')
    const operation = registration(second, later(node, 1), { name: 'north', developer })
    const rejected = node.operation({ type: 'register', operation })
    assert.equal(codeOf(rejected), 'conflict_duplicate_name')
    assert.deepEqual(rejected.ok ? undefined : rejected.details, { holder: owner.id })
    assert.equal(node.entry(second.id), undefined)
    registered(node, second, 'north', signerOf('another developer'))
  })

  test('N4: can be shared by entities without a developer', () => {
    const node = started()
    for (const who of [owner, second]) {
      unwrap(node.operation({ type: 'register', operation: registration(who, node.wallMs, { name: 'north' }) }))
    }
  })

  test('N4: cannot be taken by an update either, and is free once its holder is deregistered', () => {
    const node = started()
    registered(node, owner, 'north')
    registered(node, second, 'south')
    assert.equal(codeOf(updated(node, { name: 'north' }, second)), 'conflict_duplicate_name')
    unwrap(node.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, later(node, 1)) }))
    assert.equal(codeOf(updated(node, { name: 'north' }, second)), 'ok')
  })

  test('N4: is kept by updates of other fields, and another name is a new claim', () => {
    const node = started()
    const before = registered(node, owner, 'north')
    unwrap(updated(node, { summary: 's' }))
    assert.deepEqual(recordIn(node, owner).nameClaimMs, before.nameClaimMs)
    unwrap(updated(node, { name: 'north' }))
    assert.deepEqual(recordIn(node, owner).nameClaimMs, before.nameClaimMs, 'an unchanged name keeps its claim')
    unwrap(updated(node, { name: 'south' }))
    assert.deepEqual(recordIn(node, owner).nameClaimMs, recordIn(node, owner).updatedAtMs)
  })

  test('N4: belongs to the earliest claim on all nodes after a split, and to the next one once the holder is deregistered', () => {
    const [one, two] = nodeKeys(2)
    assert.ok(one && two)
    const [a, b] = [started({ key: one }), started({ key: two })]
    registered(a, owner, 'north')
    later(b, 5)
    registered(b, second, 'north')
    const records = [recordIn(a, owner), recordIn(b, second)]
    for (const [node, from] of [
      [a, b],
      [b, a],
    ] as const) {
      const deltas = [...from.state.entities.values()].map(({ entry }) => entryDelta(entry))
      node.step({ type: 'deltas', deltas, from: from.id, source: 'sync' })
      for (const record of records) assert.equal(holderOfName(node, record), owner.id)
    }
    later(a, 100)
    assert.equal(codeOf(updated(a, { summary: 'the loser may still say other things' }, second)), 'ok')
    assert.equal(
      codeOf(a.operation({ type: 'register', operation: registration(third, a.wallMs, { name: 'north', developer }) })),
      'conflict_duplicate_name',
    )
    unwrap(a.operation({ type: 'deregister', id: owner.id, operation: deregistration(owner, later(a, 1)) }))
    assert.equal(holderOfName(a, recordIn(a, second)), second.id)
  })

  test('N4: does not prevent the registration of a Zynd client if it is taken', () => {
    const node = started()
    registered(node, owner, 'north')
    unwrap(node.operation({ type: 'register', operation: zyndRegister(second, { name: 'north', developer }) }))
    assert.equal(holderOfName(node, recordIn(node, second)), owner.id)
  })
})
