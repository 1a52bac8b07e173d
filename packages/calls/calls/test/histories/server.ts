/** MCP servers in memory. Like many real ones, they take their user at the handshake. */
import { PassThrough } from 'node:stream'
import { parseMcpMessage } from '@rollcall/protocol'
import { PipeChannel } from '../../../upstream/src/channels/pipe-channel.ts'
import { McpClient } from '../../../upstream/src/client/mcp-client.ts'
import { PlainResponse } from '../../../upstream/src/http/plain-fetch.ts'

export const TOOLS = ['pay', 'refund'].map((name) => ({ name, inputSchema: { type: 'object' } }))
const RESULTS = {
  initialize: {
    protocolVersion: '2025-11-25',
    capabilities: { tools: {} },
    serverInfo: { name: 'bank', version: '1' },
  },
  'tools/list': { tools: TOOLS },
}

const RESPONSE_FAULTS = [
  { error: { code: -32602, message: 'invalid customer' } },
  { result: { resultType: 'input_required' } },
]
/** A tool can pass on the status of an API behind it, after a part of its work. */
const STATUS_FAULTS = [401, 403, 429, 500, 503, 202]

/** Now and then returns one of the faults, for a call that the server has begun to run. */
const faultFor = (world, text, faults) => {
  const call = world.claims.calls.get(JSON.parse(text).params?.arguments?.call)
  if (call === undefined || world.random.below(12) > 0) return undefined
  call.hasFault = true
  return world.pick(faults)
}

/** Returns the response to a request, and undefined for other messages. */
const answerOf = async (world, account, text) => {
  const { id, method, params } = JSON.parse(text)
  if (id === undefined) return undefined
  if (method === 'tools/call') world.claims.onRun(params.arguments.call, account)
  await world.pause(method === 'tools/call' ? 1_500 : 50)
  const result = RESULTS[method] ?? { content: [{ type: 'text', text: params?.arguments?.call }] }
  return JSON.stringify({ jsonrpc: '2.0', id, ...(faultFor(world, text, RESPONSE_FAULTS) ?? { result }) })
}

const responseOf = (statusCode, text, session) => {
  const headers = { 'content-type': 'application/json', 'mcp-session-id': session }
  return new PlainResponse(Object.assign(new PassThrough().end(text), { statusCode, headers, headersDistinct: {} }))
}

export const httpServer = (world) => {
  const [accounts, open] = [new Map(), new Set()]
  let [sessions, downUntilMs] = [0, 0]
  const respond = async ({ method, headers, body }) => {
    await world.pause(10)
    const isGreeting = body?.includes('"initialize"')
    const session = isGreeting ? `s${sessions++}` : headers['mcp-session-id']
    if (isGreeting) accounts.set(session, headers['x-key'])
    if (!accounts.has(session)) return responseOf(world.pick([400, 401, 404]), 'No valid session ID')
    if (method === 'DELETE') accounts.delete(session)
    if (method !== 'POST') return responseOf(method === 'GET' ? 405 : 200)
    const answer = await answerOf(world, accounts.get(session), body)
    const status = faultFor(world, body, STATUS_FAULTS)
    if (status !== undefined) return responseOf(status, '', session)
    return responseOf(answer ? 200 : 202, answer, session)
  }
  return {
    transport: (_url, request, _route, onConnect) =>
      new Promise((resolve, reject) => {
        request.signal?.throwIfAborted()
        if (world.clock.monotonicMs() < downUntilMs) throw new Error('connection refused')
        onConnect?.()
        open.add(reject)
        request.signal?.addEventListener('abort', () => reject(request.signal.reason))
        respond(request).then(resolve, reject)
      }),
    kill: () => {
      downUntilMs = world.clock.monotonicMs() + world.random.below(1_000)
      accounts.clear()
      for (const reject of open) reject(new Error('connection reset'))
      open.clear()
    },
  }
}

export const localServer = (world, clock) => {
  const processes = new Set()
  const connect = async ({ env }) =>
    new PipeChannel((process) => {
      processes.add(process)
      const send = (text) => text && processes.has(process) && process.onMessage(parseMcpMessage(text))
      return {
        write: async (line) => void (processes.has(process) && answerOf(world, env.KEY, line).then(send)),
        close: async () => void processes.delete(process),
      }
    })
  return {
    needsHandshake: true,
    connect,
    open: async ({ identity, signal }) =>
      McpClient.open(await connect(identity), { first: 'initialize', signal, clock }),
    restart: async () => undefined,
    limitStart: () => undefined,
    onFailedStart: () => undefined,
    onFirstList: () => undefined,
    kill: () => {
      for (const process of [...processes]) processes.delete(process) && process.onEnd(new Error('was killed'))
    },
  }
}
