/** The local history of tools. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RegistryEvent } from '@rollcall/core'
import { type JsonObject, type Profile, toolsHashOf } from '@rollcall/protocol'
import { MemoryStore } from '@rollcall/testkit'
import { RowWriter } from '../src/tools/row-writer.ts'
import { VersionStore } from '../src/tools/version-store.ts'
import { Agent } from './support/agent.ts'
import { type TestCluster, type TestNode, withCluster } from './support/cluster.ts'

const CALLER = { requestId: 'r', address: '127.0.0.1' }
const toolsOf = (description: string) => ({ tools: [{ name: 'tide', description }] })

const write = async (cluster: TestCluster, agent: Agent, kind: 'register' | 'update', fields: JsonObject) => {
  await cluster.pass(5)
  const node = cluster.node(0)
  const { entities } = node.registry
  const written =
    kind === 'register'
      ? entities.register(agent.registration(node.nowMs(), fields), CALLER)
      : entities.update(agent.id, agent.update(node.nowMs(), fields), CALLER)
  assert.ok((await cluster.until(written)).ok)
  await cluster.pass(300)
}

const rowsOf = async ({ store }: Pick<TestNode, 'store'>): Promise<number> => {
  let rows = 0
  for await (const _ of store.scan('tools')) rows++
  return rows
}

test('every node reports a new hash, and keeps ten versions across a restart, equal ones once', async () => {
  await withCluster(2, async (cluster) => {
    const [other, agent, twin] = [cluster.node(1), new Agent(1), new Agent(2)]
    const events: RegistryEvent[] = []
    other.registry.events.subscribe({ listener: (event) => event.type === 'tools_changed' && events.push(event) })
    for (const one of [agent, twin]) await write(cluster, one, 'register', toolsOf('v0'))
    await write(cluster, agent, 'update', { summary: 'The same tools.', ...toolsOf('v0') })
    assert.deepEqual([events, await rowsOf(other)], [[], 0])
    for (let at = 1; at <= 12; at++) await write(cluster, agent, 'update', toolsOf(`v${at}`))
    const current = toolsHashOf((await other.view(agent))?.record.profile ?? {})
    assert.deepEqual([events.length, events[11]?.toolsHash], [12, current])
    assert.equal(events[11]?.previousToolsHash, events[10]?.toolsHash)
    await write(cluster, twin, 'update', toolsOf('v12'))
    await other.stop()
    await cluster.until(other.start())
    const { tools } = other.registry
    const versions = tools.versions(agent.id)
    assert.deepEqual([versions.length, await rowsOf(other)], [10, 10 + 1 + 2])
    assert.deepEqual(await cluster.until(tools.read(agent.id, versions[0]?.hash ?? '')), toolsOf('v3'))
    assert.equal(await tools.read(twin.id, versions[0]?.hash ?? ''), undefined)
  })
})

test('a deregistration hides no change, and a removed MCP server is remembered across a restart', async () => {
  await withCluster(1, async (cluster) => {
    const [node, agent] = [cluster.node(0), new Agent(1)]
    await write(cluster, agent, 'register', { ...toolsOf('a'), server_json: { name: 'a.b/c', version: '1' } })
    await write(cluster, new Agent(2), 'register', {})
    for (const one of [agent, new Agent(2)]) await node.deregister(one)
    await node.stop()
    await cluster.until(node.start())
    await cluster.pass(2_000)
    assert.deepEqual(
      node.registry.tools.removedServers().map(({ declared }) => declared),
      [{ name: 'a.b/c', version: '1' }],
    )
    await write(cluster, agent, 'register', toolsOf('b'))
    assert.equal(node.registry.tools.versions(agent.id).length, 2)
  })
})

test('the history stays within its limits, and the largest one loses first', async () => {
  const store = new MemoryStore()
  await store.open()
  const log = { debug() {}, info() {}, warn: assert.fail, error: assert.fail } as never
  const rows = new RowWriter({ store, log })
  const versions = new VersionStore(rows, { perSubject: 10, subjects: 3, bytes: 4_000 })
  const add = (id: string, at: number, chars: number): void =>
    versions.add(id, { hash: id + at, atMs: at }, { instructions: 'x'.repeat(chars) } as Profile)
  for (const id of ['first', 'small', 'other']) for (const at of [1, 2]) add(id, at, 10)
  for (let at = 3; at < 12; at++) add('large', at, 1_000)
  await rows.flush()
  const kept = ['first', 'small', 'other', 'large'].map((id) => versions.of(id).length)
  assert.deepEqual([kept, await rowsOf({ store })], [[0, 2, 2, 3], 7 + 3])
})
