import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { createMcpHandler, WebStandardStreamableHTTPServerTransport } from '@modelcontextprotocol/server'
import { byHand } from './by-hand.mjs'
import { newState, workshop } from './workshop.mjs'

export const WORKSHOP = [process.execPath, fileURLToPath(new URL('./workshop.mjs', import.meta.url))]

export const BY_HAND = { command: process.execPath, args: [fileURLToPath(new URL('./by-hand.mjs', import.meta.url))] }

/** The server without a library over HTTP, with sessions. Setting `refusal` makes it answer every request with that, and `intercept` can answer single ones. `onStream` takes a GET. */
export const httpByHand = async (env = {}, host = '127.0.0.1') => {
  const state = { sessions: new Map(), seen: [], headers: [], refusal: undefined }
  const http = createServer(async (request, response) => {
    const body = await text(request)
    state.headers.push(request.headers)
    const own = await state.intercept?.(body, request.headers['mcp-session-id'])
    if (own) return response.writeHead(own[0], { 'content-type': own[2] ?? 'application/json' }).end(own[1])
    if (state.refusal) return response.writeHead(...state.refusal).end(`refused: ${request.headers.authorization}`)
    const id = body.includes('"initialize"') ? randomUUID() : request.headers['mcp-session-id']
    if (body.includes('"initialize"'))
      state.sessions.set(
        id,
        byHand(env, () => undefined, state.seen),
      )
    if (!state.sessions.has(id)) return response.writeHead(404).end('unknown session')
    if (request.method === 'DELETE') state.sessions.delete(id)
    if (request.method === 'GET' && state.onStream)
      return state.onStream(response.writeHead(200, { 'content-type': 'text/event-stream' }), id)
    if (request.method !== 'POST') return response.writeHead(request.method === 'GET' ? 405 : 200).end()
    const answer = await state.sessions.get(id)(body)
    const headers = {
      'content-type': 'application/json',
      'mcp-session-id': id,
      'set-cookie': 'a=1',
      connection: 'close',
    }
    response.writeHead(answer ? 200 : 202, headers).end(answer)
  })
  await once(http.listen(0, host), 'listening')
  const { port } = http.address()
  return Object.assign(state, {
    port,
    url: `http://${host}:${port}/mcp`,
    close: () => http.close().closeAllConnections(),
  })
}

/** A client that sends its messages as they are given. */
export const plainClient = (url, token) => {
  const client = {
    session: undefined,
    /** Returns the response, and the text of its last message. */
    send: async (body, headers = {}, method = 'POST') => {
      const response = await fetch(url, {
        method,
        body: typeof body === 'object' ? JSON.stringify({ jsonrpc: '2.0', ...body }) : body,
        headers: {
          authorization: `Bearer ${token}`,
          accept: 'application/json, text/event-stream',
          'content-type': 'application/json',
          ...(client.session && { 'mcp-session-id': client.session }),
          ...headers,
        },
      })
      client.session ??= response.headers.get('mcp-session-id') ?? undefined
      const all = await response.text()
      return {
        status: response.status,
        headers: response.headers,
        text: all.match(/(?<=^data: )[^\n]*/gm)?.at(-1) ?? all,
      }
    },
    begin: async (capabilities = {}) => {
      const clientInfo = { name: 'plain', version: '1' }
      const greeting = await client.send({
        id: 0,
        method: 'initialize',
        params: { protocolVersion: '2025-11-25', capabilities, clientInfo },
      })
      if (client.session) await client.send({ method: 'notifications/initialized' })
      return greeting
    },
    ask: async (method, params) => JSON.parse((await client.send({ id: 1, method, params })).text),
    call: async (name, values = {}) => {
      const { result, error } = await client.ask('tools/call', { name, arguments: values })
      return error?.message ?? result.content[0].text
    },
  }
  return client
}

/** The workshop over HTTP, with sessions or in the revision without them. */
export const httpWorkshop = async ({ hasSessions = true, port = 0, makeServer = workshop } = {}) => {
  const state = { ...newState(), sessions: new Map(), logins: new Set(), openPosts: new Set(), streams: 0 }
  const inSession = async (request) => {
    const id = request.headers.get('mcp-session-id')
    const unknown = { jsonrpc: '2.0', id: null, error: { code: -32001, message: 'Session not found' } }
    if (id !== null) return state.sessions.get(id)?.handleRequest(request) ?? Response.json(unknown, { status: 404 })
    const transport = new WebStandardStreamableHTTPServerTransport({
      sessionIdGenerator: randomUUID,
      onsessioninitialized: (created) => state.sessions.set(created, transport),
      onsessionclosed: (closed) => state.sessions.delete(closed),
    })
    await makeServer(state).connect(transport)
    return transport.handleRequest(request)
  }
  const answer = hasSessions ? inSession : createMcpHandler(() => makeServer(state)).fetch
  const pass = async (request, response) => {
    const { method, headers } = request
    const left = new AbortController()
    response.once('close', () => response.writableFinished || left.abort())
    if (method === 'POST') state.openPosts.add(response.once('close', () => state.openPosts.delete(response)))
    if (method === 'GET') state.streams++
    state.logins.add(headers.authorization)
    const reply = await answer(
      new Request(url, { method, headers, body: (await text(request)) || null, signal: left.signal }),
    )
    const reader = reply.body?.getReader()
    response.writeHead(reply.status, Object.fromEntries(reply.headers)).flushHeaders()
    response.once('close', () => Promise.allSettled([reader?.cancel()]))
    for (let next = await reader?.read(); next?.done === false; next = await reader.read()) response.write(next.value)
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
export const editor = async (url, token, mode = 'legacy', capabilities = {}) => {
  const client = new Client({ name: 'editor', version: '1' }, { versionNegotiation: { mode }, capabilities })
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
