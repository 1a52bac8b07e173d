/** Tests that a cluster finds itself again after restarts, new addresses and lost stores (C4, G5). */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { nodesOf } from './support/cluster-view.ts'
import { registerNatively } from './support/native-agent.ts'
import { FAST, NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

type Start = (name: string, environment?: NodeJS.ProcessEnv) => Promise<NodeProcess>

/** Returns a function that starts the node of a name at new ports, without any address of a peer. */
const starter = async (t: TestContext): Promise<Start> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-e2e-'))
  const nodes: NodeProcess[] = []
  t.after(async () => {
    for (const node of nodes) await node.kill()
    await rm(folder, { recursive: true, force: true })
  })
  return async (name, environment = {}) => {
    const node = new NodeProcess({ name, dataDir: join(folder, name), settings: FAST, join: [], environment })
    nodes.push(await node.start())
    return node
  }
}

/** Invites with an address that has no node id, as operators do. */
const invited = async (start: Start, name: string, by: NodeProcess): Promise<NodeProcess> => {
  let invitation = ''
  await atBuiltDesk(async (desk) => {
    const address = by.mesh.replace(/\/p2p\/.*/, '')
    invitation = (await desk.run(['cluster', 'invite', '--quiet', '--data', by.dataDir, '--address', address])).stdout
  })
  return start(name, { ROLLCALL_JOIN: invitation })
}

const connected = async (...nodes: readonly NodeProcess[]): Promise<void> => {
  for (const node of nodes) {
    await until(30_000, `${node.name} hears the others`, async () => {
      const lines = (await nodesOf(node.url)).filter((line) => line.connected && !line.self && line.ready)
      return lines.length === nodes.length - 1
    })
  }
}

test('C4, G5: members meet again at a new address, without their stores, and without their first node', async (t) => {
  const start = await starter(t)
  let first = await start('first')
  const [second, third] = await Promise.all([invited(start, 'second', first), invited(start, 'third', first)])
  await connected(first, second, third)
  const agent = new ZyndAgent('kept')
  assert.equal((await registerNatively(second.url, agent)).status, 201)
  const hasAgent = async (node: NodeProcess): Promise<boolean> =>
    (await call(`${node.url}/v1/entities/${agent.id}`)).status === 200
  for (const node of [first, third]) await until(10_000, 'the agent is copied', () => hasAgent(node))

  await t.test('the first node dials its peers from a new address', async () => {
    await first.kill('SIGTERM')
    first = await start('first')
    await connected(first, second, third)
  })

  await t.test('an invited node without store and invitation rejoins, and ignores the old address', async () => {
    await third.kill()
    await rm(join(third.dataDir, 'store'), { recursive: true })
    await (await third.start()).ready()
    assert.ok(await hasAgent(third))
    await connected(first, second, third)
    const { reasons } = (await call(`${third.url}/v1/cluster`)).body
    assert.doesNotMatch(String(reasons), /cannot reach/)
  })

  await t.test('the first node without its store is not ready before it has the entries', async () => {
    await first.kill()
    await rm(join(first.dataDir, 'store'), { recursive: true })
    for (const node of [second, third]) node.signal('SIGSTOP')
    first = await start('first')
    const { status, body } = await call(`${first.url}/ready`)
    for (const node of [second, third]) node.signal('SIGCONT')
    assert.equal(status, 503)
    assert.match(JSON.stringify(body), /cannot reach/)
    await first.ready()
    assert.ok(await hasAgent(first))
  })

  await t.test('invited nodes dial each other after the first one is destroyed', async () => {
    for (const node of [first, second, third]) await node.kill()
    await Promise.all([second.start(), third.start()])
    await connected(second, third)
  })
})
