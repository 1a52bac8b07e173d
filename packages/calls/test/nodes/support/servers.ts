import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { createMcpHandler, WebStandardStreamableHTTPServerTransport } from '@modelcontextprotocol/server'
import { newState, workshop } from './workshop.mjs'

export const WORKSHOP = [process.execPath, fileURLToPath(new URL('./workshop.mjs', import.meta.url))]

/** The workshop over HTTP, with sessions or in the revision without them. */
export const httpWorkshop = async ({ hasSessions = true, port = 0 } = {}) => {
  const state = { ...newState(), sessions: new Map(), logins: new Set(), openPosts: new Set() }
  const inSession = async (request) => {
    const id = request.headers.get('mcp-session-id')
    const unknown = { jsonrpc: '2.0', id: null, error: { code: -32001, message: 'Session not found' } }
    if (id !== null) return state.sessions.get(id)?.handleRequest(request) ?? Response.json(unknown, { status: 404 })
    const transport = new WebStandardStreamableHTTPServerTransport({
      sessionIdGenerator: randomUUID,
      onsessioninitialized: (created) => state.sessions.set(created, transport),
      onsessionclosed: (closed) => state.sessions.delete(closed),
    })
    await workshop(state).connect(transport)
    return transport.handleRequest(request)
  }
  const answer = hasSessions ? inSession : createMcpHandler(() => workshop(state)).fetch
  const pass = async (request, response) => {
    const { method, headers } = request
    const left = new AbortController()
    response.once('close', () => response.writableFinished || left.abort())
    if (method === 'POST') state.openPosts.add(response.once('close', () => state.openPosts.delete(response)))
    state.logins.add(headers.authorization)
    const reply = await answer(
      new Request(url, { method, headers, body: (await text(request)) || null, signal: left.signal }),
    )
    response.writeHead(reply.status, Object.fromEntries(reply.headers))
    for await (const chunk of reply.body ?? []) response.write(chunk)
    response.end()
  }
  const http = createServer((request, response) => pass(request, response).catch(() => response.destroy()))
  await once(http.listen(port, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${http.address().port}/mcp`
  const release = () => {
    for (const resolve of state.waiting) resolve()
    state.waiting.clear()
  }
  return Object.assign(state, {
    url,
    release,
    /** As a restart does. */
    forget: () => {
      state.sessions.clear()
      http.closeAllConnections()
    },
    close: () => {
      http.close().closeAllConnections()
      release()
    },
  })
}

/** The official client, with nothing but a URL and a token. */
export const editor = async (url, token, mode = 'legacy') => {
  const client = new Client({ name: 'editor', version: '1' }, { versionNegotiation: { mode } })
  const headers = token ? { authorization: `Bearer ${token}` } : {}
  await client.connect(new StreamableHTTPClientTransport(new URL(url), { requestInit: { headers } }))
  const use = (name, values, options) => client.callTool({ name, arguments: values }, options)
  const call = (id, values, options) => use('call_tool', { id, arguments: values }, options)
  return { client, use, call, text: async (...how) => (await call(...how)).content[0].text }
}

/** A zombie counts as ended, because a container may have no process that reaps it. */
export const isRunning = (pid) => {
  try {
    return process.platform === 'linux'
      ? !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
      : process.kill(pid, 0)
  } catch {
    return false
  }
}
