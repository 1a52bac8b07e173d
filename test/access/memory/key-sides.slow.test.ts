/** Which nodes serve while the cluster key is replaced, and afterwards. The tests build on each other. */
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { startLedger } from '../../../packages/calls/calls/test/nodes/support/ledger.ts'
import { watch } from '../../../packages/calls/watcher/src/index.ts'
import { parseFileService } from '../../../packages/calls/watcher/src/sources/local-server.ts'
import { eventually, statusAt } from '../policy-support.ts'
import { machinesInMemory } from './clusters.ts'

const CLOSED = ['access.read=token', 'registration.policy=token']
const machines = machinesInMemory()
const ledger = await startLedger()
const a = await machines.add('a', undefined, CLOSED)
const old = join(machines.folder, 'old')
mkdirSync(old)
copyFileSync(join(a.data, 'cluster.key'), join(old, 'cluster.key'))
const [b, c] = [await machines.add('b', old, CLOSED), await machines.add('c', old, CLOSED)]
await machines.connected()
await machines.done('team create payments', { key: old })
const token = await machines.done('team token payments -q', { key: old })
const entry = { name: 'ledger', url: ledger.url, callable: true }
const target = parseFileService(entry, entry, { folder: machines.folder, environment: {}, mayStart: false })
const watcher = await watch({
  registries: [c.url, b.url, a.url],
  token,
  key: join(machines.folder, 'watcher.json'),
  sources: [{ name: 'test', follow: async (to) => to.want([target]) }],
})
after(async () => {
  await watcher.stop()
  await machines.clear()
  ledger.close()
})

const callAt = async ({ url }) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const body = JSON.stringify({ id: 'payments/ledger:get_balance' })
  return (await fetch(`${url}/v1/calls`, { method: 'POST', headers, body })).text()
}
const passesAt = (at) => eventually(`a call at ${at.name}`, async () => /done/.test(await callAt(at)))
const readinessOf = async ({ url }) => (await fetch(`${url}/ready`)).text()
const says = (at, pattern) => eventually(`${pattern} at ${at.name}`, async () => pattern.test(await readinessOf(at)))
for (const at of [a, b, c]) await passesAt(at)
const key = await machines.rekey('', { key: old })

test('C10g: the first node with the new key sends callers to the others, which its word alone does not stop', async () => {
  await a.handOver(key)
  await says(a, /restart the next node/)
  assert.match(await callAt(a), /node_not_ready/)
  for (const at of [b, c]) {
    assert.match(await readinessOf(at), /"ready":true/)
    assert.match(await callAt(at), /done/)
  }
})

test('C10f: with the second, the last node stops serving, and its watcher moves over', async () => {
  const started = Promise.withResolvers()
  ledger.answer = () => new Promise(() => started.resolve())
  const running = callAt(c)
  await started.promise
  ledger.answer = undefined
  await b.handOver(key)
  await says(c, /most other nodes have a new cluster key/)
  assert.match(await running, /most other nodes have a new cluster key.*the call may have run/)
  for (const at of [a, b]) await passesAt(at)
})

test('C10f: it refuses tokens and the old key, also once it was removed and has restarted', async () => {
  await c.stop()
  await machines.done('cluster remove c', { key, at: a })
  await c.start()
  await says(c, /most other nodes have a new cluster key/)
  assert.equal(await statusAt(c, '/v1/cluster/tokens/self', token), 503)
  await machines.refused(
    'token mint --cluster --scope admin',
    { key: old, at: c },
    /most other nodes have a new cluster key/,
  )
  await machines.done('status --wait 1m', { token, at: a })
})
