/** An MCP server on the official SDK, with the given habits. */
import { randomUUID } from 'node:crypto'
import { PassThrough } from 'node:stream'
import {
  createMcpHandler,
  isLegacyRequest,
  McpServer,
  ProtocolError,
  WebStandardStreamableHTTPServerTransport,
} from '@modelcontextprotocol/server'
import { StdioServerTransport, serveStdio } from '@modelcontextprotocol/server/stdio'
import { scripts } from '../support/programs.ts'
import { eventStream, KEY, lacksKey, listen, withStatus } from './listen.ts'
import { ENDINGS, INPUTS, OUTPUTS, STEPS, text } from './tools.ts'

export const NOTE = 'notes://2'
const VIEW = 'ui://report/view'
const EXTENSIONS = {
  apps: { 'io.modelcontextprotocol/ui': { mimeTypes: ['text/html;profile=mcp-app'] } },
  own: { 'com.acme/status': {} },
}

const definitionOf = ({ name, input, output }, { extension }) => ({
  name,
  description: `Takes ${input}, and returns ${output}.`,
  inputSchema: INPUTS[input][0],
  ...(OUTPUTS[output][0] && { outputSchema: OUTPUTS[output][0] }),
  ...(extension === 'apps' && { _meta: { ui: { resourceUri: VIEW } } }),
})

/** It selects a database, and returns the one that was selected before. */
const SELECT = { name: 'select', description: 'Selects a database.', inputSchema: { type: 'object' } }

const unchecked = (schema) => ({
  '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }), jsonSchema: { input: () => schema } },
})

/** @param ran gets each call that has run. @param state that of the process, the session or the whole server. */
const announceAt = (server) => Promise.all([server.sendToolListChanged(), server.sendResourceUpdated({ uri: NOTE })])

const newServer = (habits, { ran, selected, state, crash, announce = announceAt }) => {
  const definitions = [SELECT, ...habits.tools.map((tool) => definitionOf(tool, habits))]
  const { announces } = habits
  const capabilities = {
    tools: { listChanged: announces },
    resources: { subscribe: announces },
    prompts: {},
    logging: {},
    extensions: EXTENSIONS[habits.extension],
  }
  const outer = new McpServer({ name: 'reports', version: '1.2' }, { capabilities, instructions: 'Select first.' })
  // The SDK compares the headers of a call with its arguments only for a tool that is registered in this way.
  for (const { name, inputSchema } of definitions)
    if (JSON.stringify(inputSchema).includes('x-mcp-header'))
      outer.registerTool(name, { inputSchema: unchecked(inputSchema) }, () => undefined)
  const { server } = outer
  server.setRequestHandler('tools/list', ({ params }) => {
    if (!habits.hasPages) return { tools: definitions }
    return params?.cursor ? { tools: definitions.slice(1) } : { tools: [SELECT], nextCursor: 'rest' }
  })
  server.setRequestHandler('tools/call', async ({ params: { name, arguments: values = {} } }, { mcpReq, http }) => {
    if (name === SELECT.name) {
      const before = state.database ?? 'none'
      state.database = values.database ?? state.database
      selected.add(state)
      if (values.announce) await announce(server)
      return { content: [text(before)] }
    }
    const tool = habits.tools.find((one) => one.name === name)
    if (tool === undefined) throw new ProtocolError(-32_602, 'no such tool', { name })
    const early = await STEPS[tool.step]?.(mcpReq, http)
    if (early) return early
    ran.push({ name, values })
    const [schema, result] = OUTPUTS[tool.output]
    return server.projectCallToolResult(await ENDINGS[tool.ending](result, crash), schema)
  })
  server.setRequestHandler('resources/list', () => ({ resources: [{ uri: NOTE, name: 'second' }] }))
  server.setRequestHandler('resources/read', ({ params: { uri } }) => {
    if (uri === VIEW) return { contents: [{ uri, mimeType: 'text/html;profile=mcp-app', text: '<p>Report</p>' }] }
    return { contents: [{ uri, text: 'high water' }] }
  })
  server.setRequestHandler('resources/subscribe', () => ({}))
  server.setRequestHandler('prompts/get', () => ({ messages: [{ role: 'user', content: text('Sum it up') }] }))
  return outer
}

const NEVER = new Promise(() => undefined)
const legacyOf = ({ revisions }) => (revisions === 'newer' ? { legacy: 'reject' } : {})

const overStdio = (habits, seen) => {
  const script = `server-${randomUUID()}`
  scripts.set(script, ({ stdin, stdout, exit }) => {
    const state = {}
    const end = (code) => {
      seen.selected.delete(state)
      exit(code)
    }
    if (habits.isUntidy) stdout.write('Reports 1.2 is ready\n')
    const make = () => newServer(habits, { ...seen, state, crash: () => end(1) ?? NEVER })
    const transport = new StdioServerTransport(stdin, stdout)
    if (habits.revisions === 'older') void make().connect(transport)
    else serveStdio(make, { transport, ...legacyOf(habits) })
    stdin.once('end', () => end(0))
  })
  return { entry: { command: process.execPath, args: [script] }, close: () => scripts.delete(script) }
}

