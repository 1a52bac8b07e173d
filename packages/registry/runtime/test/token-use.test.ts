import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Decisions } from '@rollcall/core'
import { TokenUse } from '../src/replication/token-use.ts'

const DAY_MS = 86_400_000

const setUp = () => {
  const [decisions, time] = [new Decisions(), { ms: 0 }]
  const use = new TokenUse({ state: { decisions, members: { reporting: () => [] } }, clock: { wallMs: () => time.ms } })
  const mint = (number, days) => {
    const sha256 = String(number).padStart(12, '0').padEnd(64, 'f')
    const grant = { sha256, scopes: [], teams: [], expiresAtMs: days && days * DAY_MS, note: 'laptop' }
    decisions.add({ id: sha256, kind: 'grant', subjects: [], issuedAtMs: 0, grant })
    return decisions.tokens.find(sha256)
  }
  return { decisions, time, use, mint, texts: () => use.findings().map(({ detail }) => detail) }
}

test('a token gets a warning in its last two weeks, while it is in use and not revoked', () => {
  const { decisions, time, use, mint, texts } = setUp()
  const [token] = [mint(1, 90), mint(2, 90)]
  const textsOn = (day) => {
    time.ms = day * DAY_MS
    use.note(token)
    return texts()
  }
  assert.deepEqual(textsOn(75), [])
  assert.deepEqual(textsOn(77), ['the token 000000000001 is in use and expires at 1970-04-01T00:00:00.000Z'])
  time.ms += 2 * DAY_MS
  assert.deepEqual(texts(), [])
  assert.equal(textsOn(80).length, 1)
  decisions.add({ id: 'end', kind: 'revoke', subjects: [], issuedAtMs: 0, tokenId: token.id })
  assert.deepEqual(texts(), [])
})

test('a token for one day gets a warning only near its end', () => {
  const { time, use, mint, texts } = setUp()
  const token = mint(1, 1)
  use.note(token)
  assert.deepEqual(texts(), [])
  time.ms = 0.9 * DAY_MS
  use.note(token)
  assert.equal(texts().length, 1)
})

test('the 4,000th token brings a warning', () => {
  const { mint, texts } = setUp()
  for (let number = 1; number < 4_000; number++) mint(number)
  assert.deepEqual(texts(), [])
  mint(4_000)
  assert.match(texts()[0], /^4000 of the 5000$/)
})
