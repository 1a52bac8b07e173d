/** One node is never enough to stop another (C10f), so in a cluster of two, only the remaining member can tell. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Machines } from './machines.ts'
import { eventually } from './policy-support.ts'

test('S6: a node that a new key has left out, and that comes back, is a problem at the member that it dials', async (t) => {
  const machines = new Machines()
  t.after(() => machines.clear())
  const a = await machines.add('a')
  const b = await machines.add('b', a.data)
  await machines.connected()
  const id = b.node.registry.cluster.nodeId
  await b.stop()
  await a.handOver(await machines.rekey(`--without ${id}`, { key: a.data }))
  await a.ready()
  const problems = () => a.node.registry.cluster.problems()
  assert.deepEqual(problems(), [])
  await b.start()
  await eventually('the problem', () => problems().length > 0)
  assert.match(
    await machines.done('status'),
    new RegExp(`warning: a has refused node …${id.slice(-6)}, which was removed`),
  )
})