const newEventStore = () => {
  const events = []
  return {
    storeEvent: async (stream, message) => String(events.push({ stream, message })),
    replayEventsAfter: async (id, { send }) => {
      const { stream } = events[id - 1]
      for (const [at, event] of events.entries())
        if (at >= id && event.stream === stream) await send(String(at + 1), event.message)
      return stream
    },
  }
}

/** Streamable HTTP. A server that also works without sessions can only have one state for all. */
const streamable = (habits, make, cut) => {
  const { revisions, hasSessions, outsideSession, answersInJson } = habits
  const sessions = new Map()
  const common = {}
  const newer = createMcpHandler(() => make(common, cut, toAll), {
    ...legacyOf(habits),
    responseMode: answersInJson ? 'json' : 'auto',
  })
  const toAll = () => {
    newer.notify.toolsChanged()
    newer.notify.resourceUpdated(NOTE)
  }
  return async (request, body) => {
    const called = habits.tools.find(({ name }) => body?.includes(`"name":"${name}"`))
    if (called?.ending.startsWith('HTTP')) return withStatus(Number(called.ending.slice(-3)), 'try again later')
    if (revisions === 'newer' || (revisions === 'both' && !(await isLegacyRequest(request))))
      return newer.fetch(request)
    const known = sessions.get(request.headers.get('mcp-session-id'))
    if (known) return known.handleRequest(request)
    if (hasSessions && !body?.includes('"method":"initialize"')) return withStatus(outsideSession, 'Refused')
    if (request.method !== 'POST') return withStatus(405)
    const transport = new WebStandardStreamableHTTPServerTransport({
      sessionIdGenerator: hasSessions ? randomUUID : undefined,
      enableJsonResponse: answersInJson,
      ...(habits.tools.some(({ step }) => step === 'early end of the stream') && {
        eventStore: newEventStore(),
        retryInterval: 10,
      }),
      onsessioninitialized: (id) => sessions.set(id, transport),
      onsessionclosed: (id) => sessions.delete(id),
    })
    await make(hasSessions && revisions === 'older' ? {} : common, cut).connect(transport)
    return transport.handleRequest(request)
  }
}

/** The transport of 2024, which the SDK no longer has for servers. */
const withEvents = ({ outsideSession }, make) => {
  const sessions = new Map()
  return async ({ method, url, headers }, body) => {
    if (method === 'POST') {
      const transport = sessions.get(new URL(url).searchParams.get('session'))
      transport?.onmessage(JSON.parse(body))
      return withStatus(transport ? 202 : outsideSession === 401 ? 405 : outsideSession)
    }
    if (!headers.get('accept')?.includes('text/event-stream')) return withStatus(406)
    const id = randomUUID()
    const events = new PassThrough()
    const send = async (message) => void events.write(`event: message\ndata: ${JSON.stringify(message)}\n\n`)
    sessions.set(id, { send, start: async () => undefined, close: async () => undefined })
    await make({}, () => void events.end()).connect(sessions.get(id))
    events.write(`event: endpoint\ndata: ?session=${id}\n\n`)
    return eventStream(events)
  }
}

const untidy = (response) => {
  if (!response.headers.get('content-type')?.startsWith('text/event-stream')) return response
  const transform = (piece, stream) => stream.enqueue(`: ping\n\n${Buffer.from(piece)}`.replaceAll('\n', '\r\n'))
  return new Response(response.body.pipeThrough(new TransformStream({ transform })), response)
}

const overHttp = async (habits, seen) => {
  const make = (state, cut, announce) => newServer(habits, { ...seen, state, announce, crash: () => cut() ?? NEVER })
  const answer = (habits.transport === 'sse' ? withEvents : streamable)(habits, make, () => http.cut())
  const http = await listen(async (request, body) => {
    const { pathname, search } = new URL(request.url)
    if (pathname === '/redirected') return Response.redirect(`${http.origin}/redirected/${search}`, 307)
    if (!(pathname + search).startsWith(habits.path) && !search.includes('session=')) return withStatus(404)
    if (habits.needsKey && lacksKey(request)) return withStatus(401)
    const response = await answer(request, body)
    return habits.isUntidy ? untidy(response) : response
  })
  return { entry: { url: http.origin + habits.path, ...(habits.needsKey && { headers: KEY }) }, close: http.close }
}

/** `entry` is what its owner writes into the file of a watcher. */
export const startServer = async (habits) => {
  const seen = { ran: [], selected: new Set() }
  const { entry, close } = await (habits.transport === 'stdio' ? overStdio : overHttp)(habits, seen)
  const offer = { callable: true, shared: habits.isShared, resources: habits.offersResources }
  // The SDK marks each list as private, which counts for a server with a key or a query.
  return { entry: { ...entry, ...offer, private_tools: true }, ...seen, close }
}
