/** One HTTP server that plays many services: MCP servers below /mcp/, A2A agents below /a2a/, and plain ones. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

export class ManyServers {
  /** Paths that answer 500. Those below /hang/ never answer. */
  readonly failing = new Set<string>()
  /** The last Authorization header of each path. */
  readonly logins = new Map<string, string | undefined>()
  calls = 0
  description = 'Returns the times of high and low water'
  readonly #server: Server = createServer((request, response) => {
    this.#answer(request, response).catch(() => response.destroy())
  })

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return this
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url: path = '', method } = request
    const json = (body: object): void => {
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    }
    const empty = (status: number): void => void response.writeHead(status).end()
    const { description } = this
    const names = Array.from({ length: 10 }, (_, at) => `tide_${at}`)
    this.logins.set(path, request.headers.authorization)
    if (path.startsWith('/hang/')) return
    if (this.failing.has(path)) return empty(500)
    if (/^\/a2a\/.*agent-card\.json$/.test(path)) {
      const skills = names.map((name) => ({ id: name, name, description, tags: [] }))
      const url = this.url + path.replace(/\/\.well-known.*/, '')
      return json({ name: 'agent', description, version: '1', protocolVersion: '0.3.0', url, capabilities: {}, skills })
    }
    if (path.includes('.well-known')) return empty(404)
    if (!path.startsWith('/mcp/')) return empty(method === 'POST' ? 405 : 200)
    if (method !== 'POST') return empty(405)
    const { id, method: called } = JSON.parse(await text(request))
    if (id === undefined) return empty(202)
    const results: Readonly<Record<string, object>> = {
      initialize: {
        protocolVersion: '2025-06-18',
        capabilities: { tools: {} },
        serverInfo: { name: 'mcp', version: '1' },
      },
      ping: {},
      'tools/call': { content: [] },
      'tools/list': { tools: names.map((name) => ({ name, description, inputSchema: { type: 'object' } })) },
    }
    if (called === 'tools/call') this.calls++
    const result = results[called]
    json({ jsonrpc: '2.0', id, ...(result ? { result } : { error: { code: -32_601, message: 'unknown method' } }) })
  }
}
