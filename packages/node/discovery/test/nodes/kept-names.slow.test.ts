/** A name in the MCP registry that a service holds only by the `server_json` of its instances. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { startRealViews } from '../../../../../test/real-views.ts'
import { reached, server } from '../kept-names-support.ts'

test('H8: a service gives the name up when its instances have another one, and when it is removed', async (t) => {
  const node = await startRealViews(t)
  const [payments, support] = [await node.team('payments'), await node.team('support')]
  for (const one of [payments, support]) await one.create()
  const own = await payments.instance(1, server('payments'))
  await support.instance(2, server('support'))
  await own.update(server('renamed', { name: 'com.acme/books' }))
  await until(10_000, 'the next claim', async () => (await reached(node)) === 'support')
  await own.deregister()
  await node.run(3, 'stranger', () => server('stranger'))
  await payments.instance(4, server('payments'))
  assert.equal(await reached(node), 'support')
  await payments.remove()
  await support.remove()
  await until(10_000, 'the last claim', async () => (await reached(node)) === 'stranger')
})

test('H8: a service keeps the name when its long file changes', async (t) => {
  const node = await startRealViews(t)
  const payments = await node.team('payments')
  await payments.create()
  const { agent } = await payments.instance(1)
  const client = new RollcallClient({ registries: [node.url], signer: agent.signer })
  const long = (path) => server(path, { _meta: { notes: 'n'.repeat(4_000) } })
  await client.update(agent.id, long('first'))
  await node.run(2, 'stranger', () => server('stranger'))
  await client.update(agent.id, long('second'))
  assert.equal(await reached(node), 'second')
})

test('H8: an older service does not take a name that another server had first', async (t) => {
  const node = await startRealViews(t)
  const payments = await node.team('payments')
  await payments.create()
  await node.run(1, 'first', () => server('first'))
  await payments.instance(2, server('payments'))
  assert.equal(await reached(node), 'first')
})
