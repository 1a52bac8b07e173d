/** The tunnels through which nodes send calls to this watcher. Each team has its own, which ends with its token (R9). */
import type { ServerHttp2Stream } from 'node:http2'
import type { Token } from '@rollcall/client'
import { KeptTunnel } from '@rollcall/client/node'
import {
  CALL_LIMITS,
  type CallProgress,
  type CallRequest,
  type DeveloperId,
  type EntityId,
  fail,
  formatCallLine,
  type JsonObject,
  parseCallRequest,
  RESULT_TOO_LARGE,
  type Result,
  type Signer,
} from '@rollcall/protocol'

export interface IncomingCall {
  readonly request: CallRequest
  /** Aborts when the caller has left. */
  readonly signal: AbortSignal
  readonly onProgress: (progress: CallProgress) => void
}

export type AnswerCall = (call: IncomingCall) => Promise<Result<JsonObject>>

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
  readonly #offers = new Map<string, AnswerCall>()

  constructor(init: TunnelsInit) {
    this.#init = init
  }

  /** Passes the calls of an instance to `answer`. Returns the function that ends this. */
  offer(team: DeveloperId, instance: EntityId, owner: TunnelOwner, answer: AnswerCall): () => void {
    const key = `${team} ${instance}`
    this.#offers.set(key, answer)
    if (!this.#tunnels.has(team)) this.#tunnels.set(team, this.#open(team, owner))
    return () => this.#offers.get(key) === answer && this.#offers.delete(key)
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
      onRequest: (stream: ServerHttp2Stream) =>
        onBody(stream, (text) => this.#serve(team, stream, text).catch((error: Error) => stream.destroy(error))),
    })
  }

  async #serve(team: DeveloperId, stream: ServerHttp2Stream, text: string): Promise<void> {
    const request = parseCallRequest(text)
    if (request === undefined) throw new Error('invalid call')
    stream.respond({ ':status': 200 })
    // Progress is dropped while the caller does not read.
    const tell = (line: string): void => void (stream.writable && !stream.writableNeedDrain && stream.write(line))
    const keepAlive = setInterval(tell, CALL_LIMITS.keepAliveMs, '\n')
    const leaving = new AbortController()
    const leave = (): void => leaving.abort()
    stream.once('close', leave).once('close', () => clearInterval(keepAlive))
    const answer = this.#offers.get(`${team} ${request.instance}`)
    const result = await answer?.({ request, signal: leaving.signal, onProgress: (one) => tell(formatCallLine(one)) })
    const last = formatCallLine(result ?? NOT_OFFERED)
    stream.off('close', leave)
    stream.end(Buffer.byteLength(last) > CALL_LIMITS.resultBytesMax ? formatCallLine(RESULT_TOO_LARGE) : last)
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
