import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashOfToken, tokenIdOf } from '@rollcall/protocol'
import * as fc from 'fast-check'
import { ClusterTokens } from '../src/index.ts'

const sha256Of = (at) => hashOfToken(`rcc_${at}`)
const idOf = (at) => tokenIdOf(sha256Of(at))
const COUNT = 7
const INDEXES = [...Array(COUNT).keys()]

/** Each token replaces an earlier one. A revocation is a bare decision, or a rule that knew of all successors or only of some. */
const histories = fc.record({
  parents: fc.tuple(...INDEXES.map((at) => (at === 0 ? fc.constant(undefined) : fc.nat(at - 1)))),
  revocations: fc.array(
    fc.record({
      of: fc.nat(COUNT - 1),
      knew: fc.option(fc.subarray(INDEXES), { nil: undefined }),
      isRule: fc.boolean(),
    }),
    { maxLength: 3 },
  ),
  order: fc.array(fc.double({ noNaN: true }), { minLength: COUNT + 3, maxLength: COUNT + 3 }),
})

test('P4c: a successor ends with a revocation that did not know of it, and so do its own, in any order of arrival', async () => {
  await fc.assert(
    fc.property(histories, ({ parents, revocations, order }) => {
      const grants = parents.map((parent, at) => (tokens) => {
        const replaces = parent === undefined ? undefined : { id: idOf(parent), firstId: idOf(0), endsAtMs: 9 }
        tokens.apply({ grant: { sha256: sha256Of(at), scopes: [], teams: [], note: '', replaces }, issuedAtMs: at })
      })
      const ends = revocations.map(
        ({ of, knew, isRule }) =>
          (tokens) =>
            knew === undefined && !isRule
              ? tokens.apply({ tokenId: idOf(of) })
              : tokens.applyRule({ kind: 'revoked_token', tokenId: idOf(of), spared: knew?.map(idOf) }),
      )
      const tokens = new ClusterTokens()
      const events = [...grants, ...ends].map((apply, at) => ({ apply, rank: order[at] }))
      for (const { apply } of events.sort((one, other) => one.rank - other.rank || 0)) apply(tokens)

      const isCutOff = (at) =>
        at !== 0 &&
        (isCutOff(parents[at]) ||
          revocations.some(({ of, knew }) => of === parents[at] && knew?.includes(at) === false))
      assert.deepEqual(
        INDEXES.map((at) => tokens.isRevoked(idOf(at))),
        INDEXES.map((at) => isCutOff(at) || revocations.some(({ of }) => of === at)),
      )
    }),
    { numRuns: 500, seed: 1 },
  )
})
