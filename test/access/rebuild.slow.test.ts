/** The commands with which an operator rebuilds a cluster. */
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { MEMBERSHIP_FILE } from '@rollcall/data'
import { until } from '../e2e/support/wait.ts'
import { LocalCluster } from './local-cluster.ts'
import { CLOSED, operatorOf, statusAt } from './policy-support.ts'

const setUp = async (t) => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  const [a, data] = [await cluster.start('a', []), join(cluster.folder, 'a')]
  return {
    cluster,
    a,
    data,
    copyKey: () => copyFileSync(join(cluster.folder, 'cluster.key'), join(data, 'cluster.key')),
  }
}

test('an invitation names the port at which the node listens, unless another is given', async (t) => {
  const { cluster, a, data, copyKey } = await setUp(t)
  copyKey()
  const invited = async (flags) =>
    JSON.parse((await cluster.command(`cluster invite --json --data ${data}${flags}`)).stdout).addresses.join()
  const [port] = /\/tcp\/\d+/.exec(a.meshAddresses[0])
  await until(10_000, 'the port', async () => (await invited(' --address host')) === `/dns/host${port}/ws`)
  assert.equal(await invited(''), `/ip4/127.0.0.1${port}/ws`)
  for (const flags of [':7', ' --set mesh.listen=/ip4/0.0.0.0/tcp/7/ws'])
    assert.equal(await invited(` --address host${flags}`), '/dns/host/tcp/7/ws')
})

test('after the loss of all nodes, the steps that restore prints lead to a healthy cluster', async (t) => {
  const { cluster, a, data, copyKey } = await setUp(t)
  const b = await cluster.start('b', [])
  // A node saves the address of a member a moment after it has joined, and only then is it in a backup.
  const [port] = /\/tcp\/\d+\//.exec(b.meshAddresses[0])
  await until(30_000, 'the saved address', async () => readFileSync(join(data, MEMBERSHIP_FILE), 'utf8').includes(port))
  const file = join(cluster.folder, 'backup')
  await cluster.command(`backup ${file} --online --token ${await cluster.mint('--scope admin')}`)
  for (const node of [a, b]) await cluster.stop(node)
  for (const name of ['a', 'b']) rmSync(join(cluster.folder, name), { recursive: true })

  const { stderr } = await cluster.command(`restore ${file} --data ${data}`)
  assert.match(
    stderr,
    /all changes after 2\S+ are lost.*follows the earlier one, or its own settings, until you repeat/s,
  )
  copyKey()
  const { registry } = await cluster.start('a', [])
  assert.match(registry.cluster.view().reasons.join('\n'), /^b has sent no status yet \(cannot reach .*$/m)
  for (const [, line] of stderr.matchAll(/rollcall (cluster remove .*) # b/g))
    assert.equal((await cluster.command(line)).code, 0)
  await cluster.start('b', [])
  await until(30_000, 'a healthy cluster', async () => registry.cluster.view().healthy)
  assert.deepEqual(
    registry.cluster.view().nodes.map(({ name }) => name),
    ['a', 'b'],
  )
})

test('a backup from before the second node says how its node finds the cluster and its policy', async (t) => {
  const { cluster, a, data } = await setUp(t)
  const file = join(cluster.folder, 'backup')
  await cluster.command(`backup ${file} --online --token ${await cluster.mint('--scope admin')}`)
  const b = await cluster.start('b', [])
  await operatorOf(join(cluster.folder, 'cluster.key'), () => b).applied(CLOSED)
  await cluster.stop(a)
  rmSync(data, { recursive: true })
  assert.match((await cluster.command(`restore ${file} --data ${data}`)).stderr, /knows no other node.*--join/)
  assert.equal(await statusAt(await cluster.start('a', []), '/v1/services'), 401)
})
