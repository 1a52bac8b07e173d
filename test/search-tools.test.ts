/** From a registration with tools to the answers of the API, the command and MCP. Client, runtime and gateway are real. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient, systemClock, systemRandom } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { nodeIdOf } from '@rollcall/protocol'
import { createRuntime } from '@rollcall/runtime'
import {
  CountingMetrics,
  inlineVerifier,
  MemoryMeshNetwork,
  MemoryStore,
  SeededRandom,
  testClusterSigner,
  testMember,
} from '@rollcall/testkit'
import { atDesk } from '../packages/command/cli/test/command.ts'
import { LinesLog } from '../packages/node/gateway/test/support/harness.ts'
import { startWithModules } from '../packages/node/gateway/test/support/with-modules.ts'
import { SETTINGS } from '../packages/registry/runtime/test/support/cluster.ts'
import { until } from './e2e/support/wait.ts'

const signerOf = (seed: number) => nativeSigner(new Uint8Array(32).fill(seed))

test('F1g, F1h: the API, the command and MCP name the tool, and say when nothing fits', async (t) => {
  const [log, metrics, store] = [new LinesLog(), new CountingMetrics(), new MemoryStore()]
  await store.open()
  const signer = testMember(signerOf(7))
  const common = { clock: systemClock, random: systemRandom, log, metrics, signer, verifier: inlineVerifier }
  const network = new MemoryMeshNetwork({ clock: systemClock, random: new SeededRandom('one node') })
  const mesh = network.createMesh({ nodeId: nodeIdOf(signer.publicKey), join: [], metrics })
  const ports = { store, mesh, clusterKey: testClusterSigner.publicKey, onFault: assert.ifError }
  const runtime = await createRuntime({ ...common, settings: SETTINGS, ...ports })
  await runtime.start()
  await runtime.buildIndex()
  const gateway = await startWithModules({ ...common, registry: runtime.registry })
  const { url } = gateway
  t.after(async () => {
    for (const part of [gateway, runtime]) await part.stop()
    await store.close()
  })

  const client = new RollcallClient({
    registries: [url],
    signer: signerOf(1),
    attemptTimeoutMs: 60_000,
    deadlineMs: 60_000,
  })
  const tool = { name: 'get_tide_table', description: 'Returns the times of high water.' }
  const others = Array.from({ length: 999 }, (_, i) => ({ name: `t${i}`, description: 'Keeps a record. '.repeat(50) }))
  await client.register({ name: 'Harbor', entity_url: 'http://127.0.0.1:1', tools: [...others, tool] })
  const api = (query: string) => client.search({ query, status: 'any' })
  await until(60_000, 'the tools', async () => (await api('tides')).total_found === 1)
  const mcp = async (query: string) => {
    const params = { name: 'search_agents', arguments: { query, include_inactive: true } }
    const response = await fetch(`${url}/mcp`, {
      method: 'POST',
      headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json' },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params }),
    })
    return JSON.parse(/^data: (.+)$/m.exec(await response.text())?.[1] ?? '').result.structuredContent
  }

  for (const [query, weak] of [
    ['tide table', undefined],
    ['polish an antique oak dining table', true],
  ] as const) {
    const [page, answer] = [await api(query), await mcp(query)]
    assert.deepEqual([page.results[0]?.matched_tools, page.weak], [[tool], weak])
    assert.deepEqual([answer.agents[0].matched_tools, answer.weak], [[tool], weak])
    await atDesk(async (desk) => {
      const { stdout, stderr } = await desk.call(['search', query, '--status', 'any', '--registry', url])
      assert.match(stdout, /Harbor +get_tide_table/)
      assert.equal(stderr.includes('nothing fits well'), weak === true)
    })
  }
})
