/** Merge rules M1 to M8 with generated entries. They use few times and operations, so that ties are frequent. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { compareStandings, itemOf, merge } from '@rollcall/core'
import { type Entry, entryBytes, type JsonObject, makeRecord, makeTombstone, operationsOf } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { cases } from './support/cases.ts'
import { type RecordSaid, recordOf, tombstoneOf } from './support/entries.ts'
import { ownerOf, signerOf } from './support/keys.ts'
import { deregistration, registration } from './support/operations.ts'
import { unwrap } from './support/unwrap.ts'

const RUNS = cases(200)

const owner = ownerOf('merged')

const registeredAtMs = fc.integer({ min: 1, max: 4 })
const form = fc.constantFrom('native' as const, 'native' as const, 'zynd' as const)

const FIELDS: readonly JsonObject[] = [
  { summary: 'a' },
  { summary: 'b', version: '1' },
  { version: '2', category: 'c' },
  { summary: 'd', version: '3', category: 'e' },
]
const updates = fc.array(fc.record({ atMs: fc.integer({ min: 5, max: 8 }), fields: fc.constantFrom(...FIELDS) }), {
  maxLength: 4,
})

const record: fc.Arbitrary<Entry> = fc
  .record({ registeredAtMs, form, updates, name: fc.constantFrom('x', 'y') })
  .map((said) => recordOf(owner, said))

const dead: fc.Arbitrary<Entry> = fc
  .tuple(fc.integer({ min: 1, max: 8 }), form)
  .map(([atMs, of]) => tombstoneOf(owner, atMs, of))
const entry: fc.Arbitrary<Entry> = fc.oneof({ weight: 4, arbitrary: record }, dead)

const hashOf = (held: Entry | undefined): string =>
  held === undefined ? 'nothing' : Buffer.from(itemOf(held).hash).toString('hex')

const join = (held: Entry | undefined, ...entries: readonly Entry[]): Entry | undefined =>
  entries.reduce<Entry | undefined>((sum, entry) => merge(sum, entry), held)

describe('the merge of entries', () => {
  test('M8: is commutative, compared by item hash', async () => {
    await fc.assert(
      fc.property(entry, entry, (a, b) => {
        assert.equal(hashOf(join(undefined, a, b)), hashOf(join(undefined, b, a)))
      }),
      RUNS,
    )
  })

  test('M8: is associative, compared by item hash', async () => {
    await fc.assert(
      fc.property(entry, entry, entry, (a, b, c) => {
        const right = merge(b, c)
        assert.ok(right)
        assert.equal(hashOf(join(undefined, a, b, c)), hashOf(join(undefined, a, right)))
      }),
      RUNS,
    )
  })

  test('M8: is idempotent, and returns the existing object if nothing changes', async () => {
    await fc.assert(
      fc.property(entry, entry, (a, b) => {
        const held = join(undefined, a, b)
        assert.ok(held)
        assert.equal(merge(held, held), held)
        assert.equal(merge(held, a), held)
        assert.equal(merge(held, b), held)
      }),
      RUNS,
    )
  })

  test('M8: has the same result for any order and repetition of the same entries', async () => {
    const shuffled = fc.array(entry, { minLength: 1, maxLength: 4 }).chain((entries) =>
      fc.record({
        one: fc.shuffledSubarray(entries, { minLength: entries.length }),
        two: fc.shuffledSubarray(entries, { minLength: entries.length }),
      }),
    )
    await fc.assert(
      fc.property(shuffled, ({ one, two }) => {
        assert.equal(hashOf(join(undefined, ...one)), hashOf(join(undefined, ...two, ...one, ...two)))
      }),
      RUNS,
    )
  })

  test('M8: makes two partial states equal after they exchange their entries', async () => {
    await fc.assert(
      fc.property(fc.array(entry, { minLength: 1 }), fc.array(entry, { minLength: 1 }), (a, b) => {
        const ours = join(undefined, ...a)
        const theirs = join(undefined, ...b)
        assert.ok(ours && theirs)
        assert.equal(hashOf(merge(ours, theirs)), hashOf(merge(theirs, ours)))
      }),
      RUNS,
    )
  })

  test('M8: is monotonic: merging more entries never loses earlier results', async () => {
    await fc.assert(
      fc.property(entry, entry, (a, b) => {
        const held = join(undefined, a)
        const joined = merge(held, b)
        assert.ok(held && joined)
        assert.ok(compareStandings(joined, held) >= 0)
      }),
      RUNS,
    )
  })
})

/**
 * Entries that a member can construct from signed requests: each registration with any subset of its updates, and each
 * deregistration.
 */
const assembled = (of: RecordSaid['form'], atMs: readonly number[]): Entry[] => {
  const [first = 1, ...later] = atMs
  const subsets = Array.from({ length: 2 ** later.length }, (_, set) => later.filter((_, i) => (set >> i) & 1))
  return subsets.map((some) =>
    recordOf(owner, {
      registeredAtMs: first,
      ...(of === undefined ? {} : { form: of }),
      updates: some.map((ms) => ({ atMs: ms, fields: FIELDS[ms % FIELDS.length] ?? {} })),
    }),
  )
}

