import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fail, ok } from '../../../base/protocol/src/index.ts'
import { ManualClock } from '../../../registry/testkit/src/index.ts'
import { Authenticator } from '../src/index.ts'

test('a running call ends when its token is revoked, and outlives one that expires', async () => {
  const [clock, ended, source] = [new ManualClock(), [], {}]
  const authenticator = new Authenticator({ sources: [source], clock })
  for (const [token, lifeMs] of Object.entries({ expired: 1, revoked: 3_600_000 })) {
    source.check = () => ok({ expiresAtMs: clock.wallMs() + lifeMs })
    authenticator.watchRevocation(await authenticator.holderOf(token), () => ended.push(token))
  }
  source.check = () => fail('unauthenticated', 'ended')
  clock.advance(60_000)
  await new Promise(setImmediate)
  assert.deepEqual(ended, ['revoked'])
})
