/** A name in the MCP registry outlasts the instance that has claimed it first. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FAST } from '../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { ownersAt } from '../../../../../test/real-views.ts'
import { company } from '../../../../calls/calls/test/memory/support/company.ts'
import { reached, server } from '../kept-names-support.ts'

const { cluster, a: first, b: second } = await company(FAST)

test('H8: the name stays with its service when the old instance expires, after a restart, and at a new node', async () => {
  const { run, team } = ownersAt(first.url)
  const billing = await team('billing')
  await billing.create({ expire_seconds: 18 })
  const old = await billing.instance(1, server('old'))
  await run(2, 'stranger', () => server('stranger'))
  const deployed = await billing.instance(3, server('deployed'))
  await old.session.socket.close()
  await until(90_000, 'the expiry', async () => {
    await deployed.session.beat(deployed.agent)
    return (await fetch(`${first.url}/v1/entities/${old.agent.id}`)).status === 404
  })
  assert.equal(await reached(first), 'deployed')

  await deployed.deregister()
  for (const node of [first, second]) await cluster.stop(node)
  const restarted = await cluster.start('a', FAST)
  const joined = await cluster.start('joined', FAST)
  assert.equal(await reached(restarted), undefined)
  await until(30_000, 'the claim at the new node', async () => (await reached(joined)) === undefined)
  await ownersAt(joined.url)
    .team('billing', { exists: true })
    .then((again) => again.instance(4, server('later')))
  for (const node of [joined, restarted])
    await until(30_000, 'the next instance', async () => (await reached(node)) === 'later')
})