describe('all entries that can be constructed from a few requests', () => {
  const natives = [
    ...assembled('native', [1, 2, 3, 4]),
    tombstoneOf(owner, 5),
    ...assembled('native', [6, 7, 8]),
    tombstoneOf(owner, 9),
  ]
  const zynds = [1, 5, 9, 20].flatMap((atMs) => [
    ...assembled('zynd', [atMs, atMs + 1]),
    tombstoneOf(owner, atMs + 2, 'zynd'),
  ])
  const bytesOf = (held: Entry | undefined): string =>
    held === undefined ? '' : Buffer.from(entryBytes(held)).toString('hex')

  test('M8: merge to the same bytes in every order and grouping', () => {
    for (const a of natives) {
      for (const b of natives) {
        const ab = merge(a, b)
        assert.equal(bytesOf(ab), bytesOf(merge(b, a)))
        for (const c of natives) {
          const bc = merge(b, c)
          assert.ok(bc)
          assert.equal(bytesOf(merge(ab, c)), bytesOf(merge(a, bc)))
        }
      }
    }
  })

  test('M2: cannot undo an update by omitting it, and M1: cannot restore old registrations', () => {
    for (const held of natives) {
      for (const lie of natives) {
        const after = merge(held, lie)
        assert.ok(after && compareStandings(after, held) >= 0)
        if (held.kind !== 'record' || after.kind !== 'record' || compareStandings(after, held) !== 0) continue
        for (const { fields, atMs } of settersOf(held)) {
          const now = settersOf(after).filter((one) => fields.some((field) => one.fields.includes(field)))
          assert.ok(now.some((one) => one.atMs >= atMs))
        }
      }
    }
  })

  test('M4: cannot undo native operations by operations in Zynd’s form with any time', () => {
    for (const held of natives) {
      for (const lie of zynds) {
        assert.equal(merge(held, lie), held)
        assert.equal(merge(lie, held), held)
      }
    }
  })

  const settersOf = (held: Entry): readonly { readonly fields: readonly string[]; readonly atMs: number }[] =>
    held.kind !== 'record'
      ? []
      : operationsOf(held).map(({ text }) => {
          const { body, issued_at: atMs } = JSON.parse(text)
          return { fields: Object.keys(body).filter((field) => field !== 'entity_id'), atMs }
        })
})

describe('the order of registrations and deregistrations', () => {
  const signs = (compare: number): number => Math.sign(compare)

  test('M1: is total, with ties only for the same registration', async () => {
    await fc.assert(
      fc.property(entry, entry, entry, (a, b, c) => {
        const ab = signs(compareStandings(a, b))
        assert.equal(ab + signs(compareStandings(b, a)), 0)
        if (ab >= 0 && compareStandings(b, c) >= 0) assert.ok(compareStandings(a, c) >= 0)
        if (ab !== 0) return
        assert.equal(a.kind, b.kind)
        if (a.kind === 'record' && b.kind === 'record') assert.deepEqual(operationsOf(a)[0], operationsOf(b)[0])
        else assert.equal(hashOf(a), hashOf(b))
      }),
      RUNS,
    )
  })

  test('M1: prefers the later one, independent of updates', () => {
    const updated = [{ atMs: 9, fields: { summary: 's' } }]
    const first = recordOf(owner, { registeredAtMs: 1, updates: updated })
    const end = tombstoneOf(owner, 2)
    const second = recordOf(owner, { registeredAtMs: 3 })
    assert.equal(join(undefined, first, end), end)
    assert.equal(join(undefined, end, first), end)
    assert.equal(join(undefined, end, second), second)
    assert.equal(join(undefined, second, end, first), second)
    assert.equal(join(undefined, first, second), second)
    assert.equal(join(undefined, second, first), second)
  })

  test('M7: prefers a native registration to one in Zynd’s form with any time', () => {
    const zynd = recordOf(owner, { registeredAtMs: 8, form: 'zynd' })
    const native = recordOf(owner, { registeredAtMs: 1 })
    assert.equal(merge(zynd, native), native)
    assert.equal(merge(native, zynd), native)
  })

  test('T1a: lets a developer end the registration that names it, but no later one under another developer', () => {
    const [former, present] = ['former', 'present'].map((label) => signerOf(label))
    assert.ok(former && present)
    const { id, signer } = owner
    const under = (developer: typeof former, atMs: number) => registration(owner, atMs, { developer })
    const endedBy = (developer: typeof former, atMs: number, registeredMs: number): Entry =>
      unwrap(
        makeTombstone({
          id,
          publicKey: signer.publicKey,
          operation: deregistration(owner, atMs, developer),
          registration: registeredMs === 1 ? first : second,
        }),
      )
    const [first, second] = [under(former, 1), under(present, 5)]
    const held = (operation: typeof first): Entry =>
      unwrap(makeRecord({ id, publicKey: signer.publicKey, operations: [operation] }))
    const [before, after] = [held(first), held(second)]
    const revenge = endedBy(former, 9, 1)
    assert.equal(merge(before, revenge), revenge)
    assert.equal(merge(after, revenge), after)
    assert.equal(merge(revenge, after), after)
    const end = endedBy(present, 9, 5)
    assert.equal(merge(after, end), end)
  })

  test('M8: gives equal merged states the same encoding', async () => {
    await fc.assert(
      fc.property(entry, entry, (a, b) => {
        const [ab, ba] = [join(undefined, a, b), join(undefined, b, a)]
        assert.ok(ab && ba)
        assert.deepEqual(entryBytes(ab), entryBytes(ba))
      }),
      RUNS,
    )
  })
})
