/** An MCP server with sessions, made with version 1 of the official SDK, and a user of it. */
import { randomUUID } from 'node:crypto'
import { serve } from '../../clients/support/mcp-servers.ts'
import { npmPackage } from '../../clients/support/npm-package.ts'

const sdk = await npmPackage('@modelcontextprotocol/sdk@1.32.3')
export const withoutSdk = 'missing' in sdk && sdk.missing
const from = (file) => sdk.load(`@modelcontextprotocol/sdk/${file}.js`)

export const tool = (name, more = {}) => ({ name, inputSchema: { type: 'object' }, ...more })

/** @param options `hasOneSession`: each handshake ends the session before it. `announces`: it reports changed tools. */
export const sdkServer = async ({ hasOneSession = false, announces = true } = {}) => {
  const { Server } = await from('server/index')
  const { StreamableHTTPServerTransport } = await from('server/streamableHttp')
  const { ListToolsRequestSchema } = await from('types')
  const sessions = new Map()
  const state = { tools: [tool('high_water')], opened: 0, requests: 0, listings: 0, status: 0, delayMs: 0 }
  const endSessions = () => Promise.all([...sessions.values()].map(({ server }) => server.close()))

  const answer = async (request, response) => {
    if (state.status !== 0) return response.writeHead(state.status).end()
    const id = request.headers['mcp-session-id']
    if (sessions.has(id)) return sessions.get(id).transport.handleRequest(request, response)
    const server = new Server({ name: 'tides', version: '1' }, { capabilities: { tools: { listChanged: announces } } })
    server.setRequestHandler(ListToolsRequestSchema, () => {
      state.listings++
      return { tools: state.tools }
    })
    const transport = new StreamableHTTPServerTransport({
      sessionIdGenerator: randomUUID,
      onsessioninitialized: async (created) => {
        state.opened++
        if (hasOneSession) await endSessions()
        sessions.set(created, { server, transport })
      },
    })
    server.onclose = () => sessions.delete(transport.sessionId)
    await server.connect(transport)
    return transport.handleRequest(request, response)
  }
  const http = await serve({
    '/mcp': (request, response) => {
      state.requests++
      if (state.delayMs === 0) answer(request, response)
      else setTimeout(answer, state.delayMs, request, response).unref()
    },
  })
  return Object.assign(state, {
    origin: http.url,
    url: `${http.url}/mcp`,
    sessions,
    announce: () => Promise.all([...sessions.values()].map(({ server }) => server.sendToolListChanged())),
    /** Answers every request with this status from now on, as a proxy would. 0 ends that. */
    refuse: async (status) => {
      state.status = status
      await endSessions()
    },
    close: http.close,
  })
}

export const connectUser = async (url) => {
  const { Client } = await from('client/index')
  const { StreamableHTTPClientTransport } = await from('client/streamableHttp')
  const client = new Client({ name: 'user', version: '1' })
  await client.connect(new StreamableHTTPClientTransport(new URL(url)))
  return client
}
