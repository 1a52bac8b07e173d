/** An MCP server whose tools and instructions a test can change. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

export const toolOf = (name, description, more = {}) => ({
  name,
  description,
  inputSchema: { type: 'object' },
  ...more,
})

export const startLedger = async () => {
  const state = {
    instructions: 'Amounts are in cents.',
    tools: [
      toolOf('get_balance', 'Returns the balance of an account.', { annotations: { readOnlyHint: true } }),
      toolOf('delete_account', 'Deletes an account for good.', { annotations: { destructiveHint: true } }),
    ],
    /** Further results, or other ones, by method. */
    results: {},
    ran: [],
    /** Of all messages. That of a response is undefined. */
    methods: [],
    /** Replaces the result of each call. */
    answer: undefined,
    hasSessions: true,
    sessions: new Set(),
    onStream: (response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders(),
  }
  const results = {
    initialize: () => ({
      protocolVersion: '2025-11-25',
      serverInfo: { name: 'ledger', version: '1', title: 'The ledger of the company' },
      instructions: state.instructions,
      capabilities: { tools: { listChanged: true }, resources: {}, prompts: {} },
    }),
    'tools/list': () => ({ tools: state.tools }),
    'tools/call': ({ name, _meta: meta }, headers, body) => {
      state.ran.push({ name, meta, headers, body })
      if (state.answer) return state.answer()
      return {
        content: [
          { type: 'text', text: 'done' },
          { type: 'resource_link', uri: 'ledger://2026', name: 'books' },
        ],
      }
    },
    'prompts/list': () => ({ prompts: [{ name: 'audit', description: 'Reads the books.' }] }),
    'resources/read': ({ uri }) => ({ contents: [{ uri, text: 'all accounts' }] }),
  }
  const http = createServer(async (request, response) => {
    const body = await text(request)
    const session = request.headers['mcp-session-id'] ?? [...state.sessions.add(randomUUID())].at(-1)
    if (!state.sessions.has(session)) return response.writeHead(404).end()
    if (request.method === 'GET') return state.onStream(response)
    const { id, method, params } = JSON.parse(body || '{}')
    if (body) state.methods.push(method)
    if (id === undefined || method === undefined) return response.writeHead(202).end()
    const result =
      (await (state.results[method] ?? results[method])?.(params, request.headers, body)) ??
      (method === 'ping' ? {} : undefined)
    const error = result === undefined ? { code: -32601, message: 'Method not found' } : undefined
    response.writeHead(200, {
      'content-type': 'application/json',
      ...(state.hasSessions && { 'mcp-session-id': session }),
    })
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result, error }))
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  return Object.assign(state, {
    url: `http://127.0.0.1:${http.address().port}/mcp`,
    close: () => http.close().closeAllConnections(),
  })
}

/** Makes the server run its first tool as a task of MCP 2025-11-25, which ends when the test says so. */
export const withTasks = (server) => {
  const tasks = []
  const of = ({ taskId }) => tasks.find((task) => task.taskId === taskId)
  server.tasks = tasks
  server.tools = [
    toolOf('research', 'Researches.', { execution: { taskSupport: 'required' } }),
    toolOf('plain', 'Is plain.'),
  ]
  server.results = {
    'tools/call': ({ task, arguments: { topic } }) =>
      task && {
        task: tasks[
          tasks.push({ taskId: crypto.randomUUID(), status: 'working', statusMessage: 'reading', topic }) - 1
        ],
      },
    'tasks/get': of,
    'tasks/cancel': (params) => Object.assign(of(params), { status: 'cancelled' }),
    'tasks/result': (params) => ({ content: [{ type: 'text', text: `all about ${of(params).topic}` }] }),
  }
}
