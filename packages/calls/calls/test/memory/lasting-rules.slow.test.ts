/** A rule outlasts the nodes that have stored it, and their number has a limit (Q1, Q3). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PRIVATE, withLedger } from '../nodes/support/lasting.ts'
import { company } from './support/company.ts'

const world = await company(PRIVATE)
const { cluster, a, payments } = world
const { post, done, assertDisabled, stopAll, startAll } = await withLedger(world)

test('a service that has too many rules takes no more, but an admin can still disable it', async () => {
  const add = (from, length) => {
    const names = Array.from({ length }, (_, at) => `zns:${String(from + at).padStart(32, '0')}`)
    return post(a, '/v1/rules', payments, { action: 'add_watchers', target: 'payments/full', names })
  }
  for (let from = 0; from < 999; from += 100) assert.match(await add(from, Math.min(100, 999 - from)), /only_watchers/)
  assert.match(await add(999, 1), /the service payments\/full would have more than 1000 rules/)
  await done('service disable payments/full --no-strict')
})

test('Q3: a tool stays disabled at a node that has just joined, and after a restart of all', async () => {
  await done('service disable payments/ledger:delete_account')
  await assertDisabled(await cluster.start('joined', PRIVATE))
  await stopAll()
  for (const node of await startAll()) await assertDisabled(node)
})
