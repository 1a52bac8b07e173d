/** MCP servers of every generation, made with the official SDKs, and servers that misbehave. All share one port. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { createMcpHandler, McpServer } from '@modelcontextprotocol/server'
import { streamTo } from '../../e2e/support/stream-to.ts'

export type Route = (request: IncomingMessage, response: ServerResponse) => unknown

export const serve = async (routes: Readonly<Record<string, Route>>) => {
  const server = createServer((request, response) => {
    const route = routes[request.url?.split('?')[0] ?? '']
    if (route === undefined) response.writeHead(404).end()
    else route(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const close = (): void => server.close().closeAllConnections()
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close }
}

const described = (Server: typeof McpServer, name: string, description: string): McpServer => {
  const server = new Server({ name, version: '1.2.3' }, { instructions: 'Knows the tides.' })
  server.registerTool('high_water', { description }, () => ({ content: [] }))
  return server
}

/** Speaks only revision 2026-07-28. */
export const newServer = (name: string) => {
  let description = 'Next high water.'
  const handler = createMcpHandler(() => described(McpServer, name, description), { legacy: 'reject' })
  const route: Route = async (request, response) => {
    const { method = 'GET' } = request
    const body = method === 'POST' ? await text(request) : null
    const headers = request.headers as Record<string, string>
    const answer = await handler.fetch(new Request(`http://127.0.0.1${request.url}`, { method, headers, body }))
    response.writeHead(answer.status, Object.fromEntries(answer.headers))
    streamTo(response, Readable.from((answer.body ?? []) as AsyncIterable<Uint8Array>))
  }
  const edit = (words: string): void => {
    description = words
    handler.notify.toolsChanged()
  }
  return { route, edit, close: () => handler.close() }
}

interface OlderTransport {
  readonly sessionId: string
  handleRequest: Route
  handlePostMessage: Route
}
type Make = new (...args: unknown[]) => OlderTransport & Parameters<McpServer['connect']>[0]

/** With sessions at `/old`, and with the SSE transport at `/sse`. `load` imports from version 1 of the SDK. */
export const olderServers = async (load: (module: string) => Promise<unknown>) => {
  const from = (file: string) => load(`@modelcontextprotocol/sdk/server/${file}.js`)
  const { McpServer: Server } = (await from('mcp')) as { McpServer: typeof McpServer }
  const { StreamableHTTPServerTransport } = (await from('streamableHttp')) as { StreamableHTTPServerTransport: Make }
  const { SSEServerTransport } = (await from('sse')) as { SSEServerTransport: Make }
  const sessions = new Map<string, OlderTransport>()
  const routes: Record<string, Route> = {
    '/old': async (request, response) => {
      const known = sessions.get(String(request.headers['mcp-session-id']))
      if (known !== undefined) return known.handleRequest(request, response)
      const transport: InstanceType<Make> = new StreamableHTTPServerTransport({
        sessionIdGenerator: randomUUID,
        onsessioninitialized: (id: string) => sessions.set(id, transport),
        onsessionclosed: (id: string) => sessions.delete(id),
      })
      await described(Server, 'old', 'Next high water.').connect(transport)
      return transport.handleRequest(request, response)
    },
    '/sse': (request, response) => {
      if (request.method !== 'GET') return response.writeHead(405).end()
      const transport = new SSEServerTransport('/messages', response)
      sessions.set(transport.sessionId, transport)
      response.on('close', () => sessions.delete(transport.sessionId))
      return described(Server, 'sse', 'Next high water.').connect(transport)
    },
    '/messages': (request, response) =>
      sessions.get(request.url?.split('=')[1] ?? '')?.handlePostMessage(request, response),
  }
  return { routes, sessions }
}

export const json = (response: ServerResponse, value: unknown): unknown =>
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(value))

/** Answers the older handshake, and leaves `tools/list` to `list`. Its result is the page, unless it answers itself. */
export const listingWith =
  (list: (cursor: string | undefined, response: ServerResponse) => object | undefined): Route =>
  async (request, response) => {
    const { id, method, params } = JSON.parse((await text(request)) || '{}')
    const hello = {
      protocolVersion: '2025-06-18',
      capabilities: { tools: {} },
      serverInfo: { name: 'odd', version: '1' },
    }
    if (method !== 'initialize' && method !== 'tools/list')
      return response.writeHead(id === undefined ? 202 : 400).end()
    const result = method === 'initialize' ? hello : list(params?.cursor, response)
    return result && json(response, { jsonrpc: '2.0', id, result })
  }

/** Sends 100 MB, as fast as the client reads. */
export const flood = (response: ServerResponse, type: string): undefined => {
  const chunks = Array<string>(2_000).fill(`: ${'x'.repeat(50_000)}\n`)
  streamTo(response.writeHead(200, { 'content-type': type }), Readable.from(chunks))
}
