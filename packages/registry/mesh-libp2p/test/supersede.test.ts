import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type OpenConnection, superseded } from '../src/supersede.ts'

const inbound = (openedAtMs: number): OpenConnection => ({ direction: 'inbound', openedAtMs })
const outbound = (openedAtMs: number): OpenConnection => ({ direction: 'outbound', openedAtMs })

interface Case {
  readonly when: string
  readonly older: readonly OpenConnection[]
  readonly fresh: OpenConnection
  readonly selfIsSmaller: boolean
  readonly loses: readonly ('old' | 'fresh')[]
}

const CASES: readonly Case[] = [
  { when: 'it is the only one', older: [], fresh: inbound(0), selfIsSmaller: true, loses: [] },
  {
    when: 'the peer dials again after an unnoticed restart',
    older: [inbound(0)],
    fresh: inbound(1),
    selfIsSmaller: false,
    loses: ['old'],
  },
  {
    when: 'the peer dials long after this node dialed it',
    older: [outbound(0)],
    fresh: inbound(60_000),
    selfIsSmaller: true,
    loses: ['old'],
  },
  {
    when: 'this node dialed the peer twice, so the peer decides',
    older: [outbound(0)],
    fresh: outbound(1),
    selfIsSmaller: true,
    loses: [],
  },
  {
    when: 'both dialed at once, this node has the lesser id and dialed first',
    older: [outbound(0)],
    fresh: inbound(20),
    selfIsSmaller: true,
    loses: ['fresh'],
  },
  {
    when: 'both dialed at once, this node has the lesser id and dialed second',
    older: [inbound(0)],
    fresh: outbound(20),
    selfIsSmaller: true,
    loses: ['old'],
  },
  {
    when: 'both dialed at once, this node has the greater id and dialed first',
    older: [outbound(0)],
    fresh: inbound(20),
    selfIsSmaller: false,
    loses: ['old'],
  },
  {
    when: 'both dialed at once, this node has the greater id and dialed second',
    older: [inbound(0)],
    fresh: outbound(20),
    selfIsSmaller: false,
    loses: ['fresh'],
  },
]

describe('a second connection to one peer', () => {
  for (const { when, older, fresh, selfIsSmaller, loses } of CASES) {
    it(`${loses.length === 0 ? 'stays' : `closes the ${loses} one`} when ${when}`, () => {
      const losers = superseded(fresh, older, selfIsSmaller).map((loser) => (loser === fresh ? 'fresh' : 'old'))
      assert.deepEqual(losers, loses)
    })
  }

  it('both sides keep the same connection, in whatever order they saw them open', () => {
    const dialedBySmaller = { smaller: outbound, larger: inbound }
    const dialedByLarger = { smaller: inbound, larger: outbound }
    for (const [first, second] of [
      [dialedBySmaller, dialedByLarger],
      [dialedByLarger, dialedBySmaller],
    ] as const) {
      for (const side of ['smaller', 'larger'] as const) {
        const old = first[side](0)
        const losers = superseded(second[side](5), [old], side === 'smaller')
        const loserIsOld = losers[0] === old
        assert.equal((loserIsOld ? first : second) === dialedByLarger, true, `at the ${side}`)
      }
    }
  })
})
