/** A rule outlasts the nodes that have stored it, and their number has a limit (Q1, Q3). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startLedger } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const PRIVATE = ['access.read=token']
const { cluster, a, payments, support, listed, watch, atEnd } = await company(PRIVATE)
const admin = await cluster.mint('--scope admin')
const ledger = await startLedger()
atEnd(ledger.close)
await watch([{ name: 'ledger', url: ledger.url, callable: true }])
await listed('ledger')

const post = async ({ url }, path, token, body) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  return (await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) })).text()
}
const done = async (line) => {
  const { code, stderr } = await cluster.command(line, { ROLLCALL_TOKEN: admin })
  assert.equal(code, 0, stderr)
}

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
  const assertDisabled = async (node) => {
    const call = (tool) => post(node, '/v1/calls', support, { id: `ledger:${tool}` })
    await eventually('a call', async () => {
      const [refused, passed] = [await call('delete_account'), await call('get_balance')]
      return /an admin has disabled the tool/.test(refused) && /done/.test(passed)
    })
    assert.deepEqual([...new Set(ledger.ran.map(({ name }) => name))], ['get_balance'])
  }
  const stopAll = () => Promise.all([...cluster.nodes].map((node) => cluster.stop(node)))
  const startAll = async () => [
    await cluster.start('a', PRIVATE, new URL(a.url).host),
    await cluster.start('b', PRIVATE),
  ]
  await done('service disable payments/ledger:delete_account')
  await assertDisabled(await cluster.start('joined', PRIVATE))
  await stopAll()
  for (const node of await startAll()) await assertDisabled(node)
})
