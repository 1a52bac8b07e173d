import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

export const PER_SERVICE = 11

/** Answers as another server at each path. */
export const startShops = async (toolsInAll) => {
  const server = createServer(async (asked, answer) => {
    const { id, method } = JSON.parse((await text(asked)) || '{}')
    const first = PER_SERVICE * Number(asked.url.slice(1))
    const tools = Array.from({ length: Math.min(PER_SERVICE, toolsInAll - first) }, (_, at) => ({
      name: `list_orders_of_${first + at}`,
      description: `Lists the orders of the shop ${first + at}, newest first.`,
      inputSchema: { type: 'object', properties: { limit: { type: 'integer' } } },
    }))
    const serverInfo = { name: 'shop', version: '1' }
    const result = {
      initialize: { protocolVersion: '2025-11-25', serverInfo, capabilities: { tools: {} } },
      'tools/list': { tools },
      'tools/call': { content: [] },
      ping: {},
    }[method]
    if (id === undefined) return answer.writeHead(asked.method === 'POST' ? 202 : 405).end()
    const body = result ? { result } : { error: { code: -32601, message: 'unknown' } }
    answer.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ jsonrpc: '2.0', id, ...body }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server
}
