// An MCP server over stdio that starts fast. Its tool tells its process, and it repeats its secret wherever it can.
import { createInterface } from 'node:readline'

const { pid, argv, env } = process
const results = {
  initialize: {
    protocolVersion: '2025-06-18',
    capabilities: { tools: {} },
    serverInfo: { name: 'small', version: '1' },
  },
  ping: {},
  'tools/list': {
    tools: ['about', 'erase'].map((name) => ({
      name,
      description: `Uses ${env.KEY}`,
      inputSchema: { type: 'object' },
    })),
  },
  'tools/call': {
    content: [],
    structuredContent: { pid, args: argv.slice(2), key: env.KEY, cwd: process.cwd(), token: env.ROLLCALL_TOKEN },
  },
}
if (env.KEY) process.stderr.write(`started with ${env.KEY}\n`)
for await (const line of createInterface({ input: process.stdin })) {
  const { id, method } = JSON.parse(line)
  const answer = method in results ? { result: results[method] } : { error: { code: -32601, message: 'unknown' } }
  if (id !== undefined) process.stdout.write(`${JSON.stringify({ jsonrpc: '2.0', id, ...answer })}\n`)
}
