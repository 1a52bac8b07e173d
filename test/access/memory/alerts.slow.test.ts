/** What a member of a team can see and change of the alerts that concern admins. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { startInstance } from '@rollcall/client/node'
import { clusterTokenId } from '../../../packages/command/cluster/src/tokens/cluster-tokens.ts'
import { until } from '../../e2e/support/wait.ts'
import { clusterInMemory } from './clusters.ts'

test("a team sees nothing of an admin's token, and can neither end nor replace an admin's mute", async (t) => {
  const cluster = clusterInMemory()
  const receiver = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  await once(receiver, 'listening')
  const node = await cluster.start('a', [`alerts.webhook_url=http://127.0.0.1:${receiver.address().port}`])
  const member = await (await cluster.team('payments'))()
  const instance = await startInstance(
    { name: 'ledger', entity_url: 'http://127.0.0.1:1' },
    { registries: [node.url], token: member },
  )
  t.after(async () => {
    await instance.stop()
    await cluster.clear()
    receiver.close()
  })
  const admin = await cluster.mint('--scope admin --expires 1h')
  const read = async (path, token) =>
    (await fetch(node.url + path, { headers: { authorization: `Bearer ${token}` } })).text()
  const id = clusterTokenId(admin)
  await until(60_000, 'the alert of the new token', async () => (await read('/v1/alerts', admin)).includes(id))
  for (const path of ['/v1/alerts', '/v1/cluster', '/v1/audit/log'])
    assert.ok(!(await read(path, member)).includes(id), path)

  const codeOf = async (line, token) => (await cluster.command(`alerts ${line}`, { ROLLCALL_TOKEN: token })).code
  assert.equal(await codeOf('mute payments/ledger --for 1h', member), 0)
  assert.equal(await codeOf('mute payments/ledger --for 1h', admin), 0)
  assert.deepEqual(
    [await codeOf('unmute payments/ledger', member), await codeOf('mute payments/ledger --for 1s', member)],
    [4, 4],
  )
  assert.equal(await codeOf('unmute payments/ledger', admin), 0)
})
