/** Serves one service of the demo as an MCP server over HTTP. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createMcpHandler } from '@modelcontextprotocol/server'
import { type ShopName, serverOf } from './shop.ts'

export const MCP_PATH = '/mcp'
const BODY_BYTES_MAX = 65_536

/** @throws Error if it cannot listen. */
export const serveShop = async (name: ShopName, host: string, port: number): Promise<Server> => {
  const options = { responseMode: 'json', maxSubscriptions: 0, maxRequestBodySize: BODY_BYTES_MAX, logger: {} } as const
  const mcp = createMcpHandler(() => serverOf(name), options)
  const server = createServer(async (request, response) => {
    const { url, method = 'GET' } = request
    if (url !== MCP_PATH) return void response.writeHead(404).end()
    try {
      const headers = request.headers as Record<string, string>
      const body = method === 'POST' ? (Readable.toWeb(request) as ReadableStream) : null
      const init = { method, headers, body, duplex: 'half' as const }
      const answer = await mcp.fetch(new Request(`http://localhost${url}`, init))
      await pipeline(answer.body ?? [], response.writeHead(answer.status, Object.fromEntries(answer.headers)))
    } catch {
      // The caller has left, or its method is one that `Request` rejects.
      response.destroy()
    }
  })
  await once(server.listen(port, host), 'listening')
  return server
}
