/** Carries the requests of the MCP client to one agent. It lets only one `tools/call` pass, and keeps the digits that the client would round. */
import type { Fetch } from '@rollcall/client'
import { asOneLine, parseMcpMessage, textAt, withTextAt } from '@rollcall/protocol'
import { webStreamOf } from '@rollcall/watcher/mcp'
import { CommandError, EXIT } from '../program/failure.ts'
import { type Call, interrupted, refused, send } from './send.ts'
import { isBelow } from './target.ts'

const REDIRECTS_MAX = 5
const WITHOUT_BODY = [204, 205, 304]

export class McpExchange {
  readonly #call: Call
  readonly #failed = new AbortController()
  /** Many servers send `/mcp` to `/mcp/`. The greeting learns that, so that the call goes there directly. */
  readonly #moved = new Map<string, string>()
  readonly #arguments: string
  /** What each answer has brought since the call. */
  readonly #heard: { text: string }[] = []
  #hasCalled = false

  /** @param values the arguments of the call, as they were written. */
  constructor(call: Call, values: string) {
    this.#arguments = values
    this.#call = call
    if (call.signal.aborted) this.#failed.abort(call.signal.reason)
    call.signal.addEventListener('abort', () => this.#failed.abort(call.signal.reason))
  }

  /** Aborts with the first failure. The client would wrap it, or wait for an answer that cannot come. */
  get signal(): AbortSignal {
    return this.#failed.signal
  }

  get hasCalled(): boolean {
    return this.#hasCalled
  }

  /** Returns the result that the client has read, with the structured content as the server wrote it. */
  asWritten(result: object): string {
    const bodies = this.#heard.flatMap(({ text }) => [text, ...(text.match(/(?<=^data:).*/gm) ?? [])])
    const written = bodies
      .map((body) => parseMcpMessage(body) && textAt(asOneLine(body), 'result', 'structuredContent'))
      .findLast(Boolean)
    return written === undefined
      ? JSON.stringify(result)
      : withTextAt(JSON.stringify(result), ['structuredContent'], written)
  }

  readonly fetch: Fetch = (url, init) => {
    // The client can resume a broken answer with a GET. If that was "not sent", the call still was.
    const resumes = this.#hasCalled && (init.method ?? 'GET') === 'GET'
    return this.#fetch(url, init).catch((error: unknown) => {
      if (init.signal?.aborted !== true && init.method !== 'DELETE')
        this.#failed.abort(resumes ? interrupted(this.#call.target, 'its answer cannot be resumed') : error)
      throw error
    })
  }

  async #fetch(asked: string, init: RequestInit, redirects = 0): Promise<Response> {
    const { target } = this.#call
    const { method = 'GET', signal } = init
    const body = typeof init.body === 'string' ? init.body : undefined
    const isCall = parseMcpMessage(body ?? '')?.method === 'tools/call'
    if (isCall && this.#hasCalled)
      throw this.#error('asks for the call again or for more input; a call is sent only once')
    this.#hasCalled ||= isCall
    const url = this.#moved.get(asked) ?? this.#inside(asked)
    const answer = await send(this.#call, {
      url,
      method,
      body: isCall ? withTextAt(body ?? '', ['params', 'arguments'], this.#arguments) : body,
      signal,
      headers: Object.fromEntries(new Headers(init.headers)),
    })
    const { statusCode: status, headers } = answer
    if (status >= 300 && status < 400) {
      await answer.body.dump()
      if (isCall || typeof headers.location !== 'string' || redirects >= REDIRECTS_MAX) throw refused(target, status)
      this.#moved.set(asked, this.#inside(new URL(headers.location, url).href))
      return this.#fetch(asked, init, redirects + 1)
    }
    const stream = WITHOUT_BODY.includes(status) ? null : webStreamOf(answer.body).pipeThrough(this.#listener())
    return new Response(stream, {
      status,
      headers: Object.entries(headers).map(([name, value]) => [name, String(value)]),
    })
  }

  #listener(): TransformStream<Uint8Array, Uint8Array> {
    const [heard, decoder] = [{ text: '' }, new TextDecoder()]
    this.#heard.push(heard)
    return new TransformStream({
      transform: (chunk, stream) => {
        if (this.#hasCalled) heard.text += decoder.decode(chunk, { stream: true })
        stream.enqueue(chunk)
      },
    })
  }

  /** Behind a relay, a server does not know its prefix. */
  #inside(url: string): string {
    const { root } = this.#call.target
    if (isBelow(root, url)) return url
    const { origin, pathname, search } = new URL(url)
    if (origin === new URL(root).origin) return root + pathname + search
    throw this.#error(`sends its callers to ${origin}, which it has not registered`)
  }

  #error(what: string): CommandError {
    return new CommandError({ code: 'agent_error', exit: EXIT.failed, message: `${this.#call.target.name} ${what}` })
  }
}
