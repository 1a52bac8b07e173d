/** A guard with two instances that each count in their memory. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { operatorOf } from '../../../../../test/access/policy-support.ts'
import { accountAt } from '../nodes/support/guarded.ts'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'
import { clock } from './support/time.ts'

const { cluster, a, b, mint, listed, callable, watch, plainOf, atEnd } = await company()
const { applied } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const ledger = await startLedger()
const guards = [await startLedger(), await startLedger()]
for (const { close } of [ledger, ...guards]) atEnd(close)
const QUOTA = 100
for (const guard of guards) {
  // A session would keep the questions at its instance in any case.
  guard.hasSessions = false
  guard.tools = [toolOf('check', 'Decides.')]
  guard.answer = () => {
    const verdict = { content: [], structuredContent: { allow: guard.ran.length <= QUOTA } }
    return new Promise((resolve) => clock.schedule(4_000, () => resolve(verdict)))
  }
}
await watch([{ name: 'ledger', url: ledger.url, callable: true, resources: true }])
for (const [at, { url }] of guards.entries())
  await watch([{ name: 'guard', url, callable: true }], {
    name: `guards-${at}`,
    key: join(cluster.folder, `${at}.json`),
  })
await listed('guard', 2)
for (const node of [a, b]) await callable('ledger:get_balance', node)

test('R12: a method that sets up something beyond its request reaches no server', async () => {
  const session = plainOf('ledger')
  await session.begin()
  const arrives = async (method) => {
    await session.send({ id: 1, method, params: { delivery: { mode: 'webhook', url: 'https://example.org/hook' } } })
    return ledger.methods.includes(method)
  }
  const lasting = ['events/subscribe', 'Events/Subscribe', 'webhooks/create', 'tasks/pushNotificationConfig/set']
  for (const method of lasting) assert.equal(await arrives(method), false, method)
  for (const method of ['events/list', 'events/poll', 'events/unsubscribe', 'resources/subscribe'])
    assert.equal(await arrives(method), true, method)
})

test('Q9: the second instance of a guard is not asked for load, but once the first is down', async () => {
  const watchers = a.registry.catalog.watchers().flatMap(({ name, entity }) => (/guards/.test(name) ? entity.id : []))
  await applied(`[teams.payments]\n[teams.support]\n[services."payments/ledger"]\nguard = "payments/guard:check"
[services."payments/guard"]\nwatchers = ${JSON.stringify(watchers)}\n`)
  // One caller alone would meet its own limit first.
  const callers = []
  for (const node of [a, b, a, b]) callers.push(accountAt(node.url, await mint.support()))
  const call = (at) => callers[at % callers.length].call('payments/ledger:get_balance')
  const answers = await Promise.all(Array.from({ length: 2 * QUOTA }, (_, at) => call(at)))
  const [spare, first] = guards.toSorted((one, other) => one.ran.length - other.ran.length)
  assert.deepEqual([ledger.ran.length, first.ran.length, spare.ran.length], [QUOTA, 128, 0])
  assert.equal(answers.filter((answer) => /rate_limited/.test(answer)).length, 2 * QUOTA - 128)

  first.close()
  await eventually('the spare instance', async () => /done/.test(await call(0)))
})
