/** A name in the MCP registry that a service holds only by the `server_json` of its instances. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { loadConfig, startNode } from '@rollcall/node'
import { FAST } from '../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../test/e2e/support/wait.ts'
import { ownersAt, startRealViews } from '../../../../test/real-views.ts'
import { newFolder, optionsIn, removeFolders } from '../../../node/test/node-kit.ts'

const LEDGER = 'com.acme/ledger'

const server = (path, more = {}) => ({
  server_json: {
    name: LEDGER,
    version: '1.0.0',
    remotes: [{ type: 'streamable-http', url: `http://mcp.invalid/${path}` }],
    ...more,
  },
})

/** Returns whose URL editors get. */
const reached = async ({ url }, name = LEDGER) => {
  const body = await (await fetch(`${url}/v0.1/servers/${encodeURIComponent(name)}/versions/latest`)).json()
  return body.server?.remotes[0].url.split('/').at(-1)
}

test('H8: the name stays with its service when the old instance expires, after a restart, and at a new node', async (t) => {
  const nodes = []
  t.after(() => Promise.all(nodes.map((node) => node.stop())).then(removeFolders))
  const start = async (folder, ...settings) => {
    const node = await startNode(loadConfig(optionsIn(folder, ...FAST, ...settings), {}).config)
    nodes.push(node)
    await until(30_000, 'a ready node', async () => node.registry.cluster.readiness().ready)
    return node
  }
  const folder = newFolder()
  const first = await start(folder)
  const { run, team } = ownersAt(first.url)
  const payments = await team('payments')
  await payments.create({ expire_seconds: 18 })
  const old = await payments.instance(1, server('old'))
  await run(2, 'stranger', () => server('stranger'))
  const deployed = await payments.instance(3, server('deployed'))
  await old.session.socket.close()
  await until(90_000, 'the expiry', async () => {
    await deployed.session.beat(deployed.agent)
    return (await fetch(`${first.url}/v1/entities/${old.agent.id}`)).status === 404
  })
  assert.equal(await reached(first), 'deployed')

  await deployed.deregister()
  await first.stop()
  const restarted = await start(folder)
  const joined = await start(newFolder(), `mesh.join=${restarted.meshAddresses[0]}`)
  assert.equal(await reached(restarted), undefined)
  await until(30_000, 'the claim at the new node', async () => (await reached(joined)) === undefined)
  await ownersAt(joined.url)
    .team('payments', { exists: true })
    .then((again) => again.instance(4, server('later')))
  for (const node of [joined, restarted])
    await until(30_000, 'the next instance', async () => (await reached(node)) === 'later')
})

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
