/** A rule outlasts the stores of all nodes (Q3). This needs real stores, from which a backup is made. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'
import { startLedger } from './support/ledger.ts'

const PRIVATE = ['access.read=token']
const { cluster, a, support, listed, watch, atEnd } = await company(PRIVATE)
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

test('Q3: a tool stays disabled after a restore', async () => {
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
  const backup = join(cluster.folder, 'a.backup')
  await stopAll()
  await done(`backup ${backup} --data ${join(cluster.folder, 'a')}`)
  for (const name of ['a', 'b']) rmSync(join(cluster.folder, name, 'store'), { recursive: true })
  await done(`restore ${backup} --data ${join(cluster.folder, 'a')} --force`)
  for (const node of await startAll()) await assertDisabled(node)
})
