import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nobleSigner } from '@rollcall/identity'
import { base16, decodeRule, RULE_LIMITS, signRule } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { Rules } from '../src/rules/rules.ts'

const signer = {
  publicKey: nobleSigner(new Uint8Array(32)).publicKey,
  certificate: new Uint8Array(72),
  sign: () => new Uint8Array(64),
}
const keyOf = (kind) => ({ kind, team: 'payments', service: 'ledger', isOfAdmin: true, item: '' })

let count = 0
/** Makes a change at a node, whose clock shows `timeMs`. */
const change = (node, kind, isOn, timeMs = 0, values = []) => {
  const rule = { ...keyOf(kind), isOn, values, note: `${count++}`, timeMs }
  const { value } = decodeRule(signRule(signer, rule, node.predecessors(rule).ids))
  node.add(value)
  return value
}
const fetchFrom = (node, peer) => {
  for (const one of [...peer.items.range({ lower: undefined, upper: undefined })]) node.add(one)
}

test('Q2: of two changes that did not see each other, the stricter wins, whatever the clocks and the number of changes say', () => {
  for (const [kind, strict] of [
    ['disable', true],
    ['allow', false],
    ['limit', true],
    ['approval', true],
  ]) {
    const [one, other] = [new Rules(), new Rules()]
    change(one, kind, strict, 1)
    for (const isOn of [!strict, strict, !strict]) change(other, kind, isOn, 9_999)
    fetchFrom(other, one)
    assert.equal(other.merged(keyOf(kind)).isOn, strict)
    change(other, kind, !strict)
    fetchFrom(one, other)
    assert.deepEqual([one.merged(keyOf(kind)).isOn, one.items.count], [!strict, 1])
  }
})

test('Q2: of concurrent approvals, only the definitions that both have count', () => {
  const [one, other] = [new Rules(), new Rules()]
  change(one, 'approved', true, 1, ['a', 'b'])
  change(other, 'approved', true, 2, ['b', 'c'])
  fetchFrom(one, other)
  assert.deepEqual(one.merged(keyOf('approved')).values, ['b'])
})

test('Q2: a change that returns after more later ones than a change names counts as concurrent', () => {
  const node = new Rules()
  const old = change(node, 'disable', true)
  for (let at = 0; at < RULE_LIMITS.replacedMax; at++) change(node, 'disable', false)
  assert.equal(node.add(old), undefined)
  change(node, 'disable', false)
  node.add(old)
  assert.deepEqual([node.merged(keyOf('disable')).isOn, node.size], [true, 1])
})

test('Q2: nodes agree after any order of changes and fetches', async () => {
  const index = fc.integer({ min: 0, max: 2 })
  const step = fc.tuple(index, fc.oneof(index, fc.boolean()), fc.nat(5))
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const nodes = [new Rules(), new Rules(), new Rules()]
      for (const [at, what, timeMs] of steps)
        if (typeof what === 'boolean') change(nodes[at], 'disable', what, timeMs)
        else fetchFrom(nodes[at], nodes[what])
      for (const node of nodes) for (const peer of nodes) fetchFrom(node, peer)
      assert.equal(
        new Set(nodes.map((node) => `${base16(node.items.fingerprint())} ${node.merged(keyOf('disable'))?.note}`)).size,
        1,
      )
    }),
    { seed: 1, numRuns: 100 },
  )
})
