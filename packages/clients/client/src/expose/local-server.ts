/** Passes the calls that arrive in a tunnel to the exposed port. */

import { Agent, type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { cardPlaces, mayCall, mayHaveRun, notRun } from '@rollcall/protocol'
import {
  CARD_READER,
  canRespond,
  cut,
  endToEnd,
  flushHead,
  HEADER,
  ignoreError,
  isOwnHeader,
  mapReferences,
  pump,
  refuse,
  rightsIn,
} from '@rollcall/tunnel'
import type { CallHealth } from '../call-health.ts'
import { aging } from '../http/aging-agent.ts'
import { type ExposedPort, isExposed } from './exposed-port.ts'
import { judgeRequest } from './findings.ts'
import { hasOwnOrigin, withoutLocalOrigin } from './local-addresses.ts'

/** Shorter than servers keep an idle connection. A request on one that is closing would fail, and is never repeated. */
const KEEP_ALIVE_MS = 1_000
/** HTTP/1.1 ignores the length of these answers. HTTP/2 would compare it with the bytes that follow. */
const WITHOUT_LENGTH = [101, 204]
const NOT_FOR_SERVER: ReadonlySet<string> = new Set([HEADER.upgrade, HEADER.scope, HEADER.party])

export class LocalServer {
  readonly #exposed: ExposedPort
  readonly #allow: readonly string[]
  readonly #health: CallHealth
  readonly #cardPaths: readonly string[]
  readonly #agent = aging(new Agent({ keepAlive: true, timeout: KEEP_ALIVE_MS }))

  constructor(exposed: ExposedPort, allow: readonly string[], health: CallHealth) {
    this.#health = health
    this.#exposed = exposed
    this.#allow = allow
    this.#cardPaths = cardPlaces(exposed.origin + exposed.path).map(({ url }) => url.slice(exposed.origin.length))
  }

  serve(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    const { ':method': method, ':path': path = '' } = headers
    const readsCard = headers[HEADER.caller] === CARD_READER && method === 'GET' && this.#cardPaths.includes(path)
    // The node has checked the record, but that may be older than this process.
    if (!readsCard && !mayCall(this.#allow, rightsIn(headers)))
      return refuse(stream, notRun('forbidden', 'the agent does not allow this caller'))
    if (!path.startsWith('/')) return refuse(stream, notRun('malformed', 'the target of the request is not a path'))
    if (!readsCard && !isExposed(this.#exposed, path))
      return refuse(stream, notRun('forbidden', `the agent exposes only the path ${this.#exposed.path}`))
    const isUpgrade = headers[HEADER.upgrade] !== undefined
    const hasBody = !isUpgrade && !stream.endAfterHeaders
    const passed = endToEnd(headers, (name) => NOT_FOR_SERVER.has(name))
    if (isUpgrade) Object.assign(passed, { connection: 'Upgrade', upgrade: 'websocket' })
    // Node.js would send the body of a GET or DELETE without any framing, and the server would read it as a request.
    else if (hasBody && passed['content-length'] === undefined) passed['transfer-encoding'] = 'chunked'
    if (hasOwnOrigin(headers)) passed.origin = this.#exposed.origin
    const { host, port } = this.#exposed
    const local = request({ host, port, method, path, headers: passed, agent: this.#agent })
    this.#follow(local, stream, isUpgrade)
    if (!readsCard) judgeRequest(this.#health, local, stream, headers)
    if (!hasBody) return void local.end()
    if (passed['content-length'] === undefined) flushHead(local)
    pump(stream, local, { onBroken: () => local.destroy() })
  }

  close(): void {
    this.#agent.destroy()
  }

  #follow(local: ClientRequest, stream: ServerHttp2Stream, isUpgrade: boolean): void {
    let wasConnected = false
    let answer: IncomingMessage | undefined
    local.once('socket', (socket) => {
      wasConnected = !socket.connecting
      if (socket.connecting) socket.once('connect', () => (wasConnected = true))
    })
    local.on('error', ignoreError).once('close', () => {
      if (answer !== undefined) return
      const { port } = this.#exposed
      refuse(
        stream,
        wasConnected
          ? mayHaveRun('call_interrupted', 'the server of the agent gave no valid answer; the request may have run')
          : notRun('agent_offline', `nothing listens on port ${port} of the agent; the request was not sent`),
      )
    })
    local.once('response', (response) => {
      answer = response.on('error', ignoreError)
      if (respond(stream, response.statusCode, this.#headersOf(response)))
        pump(response, stream, { onBroken: () => cut(stream) })
    })
    if (isUpgrade) {
      local.once('upgrade', (response, socket, head) => {
        answer = response
        socket.unshift(head)
        splice(stream, socket, this.#headersOf(response))
      })
    }
    // A complete exchange has already returned its connection to the pool, so this does not close it.
    stream.once('close', () => (answer?.complete && local.writableEnded ? answer.resume() : local.destroy()))
  }

  #headersOf({ headers, statusCode = 0 }: IncomingMessage): OutgoingHttpHeaders {
    const passed = endToEnd(headers, isOwnHeader)
    if (WITHOUT_LENGTH.includes(statusCode)) delete passed['content-length']
    mapReferences(passed, (reference) => withoutLocalOrigin(reference, this.#exposed))
    return passed
  }
}

const respond = (stream: ServerHttp2Stream, status: number | undefined, headers: OutgoingHttpHeaders): boolean => {
  if (!canRespond(stream)) return false
  try {
    stream.respond(Object.assign(headers, { ':status': status }))
    return true
  } catch (error) {
    const why = error instanceof Error && 'code' in error ? error.code : 'unknown'
    refuse(stream, mayHaveRun('call_interrupted', `the answer of the agent is invalid: ${why}`))
    return false
  }
}

const splice = (stream: ServerHttp2Stream, socket: Socket, headers: OutgoingHttpHeaders): void => {
  socket.on('error', ignoreError).setTimeout(0)
  if (!respond(stream, 200, { ...headers, [HEADER.upgrade]: 'websocket' })) return void socket.destroy()
  pump(socket, stream, { onBroken: () => cut(stream) })
  pump(stream, socket, { onBroken: () => socket.destroy() })
  stream.once('close', () => socket.destroySoon())
}
