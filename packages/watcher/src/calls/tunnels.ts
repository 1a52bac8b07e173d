/** The tunnels through which nodes send calls to this watcher. Each team has its own, which ends with its token (R9). */
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Token } from '@rollcall/client'
import { KeptTunnel } from '@rollcall/client/node'
import {
  CALL_LIMITS,
  CARRY_PATH,
  type CallProgress,
  type CallRequest,
  type CallResult,
  type CarriedRequest,
  type DeveloperId,
  type EntityId,
  type Failure,
  fail,
  formatCallLine,
  isListening,
  type JsonObject,
  LOGIN_PATH,
  type LoginRequest,
  ok,
  parseCallRequest,
  parseCarriedRequest,
  parseLoginRequest,
  RESULT_TOO_LARGE,
  type Result,
  type Signer,
} from '@rollcall/protocol'
import type { Access } from '../logins/access.ts'
import { Answer } from './answer.ts'
import { NO_SESSION } from './failures.ts'
import type { WritePiece } from './reply.ts'

export interface IncomingCall {
  readonly request: CallRequest
  /** Aborts when the caller has left. */
  readonly signal: AbortSignal
  readonly onProgress: (progress: CallProgress) => void
  /** Present if the server gets anything that depends on the caller. */
  readonly access?: Access | undefined
}

/** A request at the own address of a service. */
export interface IncomingRequest {
  readonly request: CarriedRequest
  readonly signal: AbortSignal
  readonly write: WritePiece
  readonly access?: Access | undefined
}

export interface Callee {
  call(call: IncomingCall): Promise<Result<CallResult>>
  /** Writes the answer, or returns the failure that ends it. */
  carry(incoming: IncomingRequest): Promise<Failure | undefined>
  logIn(request: LoginRequest): Promise<Result<JsonObject>>
}

/** The entity that signs for a tunnel: the watcher, or an instance that reports on itself. */
export interface TunnelOwner {
  readonly id: EntityId
  readonly signer: Signer
  /** That of the team, in place of the watcher's. */
  readonly token: Token | undefined
}

interface TunnelsInit {
  readonly registries: () => readonly string[]
  readonly token: Token | undefined
  readonly warn: (problem: string) => void
}

const REQUEST_CHARS_MAX = CALL_LIMITS.argumentsBytesMax + 64 * 1024
const NOT_OFFERED = fail('agent_offline', 'its watcher no longer offers the instance')

export class CallTunnels {
  readonly #init: TunnelsInit
  readonly #tunnels = new Map<DeveloperId, KeptTunnel>()
  /** By team and instance. */
  readonly #offers = new Map<string, Callee>()

  constructor(init: TunnelsInit) {
    this.#init = init
  }

  /** Passes the calls of an instance to `callee`. Returns the function that ends this. */
  offer(team: DeveloperId, instance: EntityId, owner: TunnelOwner, callee: Callee): () => void {
    const key = `${team} ${instance}`
    this.#offers.set(key, callee)
    if (!this.#tunnels.has(team)) this.#tunnels.set(team, this.#open(team, owner))
    return () => this.#offers.get(key) === callee && this.#offers.delete(key)
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#tunnels.values()].map((tunnel) => tunnel.stop()))
  }

  #open(team: DeveloperId, owner: TunnelOwner): KeptTunnel {
    const { registries, token, warn } = this.#init
    return new KeptTunnel({
      ...owner,
      team,
      registries: registries(),
      token: owner.token ?? token,
      onProblem: (problem) => warn(`calls of tools have ${problem}`),
      onRequest: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) =>
        onBody(stream, (text) => {
          this.#serve(team, headers[':path'], stream, text).catch((error: Error) => stream.destroy(error))
        }),
    })
  }

  #serve(team: DeveloperId, path: string | undefined, stream: ServerHttp2Stream, text: string): Promise<void> {
    if (path === LOGIN_PATH) return this.#logIn(team, stream, text)
    return path === CARRY_PATH ? this.#carry(team, stream, text) : this.#call(team, stream, text)
  }

  async #logIn(team: DeveloperId, stream: ServerHttp2Stream, text: string): Promise<void> {
    const request = parseLoginRequest(text)
    if (request === undefined) throw new Error('invalid step of a login')
    const answer = new Answer(stream, false)
    const result = (await this.#offers.get(`${team} ${request.instance}`)?.logIn(request)) ?? NOT_OFFERED
    answer.end(
      formatCallLine(result.ok ? ok({ text: JSON.stringify(result.value), value: result.value, notes: {} }) : result),
    )
  }

  async #call(team: DeveloperId, stream: ServerHttp2Stream, text: string): Promise<void> {
    const request = parseCallRequest(text)
    if (request === undefined) throw new Error('invalid call')
    const answer = new Answer(stream, false)
    const callee = this.#offers.get(`${team} ${request.instance}`)
    const onProgress = (progress: CallProgress): void => answer.writeUnlessBehind(formatCallLine(progress))
    const last = formatCallLine((await callee?.call({ request, signal: answer.signal, onProgress })) ?? NOT_OFFERED)
    answer.end(Buffer.byteLength(last) > CALL_LIMITS.resultBytesMax ? formatCallLine(RESULT_TOO_LARGE) : last)
  }

  async #carry(team: DeveloperId, stream: ServerHttp2Stream, text: string): Promise<void> {
    const request = parseCarriedRequest(text)
    if (request === undefined) throw new Error('invalid request')
    const answer = new Answer(stream, isListening(request))
    const callee = this.#offers.get(`${team} ${request.instance}`)
    const write: WritePiece = (piece) => answer.write(`${JSON.stringify(piece)}\n`)
    const gone = request.session === undefined ? NOT_OFFERED : NO_SESSION
    const failure = callee === undefined ? gone : await callee.carry({ request, signal: answer.signal, write })
    answer.end(failure && formatCallLine(failure))
  }
}

const onBody = (stream: ServerHttp2Stream, take: (text: string) => void): void => {
  let text = ''
  stream.setEncoding('utf8').on('data', (piece: string) => {
    text += piece
    if (text.length > REQUEST_CHARS_MAX) stream.destroy(new Error('the call is too large'))
  })
  stream.once('end', () => take(text))
}
