import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company } from './support/company.ts'

const { cluster, a, support } = await company(['access.read=token', 'heartbeat.max_clock_skew_seconds=45'])

test('doctor sends its token with each read, so it knows the allowed skew and causes no refusal', async () => {
  const { stdout } = await cluster.command('doctor', { ROLLCALL_TOKEN: support })
  assert.match(stdout, /ok +clock .*limit 45 s\)/)
  assert.deepEqual(a.registry.cluster.view().tokenless, [])
})
