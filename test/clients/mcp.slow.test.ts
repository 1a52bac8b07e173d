/** MCP clients of both protocol generations find agents through a node. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { moreBeats, SingleNodeAgent } from '../e2e/support/beating.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { npmPackage } from './support/npm-package.ts'

interface McpClient {
  connect(transport: unknown): Promise<void>
  listTools(): Promise<{ readonly tools: readonly { readonly name: string }[] }>
  callTool(call: {
    readonly name: string
    readonly arguments: object
  }): Promise<{ readonly structuredContent?: unknown }>
  close(): Promise<void>
}
type Make = new (value: unknown, options?: unknown) => McpClient

const GENERATIONS = [
  {
    spec: '@modelcontextprotocol/client@2.6.0',
    client: '@modelcontextprotocol/client',
    transport: '@modelcontextprotocol/client',
  },
  {
    spec: '@modelcontextprotocol/sdk@1.32.3',
    client: '@modelcontextprotocol/sdk/client/index.js',
    transport: '@modelcontextprotocol/sdk/client/streamableHttp.js',
  },
] as const

const cluster = await Cluster.start(1)
const node = cluster.node(0)
const agent = new ZyndAgent('translator')
let beating: SingleNodeAgent | undefined

before(async () => {
  assert.equal((await agent.register(node.url, { summary: 'Translates letters into French.' })).status, 201)
  beating = new SingleNodeAgent(agent, node)
  await moreBeats([beating], 1)
})

after(async () => {
  await beating?.stop()
  await cluster.stop()
})

for (const { spec, client, transport } of GENERATIONS) {
  test(`${spec} finds a live agent and reads it`, async (t) => {
    const installed = await npmPackage(spec)
    if ('missing' in installed) return t.skip(installed.missing)
    const { Client } = (await installed.load(client)) as { Client: Make }
    const { StreamableHTTPClientTransport } = (await installed.load(transport)) as {
      StreamableHTTPClientTransport: Make
    }
    const mcp = new Client({ name: 'test', version: '1.0.0' })
    await mcp.connect(new StreamableHTTPClientTransport(new URL(`${node.url}/mcp`)))
    t.after(() => mcp.close())
    const { tools } = await mcp.listTools()
    assert.deepEqual(tools.map(({ name }) => name).sort(), [
      'call_tool',
      'describe_tool',
      'find_tools',
      'get_agent',
      'read_tool',
      'search_agents',
    ])
    const found = await mcp.callTool({ name: 'search_agents', arguments: { query: 'translation to french' } })
    const { agents } = found.structuredContent as { agents: readonly { id: string; status: string }[] }
    assert.deepEqual(
      agents.map(({ id, status }) => [id, status]),
      [[agent.id, 'active']],
    )
    const one = await mcp.callTool({ name: 'get_agent', arguments: { id: agent.id } })
    assert.equal((one.structuredContent as { name: string }).name, 'translator')
  })
}
