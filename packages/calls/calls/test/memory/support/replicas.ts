/** Replicas of each kind of server. They pass every check, and fail their calls in the way that `way` names. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { scripts } from './programs.ts'

const TOOL = {
  name: 'balance',
  description: 'Tells a balance',
  inputSchema: { type: 'object', properties: { message: { type: 'string' } } },
}
const rpc = (id, members) => JSON.stringify({ jsonrpc: '2.0', id, ...members })
const json = (response, body, status = 200, headers = {}) =>
  response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(body)

/** A message that starts with `poison` fails in the way that follows that word, also at a replica that works. */
const wayOf = (replica, message) => {
  replica.runs.push(message)
  return /^poison (\w+)/.exec(message)?.[1] ?? replica.way
}

/** These ways are the same for every kind of server over HTTP. */
const OVER_HTTP = {
  status500: (response) => response.writeHead(500).end('no database'),
  refusal: (response) => response.writeHead(401).end(),
  broken: (response) => response.writeHead(200, { 'content-length': 99 }).write('{', () => response.destroy()),
  hang: () => undefined,
}

const mcpAnswer = (replica, { id, method, params }, way) => {
  const serverInfo = { name: replica.serverName, version: '1' }
  if (method === 'initialize')
    return rpc(id, { result: { protocolVersion: params.protocolVersion, capabilities: { tools: {} }, serverInfo } })
  if (method === 'tools/list') return rpc(id, { result: { tools: [TOOL, ...replica.tools] } })
  if (method === 'ping') return rpc(id, { result: {} })
  if (method !== 'tools/call') return rpc(id, { error: { code: -32601, message: 'Method not found' } })
  if (way === 'internal') return rpc(id, { error: { code: -32603, message: 'no database' } })
  if (way === 'invalid') return rpc(id, { error: { code: -32602, message: 'no such account' } })
  const isError = way === 'toolError'
  return rpc(id, { result: { content: [{ type: 'text', text: isError ? 'no database' : replica.name }], isError } })
}

const mcp = (hasSessions) => (replica, request, body, response) => {
  if (request.method !== 'POST') return response.writeHead(405).end()
  const message = JSON.parse(body)
  if (message.id === undefined) return response.writeHead(202).end()
  const way = message.method === 'tools/call' && wayOf(replica, message.params.arguments.message)
  if (OVER_HTTP[way]) return OVER_HTTP[way](response)
  const session = hasSessions && message.method === 'initialize' ? { 'mcp-session-id': `s${++replica.sessions}` } : {}
  return json(response, mcpAnswer(replica, message, way), 200, session)
}

const api = (replica, { url }, _body, response) => {
  const parameters = [{ name: 'message', in: 'query', schema: { type: 'string' } }]
  const paths = { '/balance': { get: { operationId: 'balance', parameters } } }
  if (url === '/openapi.json') return json(response, JSON.stringify({ openapi: '3.1.0', info: { title: 'A' }, paths }))
  if (!url.startsWith('/balance')) return response.writeHead(404).end()
  const way = wayOf(replica, new URL(url, replica.url).searchParams.get('message'))
  if (OVER_HTTP[way]) return OVER_HTTP[way](response)
  return response.writeHead({ toolError: 404, invalid: 422 }[way] ?? 200).end(way ? 'no such account' : replica.name)
}

const agent = (replica, request, body, response) => {
  const card = { name: 'A', url: replica.url, capabilities: {}, skills: [{ id: 'balance', name: 'balance' }] }
  if (request.method !== 'POST')
    return request.url.includes('agent') ? json(response, JSON.stringify(card)) : response.writeHead(404).end()
  const { id, method, params } = JSON.parse(body)
  const task = (state, said) => {
    const message = { kind: 'message', role: 'agent', messageId: 'm', parts: [{ kind: 'text', text: said }] }
    const result = {
      kind: 'task',
      id: params.id ?? `t${replica.runs.length}`,
      contextId: 'c',
      status: { state, message },
    }
    return json(response, rpc(id, { result }))
  }
  if (method === 'tasks/get' && /^t\d+$/.test(params.id)) return task('failed', 'no database')
  if (method !== 'message/send') return json(response, rpc(id, { error: { code: -32001, message: 'no such task' } }))
  const way = wayOf(replica, params.message.parts[0].text)
  if (OVER_HTTP[way]) return OVER_HTTP[way](response)
  if (way === 'internal' || way === 'invalid')
    return json(response, mcpAnswer(replica, { id, method: 'tools/call' }, way))
  if (way === 'failsLater') return task('working', 'counting')
  return way === 'toolError' ? task('failed', 'no database') : task('completed', replica.name)
}

const site = (replica, { url }, _body, response) => {
  const message = new URL(url, replica.url).searchParams.get('message')
  const way = message !== null && wayOf(replica, message)
  if (OVER_HTTP[way]) return OVER_HTTP[way](response)
  return response.writeHead(way === 'invalid' ? 400 : 200).end(replica.name)
}

const HANDLERS = { stateless: mcp(false), sessions: mcp(true), api, agent, site }

const newReplica = (name) => ({ name, serverName: 'ledger', tools: [], way: undefined, runs: [], sessions: 0 })

/** `answer`, once set, takes all requests. */
export const startReplica = async (kind, name) => {
  const replica = newReplica(name)
  const http = createServer(async (request, response) => {
    const body = await text(request)
    if (replica.answer?.(request, response)) return
    HANDLERS[kind](replica, request, body, response)
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const { port } = http.address()
  const close = () => http.close().closeAllConnections()
  const reopen = () => once(http.listen(port, '127.0.0.1'), 'listening')
  return Object.assign(replica, { http, port, close, reopen, url: `http://127.0.0.1:${port}` })
}

let programs = 0

/** A local server, of which the watcher starts any number of processes. */
export const localReplica = (name) => {
  const replica = newReplica(name)
  const script = `replica-${++programs}`
  scripts.set(script, ({ stdin, stdout, exit }) =>
    createInterface({ input: stdin })
      .on('close', () => exit(0))
      .on('line', (line) => {
        const message = JSON.parse(line)
        const way = message.method === 'tools/call' && wayOf(replica, message.params.arguments.message)
        if (way === 'exit') exit(1)
        else if (message.id !== undefined && way !== 'hang') stdout.write(`${mcpAnswer(replica, message, way)}\n`)
      }),
  )
  return Object.assign(replica, { command: process.execPath, args: [script], close: () => undefined })
}
