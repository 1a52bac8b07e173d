import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountingMetrics } from '@rollcall/testkit'
import { systemClock } from '../../packages/gateway/test/support/harness.ts'
import { Quota } from '../../packages/relay/src/calls/quota.ts'

test('callers whose subjects begin alike have a quota each', () => {
  const settings = { openCallsMax: 1, callsPerMinute: 0, bytesPerMinute: 0 }
  const quota = new Quota('caller', settings, { clock: systemClock, metrics: new CountingMetrics() })
  const enters = (name: string) => quota.enter(`https://kubernetes#system:serviceaccount:shop:${name}`).ok
  assert.deepEqual(['cart', 'checkout', 'cart'].map(enters), [true, true, false])
})
