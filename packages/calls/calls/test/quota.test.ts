import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountingMetrics } from '@rollcall/testkit'
import { systemClock } from '../../../node/gateway/test/support/harness.ts'
import { Quota } from '../src/tunnels/quota.ts'

test('callers whose subjects begin alike have a quota each', () => {
  const settings = { callerOpenCalls: 1, callerCallsPerMinute: 0, callerBytesPerMinute: 0 }
  const quota = new Quota('caller', settings, { clock: systemClock, metrics: new CountingMetrics() })
  const enters = (name: string) => quota.enter(`https://kubernetes#system:serviceaccount:shop:${name}`).ok
  assert.deepEqual(['cart', 'checkout', 'cart'].map(enters), [true, true, false])
})
