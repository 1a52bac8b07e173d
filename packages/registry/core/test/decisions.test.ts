import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Decisions } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type Decision,
  type DecisionKind,
  decodeDecision,
  type EntityId,
  entityIdOf,
  nodeIdOf,
  type SignedDecision,
  signDecision,
  UNUSED,
} from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './support/cases.ts'

const cluster = nativeSigner(new Uint8Array(32).fill(9))
const [one, two] = [1, 2].map((byte) => entityIdOf('agent', new Uint8Array(32).fill(byte))) as [EntityId, EntityId]

const decided = (decision: Decision): SignedDecision => {
  const decoded = decodeDecision(signDecision(cluster, decision))
  return decoded.ok ? decoded.value : assert.fail(decoded.message)
}

const after = (...decisions: readonly Decision[]): Decisions => {
  const all = new Decisions()
  for (const decision of decisions) all.add(decided(decision))
  return all
}

const ruling = (decisions: Decisions): unknown[] =>
  [one, two].flatMap((subject) => [
    decisions.isBanned(subject),
    [9, 10, 11, 20, 30].map((timeMs) => decisions.voids(subject, timeMs)),
  ])

describe('C3: decisions of the operator', () => {
  test('a removal invalidates everything signed up to its time and nothing later', () => {
    const decisions = after({ kind: 'remove', issuedAtMs: 10, subjects: [one] })
    assert.deepEqual(
      [decisions.voids(one, 10), decisions.voids(one, 11), decisions.voids(two, 10)],
      [true, false, false],
    )
  })

  test('a ban invalidates everything until it ends; what was signed before remains invalid', () => {
    const ban: Decision = { kind: 'ban', issuedAtMs: 10, subjects: [one] }
    assert.ok(after(ban).voids(one, 30))
    const ended = after(ban, { kind: 'unban', issuedAtMs: 20, subjects: [one] })
    assert.deepEqual([ended.isBanned(one), ended.voids(one, 10), ended.voids(one, 11)], [false, true, false])
  })

  test('C3b: unused entities can be removed, but not banned', () => {
    const decide = (kind: DecisionKind) =>
      decodeDecision(signDecision(cluster, { kind, issuedAtMs: 1, subjects: [UNUSED] }))
    assert.deepEqual([decide('remove').ok, decide('ban').ok, decide('unban').ok], [true, false, false])
  })

  test('the current bans are listed, newest first', () => {
    const decisions = after(
      { kind: 'ban', issuedAtMs: 10, subjects: [one, two] },
      { kind: 'remove', issuedAtMs: 40, subjects: [one] },
      { kind: 'ban', issuedAtMs: 20, subjects: [two] },
    )
    const [older, newer] = [
      { subject: one, bannedAtMs: 10 },
      { subject: two, bannedAtMs: 20 },
    ]
    assert.deepEqual(decisions.bans(), [newer, older])
    decisions.add(decided({ kind: 'unban', issuedAtMs: 30, subjects: [two] }))
    assert.deepEqual(decisions.bans(), [older])
  })

  test('M8: the result does not depend on order or repetition', async () => {
    const decision = fc.record({
      kind: fc.constantFrom('remove', 'ban', 'unban'),
      issuedAtMs: fc.constantFrom(9, 10, 20, 30),
      subjects: fc.subarray([one, two]),
    })
    await fc.assert(
      fc.property(fc.array(decision, { maxLength: 6 }), fc.iterator(fc.nat()), (list, chance) => {
        const decisions = list as Decision[]
        const shuffled = decisions
          .map((each) => ({ each, rank: chance.next().value }))
          .sort((a, b) => a.rank - b.rank)
          .map(({ each }) => each)
        const [inOrder, inDisorder] = [after(...decisions), after(...shuffled, ...decisions.slice(0, 2))]
        assert.deepEqual(ruling(inOrder), ruling(inDisorder))
        assert.deepEqual(inOrder.digest, inDisorder.digest)
      }),
      cases(100),
    )
  })

  test('malformed decisions are rejected', () => {
    const bytes = signDecision(cluster, { kind: 'ban', issuedAtMs: 1, subjects: [nodeIdOf(cluster.publicKey)] })
    assert.ok(decodeDecision(bytes).ok)
    for (const broken of [bytes.slice(1), bytes.slice(0, -1), new Uint8Array(), new Uint8Array(100_000)]) {
      assert.equal(decodeDecision(broken).ok, false)
    }
    const many = Array.from({ length: 1_001 }, () => one)
    assert.equal(decodeDecision(signDecision(cluster, { kind: 'ban', issuedAtMs: 1, subjects: many })).ok, false)
  })
})
