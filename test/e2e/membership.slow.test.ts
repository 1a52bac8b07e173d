/** Tests that operators can add and remove nodes with commands only (C1 to C4). */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { FAST, NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'

/** Returns the ids of the other nodes that a node lists. */
const othersOf = async (node: NodeProcess): Promise<readonly string[]> => {
  const { nodes } = await (await fetch(`${node.url}/v1/cluster`)).json()
  return nodes
    .map(({ node_id }: { node_id: string }) => node_id)
    .filter((id: string) => id !== node.nodeId)
    .sort()
}

test('C2, C3, C4: a node joins with an invitation, one without it is rejected, and a removed one is disconnected within 10 s', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-e2e-'))
  const nodes: NodeProcess[] = []
  const start = (name: string, init: { join?: readonly string[]; environment?: NodeJS.ProcessEnv }) => {
    const node = new NodeProcess({ name, dataDir: join(folder, name), settings: FAST, join: [], ...init })
    nodes.push(node)
    return node.start()
  }
  t.after(async () => {
    for (const node of nodes) await node.kill()
    await rm(folder, { recursive: true, force: true })
  })

  const first = await start('first', {})
  await atBuiltDesk(async (desk) => {
    desk.environment.ROLLCALL_REGISTRY_URL = first.url
    const inside = ['--data', first.dataDir]
    const invite = async (address: string) => {
      const invited = await desk.run(['cluster', 'invite', '--quiet', ...inside, '--address', address])
      assert.equal(invited.code, 0, invited.stderr)
      return { environment: { ROLLCALL_JOIN: invited.stdout.trim() } }
    }

    const stranger = await start('stranger', { join: [first.mesh] })
    const second = await start('second', await invite(first.mesh))
    await second.ready()
    const third = await start('third', { ...(await invite(second.mesh)), join: [second.mesh] })
    await third.ready()
    const members = [second.nodeId, third.nodeId].sort()
    await until(10_000, 'all nodes are connected', async () => `${await othersOf(first)}` === `${members}`)
    assert.equal((await othersOf(first)).includes(stranger.nodeId), false)

    const removed = await desk.run(['cluster', 'remove', second.nodeId, ...inside])
    assert.equal(removed.code, 0, removed.stderr)
    await until(10_000, 'the removed node is disconnected', async () => {
      return `${await othersOf(first)}` === third.nodeId
    })
    await until(
      10_000,
      'the removed node is not ready',
      async () => (await fetch(`${second.url}/ready`)).status === 503,
    )
    const isRedialed = () => third.log.some((line) => line.includes('dial failed') && line.includes(second.nodeId))
    await until(20_000, 'the third node dials the configured address of the removed one', async () => isRedialed())
    const { reasons } = await (await fetch(`${third.url}/v1/cluster`)).json()
    assert.deepEqual(reasons, [], 'a removed node is not reported as unreachable')
  })
})
