/** C5: a machine with nodes and agents is suspended for an hour. Its wall clock advances, its monotonic clock does not. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { type RunningNode, startNode } from '@rollcall/node'
import { configIn, newFolder, removeFolders, until } from '../../packages/node/node/test/node-kit.ts'
import { NativeSession, registerNatively } from './support/native-agent.ts'
import { ZyndAgent } from './support/zynd-agent.ts'

const HOUR_MS = 3_600_000

after(removeFolders)

test('C5: nodes accept heartbeats and registrations after their machine was suspended', async (t) => {
  const nodes: RunningNode[] = []
  t.after(() => Promise.all(nodes.map((node) => node.stop())))
  for (let i = 0; i < 3; i++) {
    const join = nodes.map(({ meshAddresses }) => `mesh.join=${meshAddresses[0]}`).slice(0, 1)
    nodes.push(await startNode(configIn(newFolder(), ...join)))
  }
  const areReady = (): true | undefined =>
    nodes.every(({ registry }) => registry.cluster.readiness().ready) || undefined
  await until('all nodes are connected', () =>
    nodes.every(({ registry }) => registry.cluster.view().nodes.length === nodes.length) ? areReady() : undefined,
  )
  const lives = await Promise.all(
    nodes.map(async ({ url }, i) => {
      const agent = new ZyndAgent(`sleeper ${i}`)
      assert.equal((await registerNatively(url, agent)).status, 201)
      const session = await NativeSession.open(url, [agent])
      t.after(() => session.socket.close())
      assert.equal((await session.beat(agent)).status, 'active')
      return { agent, session, url }
    }),
  )

  const now = Date.now
  t.mock.method(Date, 'now', () => now() + HOUR_MS)
  await until('all nodes agree on the new time', areReady)
  for (const { agent, session, url } of lives) {
    assert.equal((await session.beat(agent)).status, 'active')
    assert.equal((await registerNatively(url, new ZyndAgent(`newcomer at ${agent.name}`))).status, 201)
  }
})
