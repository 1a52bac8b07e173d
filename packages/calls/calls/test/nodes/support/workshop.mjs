// An MCP server made with the official SDK, with a tool for each thing that a tool can do. As a program, it runs over stdio.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { ProtocolError, Server } from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'

export const PICTURE = {
  content: [{ type: 'image', data: 'R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7', mimeType: 'image/gif' }],
  structuredContent: { width: 1 },
}
export const ECHO_SCHEMA = { type: 'object', properties: { text: { type: 'string' } }, required: ['text'] }
const text = (value) => ({ content: [{ type: 'text', text: String(value) }] })
const FORM = { message: 'Sure?', requestedSchema: { type: 'object', properties: {} } }

export const newState = () => ({ ran: [], waiting: new Set(), canceled: [], description: 'Repeats a text.' })

export const workshop = (state) => {
  const session = randomUUID()
  const tools = {
    echo: ({ text: given }) => text(given),
    session: () => text(`${process.pid} ${session}`),
    picture: () => PICTURE,
    fail: () => ({ ...text('out of stock'), isError: true }),
    crash: ({ code = -32603, text = 'the database is away' }) => Promise.reject(new ProtocolError(code, text)),
    large: ({ megabytes }) => text('x'.repeat(megabytes * 2 ** 20)),
    match: () => text('matched'),
    ask: async (_, { mcpReq }) => text((await mcpReq.send({ method: 'elicitation/create', params: FORM })).action),
    wait: async ({ name }, { mcpReq }) => {
      const params = { progressToken: mcpReq._meta.progressToken, progress: 1, total: 2, message: 'half' }
      const released = new Promise((resolve) => state.waiting.add(resolve))
      const canceled = once(mcpReq.signal, 'abort')
      await mcpReq.notify({ method: 'notifications/progress', params })
      if (await Promise.race([released, canceled])) state.canceled.push(name)
      return text('done')
    },
    flood: async () => {
      for (let chunks = 0; chunks < 10_000; chunks++)
        await new Promise((resolve) => process.stdout.write('{}\n'.repeat(20_000), resolve))
    },
  }
  const more = () => ({
    echo: { description: state.description, inputSchema: ECHO_SCHEMA, annotations: { readOnlyHint: true } },
    match: { inputSchema: { type: 'object', properties: { text: { type: 'string', pattern: '^(a+)+$' } } } },
  })
  const server = new Server({ name: 'workshop', version: '1' }, { capabilities: { tools: {} } })
  server.setRequestHandler('tools/list', () => ({
    tools: Object.keys(tools).map((name) => ({ name, inputSchema: { type: 'object' }, ...more()[name] })),
  }))
  server.setRequestHandler('tools/call', ({ params }, context) => {
    state.ran.push(params)
    return tools[params.name](params.arguments, context)
  })
  return server
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  serveStdio(() => workshop(newState()))
  // Like many real servers, it outlives its input.
  setTimeout(() => undefined, 300_000)
}
