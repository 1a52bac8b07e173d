/** In a cluster that everybody may read, a token that is limited to tools still learns nothing that only its team may know. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { accountAt } from '../nodes/support/guarded.ts'
import { startLedger } from '../nodes/support/ledger.ts'
import { company } from './support/company.ts'

const { a, mint, payments, callable, watch, atEnd } = await company(['access.read=everyone'])
const ledger = await startLedger()
atEnd(ledger.close)
await watch([{ name: 'ledger', url: ledger.url, callable: true }])
await callable('ledger:get_balance')
const [member, agent] = [payments, await mint.payments('--note agent --tools payments/ledger')].map((token) =>
  accountAt(a.url, token),
)

test('P14: a limited token reads its own calls, and not those that its team has served', async () => {
  for (const caller of [member, agent]) await caller.call('payments/ledger:get_balance')
  const callsFor = async (reader) => (await reader.ask('GET', '/v1/audit/calls')).calls
  assert.ok((await callsFor(member)).length > 1)
  assert.deepEqual(
    (await callsFor(agent)).map(({ actor }) => actor.note),
    ['agent'],
  )
})

test('a mistyped token is told so when it asks for the tools that it can call', async () => {
  assert.equal((await accountAt(a.url, 'mistyped').ask('GET', '/v1/tools?callable=true')).error, 'unauthenticated')
})

test('P14: a limited token does not learn who has changed the services of its team', async () => {
  const seesActors = async (reader) => (await reader.ask('GET', '/v1/audit/log')).changes.some(({ actor }) => actor)
  assert.deepEqual([await seesActors(member), await seesActors(agent)], [true, false])
})
