/** Tests `rollcall backup` and `restore`. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { atBuiltDesk, type Desk } from '../../packages/command/cli/test/command.ts'
import { hasConverged } from '../e2e/support/cluster-view.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { FAST } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { type Nodes, withCluster } from './nodes.ts'

const ok = async (desk: Desk, ...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await desk.call(args)
  assert.equal(code, 0, stderr)
  return stdout
}

const settled = (cluster: Nodes): Promise<unknown> =>
  until(30_000, 'converged', () => hasConverged(cluster.node(0).url, cluster.all.length))

test('T2: restoring an old backup reverts neither deregistrations nor updates', () =>
  atBuiltDesk((desk) =>
    withCluster(2, FAST, async (cluster) => {
      const [stays, restored] = [cluster.node(0), cluster.node(1)]
      const [ended, changed] = [new ZyndAgent('ended'), new ZyndAgent('changed')]
      for (const agent of [ended, changed]) await agent.register(restored.url)
      await settled(cluster)

      const file = desk.path('node-1.backup')
      // The lock of the store must hold against another process.
      const running = await desk.run(['backup', file, '--data', restored.dataDir])
      assert.deepEqual([running.code, /a node is running on .*; stop it first/.test(running.stderr)], [4, true])
      await restored.stop()
      const made = JSON.parse(await ok(desk, 'backup', file, '--data', restored.dataDir, '--json'))
      assert.deepEqual([made.node_id, made.has_key], [restored.nodeId, true])
      await restored.start()

      await ended.deregister(stays.url)
      await changed.update(stays.url, { summary: 'Changed after the copy.' })
      await settled(cluster)
      await until(
        30_000,
        'the end of the retention time',
        async () => (await ended.get(stays.url)).body.error === 'entity_not_found',
      )

      await restored.stop()
      const rejected = await desk.call(['restore', file, '--data', restored.dataDir])
      assert.deepEqual([rejected.code, /is not empty/.test(rejected.stderr)], [4, true])
      const forced = await desk.call(['restore', file, '--data', restored.dataDir, '--force'])
      assert.equal(forced.code, 0, forced.stderr)
      assert.match(forced.stderr, /secrets that were revoked or replaced since the backup work again/)
      const { nodeId } = restored
      await restored.start()
      assert.equal(restored.nodeId, nodeId, 'the key was in the backup')
      // The node returns old data until its first sync.
      await until(15_000, 'the deregistration', async () => (await ended.get(restored.url)).status === 404)
      await until(30_000, 'equal', () => hasConverged(restored.url, 2))
      for (const { url } of cluster.all) {
        assert.equal((await ended.get(url)).status, 404, 'the entity stays deregistered')
        assert.equal((await changed.get(url)).body.summary, 'Changed after the copy.')
      }
    }),
  ))

test('a running node sends a backup without its key to holders of an admin token', () =>
  atBuiltDesk(async (desk) => {
    const tokens = desk.path('tokens')
    const token = (await ok(desk, 'token', 'mint', '--file', tokens, '--quiet')).trim()
    await withCluster(1, [...FAST, `security.admin_token_file=${tokens}`], async (cluster) => {
      const node = cluster.node(0)
      const agent = new ZyndAgent('copied')
      await agent.register(node.url)
      const file = desk.path('online')
      const online = ['backup', file, '--online', '--registry', node.url]
      assert.equal((await desk.call(online)).code, 2)
      assert.equal((await desk.call([...online, '--token', 'rca_none'])).code, 4)
      assert.equal(
        (
          await desk.call([
            'backup',
            file,
            '--online',
            '--token',
            'x',
            '--registry',
            `http://127.0.0.1:${await freePort()}`,
          ])
        ).code,
        5,
      )
      const made = JSON.parse(await ok(desk, ...online, '--token', token, '--json'))
      assert.deepEqual([made.node_id, made.has_key], [node.nodeId, false])

      const { nodeId } = node
      await node.stop()
      // The backup has no key, so the existing key is kept.
      await ok(desk, 'restore', file, '--data', node.dataDir, '--force')
      await node.start()
      assert.equal(node.nodeId, nodeId)
      assert.equal((await agent.get(node.url)).status, 200)
    })
  }))

test('a truncated or modified backup is rejected with an error message', () =>
  atBuiltDesk((desk) =>
    withCluster(1, FAST, async (cluster) => {
      const node = cluster.node(0)
      await node.stop()
      const file = desk.path('copy')
      await ok(desk, 'backup', file, '--data', node.dataDir)
      const whole = readFileSync(file)
      const flipped = Buffer.from(whole)
      flipped[200] = (flipped[200] ?? 0) ^ 1
      for (const [bytes, says] of [
        [whole.subarray(0, -10), /the file is truncated/],
        [flipped, /damaged backup/],
        [Buffer.from('hello'), /not a rollcall backup/],
      ] as const) {
        const damaged = desk.path('damaged')
        writeFileSync(damaged, bytes)
        const { code, stderr } = await desk.call(['restore', damaged, '--data', desk.path('new')])
        assert.deepEqual([code, says.test(stderr)], [1, true], stderr)
      }
      assert.equal((await desk.call(['restore', desk.path('none'), '--data', desk.path('new')])).code, 3)
      assert.equal((await desk.call(['backup', desk.path('other'), '--data', desk.path('nothing')])).code, 3)
    }),
  ))
