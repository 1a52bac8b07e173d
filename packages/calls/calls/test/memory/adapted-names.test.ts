/** A watcher adapts the names that its owner has written, and rules that are written in the same way must hold. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { ok, serviceNameOf, setRule } from '@rollcall/protocol'
import { operatorOf } from '../../../../../test/access/policy-support.ts'
import { accountAt } from '../nodes/support/guarded.ts'
import { startLedger } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, mint, payments, support, watch, atEnd } = await company()
const { applied, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const ledger = await startLedger()
atEnd(ledger.close)

const NAMES = ['order_api', 'db', 's3', 'crm.v2', 'My Files', 'Größe', 'C++ API', '3d', `${'long-'.repeat(9)}name`]
const adapted = (name) => serviceNameOf('payments', name)
const call = (token, name, tool) => accountAt(a.url, token).call(`payments/${name}:${tool}`)
const tables = NAMES.map((name) => `[services."payments/${name}"]\ndisable = ["delete_account"]\n`)
const POLICY = `[teams.payments]\n[teams.support]\n${tables.join('')}`

await applied(POLICY)
await done('service allow payments/by_command payments --no-strict', { token: payments })
const entries = [...NAMES, 'by_command', 'stored_earlier'].map((name) => ({ name, url: ledger.url, callable: true }))
await watch(entries)
for (const { name } of entries)
  await eventually(name, async () => /done/.test(await call(payments, adapted(name), 'get_balance')))

test('H7: a rule that came before its service holds, under the written name and the adapted one', async () => {
  for (const name of NAMES)
    for (const asked of [adapted(name), name]) {
      assert.match(await call(support, asked, 'delete_account'), /has disabled the tool/, asked)
      assert.match(await call(support, asked, 'get_balance'), /done/, asked)
    }
  assert.match(await call(support, 'by-command', 'get_balance'), /no rule of the service allows it/)
  assert.ok(ledger.ran.every(({ name }) => name === 'get_balance'))
  await applied(POLICY, '--check')
})

test('H7: a rule that is stored under the written name holds, and can be lifted by that name', async () => {
  const rule = { kind: 'disable', team: 'payments', service: 'stored_earlier', tools: 'delete_account', reason: '' }
  const drafts = [setRule({ ...rule, isOfAdmin: false, isOfFile: false })]
  assert.ok((await a.registry.rules.change(() => ok({ drafts, deeds: [] }), {})).ok)
  assert.match(await call(support, 'stored-earlier', 'delete_account'), /has disabled the tool/)
  await done('service enable payments/stored_earlier:delete_account', { token: payments })
  assert.match(await call(support, 'stored-earlier', 'delete_account'), /done/)
})

test('H7: a token that selects the written name can call that service, and no other', async () => {
  const token = await mint.support('--scope call --tools payments/db')
  await eventually('the token', async () => /done/.test(await call(token, 'payments-db', 'get_balance')))
  assert.doesNotMatch(await call(token, 'payments-s3', 'get_balance'), /done/)
})
