/** The official MCP and A2A clients call an agent in a network namespace of its own. Caller and agent use different nodes. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { mintToken } from '@rollcall/node'
import { RELAY } from '../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { Cluster, FAST, ROLLCALL } from '../e2e/support/node-process.ts'
import { until, within } from '../e2e/support/wait.ts'
import { canIsolate, isolated } from './support/isolated.ts'
import { npmPackage } from './support/npm-package.ts'

const [OLDER_MCP, A2A] = ['@modelcontextprotocol/sdk@1.32.3', '@a2a-js/sdk@1.3.0']
const [olderMcp, a2a] = await Promise.all([npmPackage(OLDER_MCP), npmPackage(A2A)])
const [missing] = [olderMcp, a2a].flatMap((sdk) => ('missing' in sdk ? sdk.missing : []))

describe('an agent without a reachable port', {
  skip: canIsolate() ? missing : 'network namespaces are not available',
}, () => {
  let cluster: Cluster
  let agent: ChildProcess
  let output = ''
  let caller: { readonly id: string; readonly authorization: string }
  let hit: { readonly entity_id: string; readonly relay_url: string; readonly entity_url: string }

  before(async () => {
    cluster = await Cluster.start(1, [...FAST, RELAY])
    const folder = dirname(cluster.node(0).dataDir)
    const { token, entry } = mintToken(join(folder, 'tokens'), 'caller')
    caller = { id: entry.id, authorization: `Bearer ${token}` }
    const { url } = cluster.node(0)
    const server = fileURLToPath(new URL('support/isolated-agent.ts', import.meta.url))
    const run = [
      ROLLCALL,
      'run',
      '--expose',
      '5000',
      '--protocol',
      'mcp',
      '--registry',
      url,
      '--key',
      join(folder, 'agent.json'),
    ]
    agent = await isolated(
      [process.execPath, ...run, '--name', 'tides', '--', process.execPath, server, OLDER_MCP, A2A],
      { file: join(folder, 'way-out'), port: Number(new URL(url).port), env: process.env },
    )
    agent.stderr?.on('data', (chunk) => (output += chunk))
    const other = await cluster.add({ settings: [`security.admin_token_file=${join(folder, 'tokens')}`] })
    const found = await until(60_000, 'the tool in a search', async () => {
      const [first] = (await (await fetch(`${other.url}/v1/search?q=high+water`)).json()).results
      assert.equal(first?.tools_count, 1, output)
      return (await fetch(new URL('none', first.relay_url), { headers: caller })).status === 404 && first
    })
    hit = found.value
  })

  after(async () => {
    agent?.kill('SIGKILL')
    await cluster?.stop()
  })

  test('the MCP client calls its tools, with and without a session', async () => {
    for (const path of ['mcp', 'old']) {
      const client = new Client({ name: 'test', version: '1' }, { versionNegotiation: { mode: 'auto' } })
      const headers = { authorization: caller.authorization }
      const transport = new StreamableHTTPClientTransport(new URL(path, hit.relay_url), { requestInit: { headers } })
      await client.connect(transport)
      assert.deepEqual(
        (await client.listTools()).tools.map(({ name }) => name),
        ['high_water'],
      )
      assert.deepEqual((await client.callTool({ name: 'high_water', arguments: {} })).content, [])
      assert.equal(transport.sessionId !== undefined, path === 'old')
      await transport.terminateSession()
      await client.close()
    }
  })

  test('the A2A client reads its card at a node, follows the URL in it, and gets an answer and a stream', async () => {
    assert.ok('run' in a2a)
    const printed = await a2a.run(`
      import { Message } from '@a2a-js/sdk'
      import { ClientFactory, JsonRpcTransportFactory } from '@a2a-js/sdk/client'
      const fetchImpl = (url, init) => {
        const headers = new Headers(init?.headers)
        headers.set('authorization', ${JSON.stringify(caller.authorization)})
        return fetch(url, { ...init, headers })
      }
      const factory = new ClientFactory({ transports: [new JsonRpcTransportFactory({ fetchImpl })] })
      const client = await factory.createFromUrl('${cluster.node(1).url}/v1/entities/${hit.entity_id}/')
      const message = Message.fromJSON({ messageId: 'question', role: 'ROLE_USER', parts: [{ text: 'hi' }] })
      console.log((await client.sendMessage({ message })).parts[0].content.value)
      for await (const { payload } of client.sendMessageStream({ message })) console.log(payload.value.parts[0].content.value)`)
    assert.equal(printed, `hello token:${caller.id}\n`.repeat(2))
  })

  test('R5: when it is killed, its open stream breaks and further calls get agent_offline', async () => {
    const stream = await fetch(new URL('events', hit.relay_url), { headers: caller })
    const reader = stream.body?.getReader() ?? assert.fail()
    assert.equal(`${Buffer.from((await reader.read()).value ?? [])}/mcp`, hit.entity_url)
    agent.kill('SIGKILL')
    await within(2_000, 'the broken stream', assert.rejects(reader.read()))
    await until(2_000, 'offline', async () => (await fetch(hit.relay_url, { headers: caller })).status === 503)
  })
})
