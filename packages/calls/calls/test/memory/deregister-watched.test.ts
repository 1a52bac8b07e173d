import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startLedger } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, payments, watch, listed, atEnd } = await company()

test('deregister refuses an instance whose watcher would register it again, until that has stopped', async () => {
  const ledger = await startLedger()
  atEnd(ledger.close)
  const watcher = await watch([{ name: 'ledger', url: ledger.url }], { name: 'rack-1' })
  await listed('ledger')
  const { catalog } = a.registry
  const [{ id }] = catalog.entities(catalog.find('ledger').value.id)
  const deregister = () => cluster.command(`deregister ${id}`, { ROLLCALL_TOKEN: payments })
  const refused = await deregister()
  assert.deepEqual([refused.code, refused.stdout], [1, ''])
  assert.match(refused.stderr, /the watcher rack-1 runs, and would register it again.*Take it out of/s)
  await watcher.stop()
  await eventually('the end of the watcher', () => catalog.watchers().every(({ isPresent }) => !isPresent))
  assert.equal((await deregister()).stdout, `deregistered ${id}`)
})
