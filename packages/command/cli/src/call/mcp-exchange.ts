/** Carries the requests of the MCP client to one agent. It follows the redirects of a greeting, and none of a call. */
import type { Fetch } from '@rollcall/client'
import { CommandError, EXIT } from '@rollcall/terminal'
import { webStreamOf } from '@rollcall/upstream'
import { type Call, refused, send } from './send.ts'
import { isBelow } from './target.ts'

const REDIRECTS_MAX = 5
const REQUEST = /"method":"tools\/(?:list|call)"/
const WITHOUT_BODY = [204, 205, 304]

export class McpExchange {
  stage: 'greeting' | 'listing' | 'calling' = 'greeting'
  readonly #call: Call
  readonly #failed = new AbortController()
  /** Many servers send `/mcp` to `/mcp/`. The greeting learns that, so that the call goes there directly. */
  readonly #moved = new Map<string, string>()

  constructor(call: Call) {
    this.#call = call
    if (call.signal.aborted) this.#failed.abort(call.signal.reason)
    call.signal.addEventListener('abort', () => this.#failed.abort(call.signal.reason))
  }

  /** Aborts with the first failure. The client would wrap it, or wait for an answer that cannot come. */
  get signal(): AbortSignal {
    return this.#failed.signal
  }

  readonly fetch: Fetch = (url, init) =>
    this.#fetch(url, init).catch((error: unknown) => {
      // Later, the client also listens, resumes and answers pings. If one of those was "not sent", the call still was.
      const isNeeded = this.stage === 'greeting' ? init.method !== 'DELETE' : REQUEST.test(String(init.body))
      if (isNeeded && init.signal?.aborted !== true) this.#failed.abort(error)
      throw error
    })

  async #fetch(asked: string, init: RequestInit, redirects = 0): Promise<Response> {
    const { target } = this.#call
    const { method = 'GET', signal } = init
    const body = typeof init.body === 'string' ? init.body : undefined
    // A server may send the GET for its stream to a page for people.
    const mayMove = this.stage === 'greeting' || (this.stage === 'listing' && method === 'POST')
    const url = this.#moved.get(asked) ?? this.#inside(asked)
    const sent = { url, method, body, signal, headers: Object.fromEntries(new Headers(init.headers)) }
    const answer = await send(this.#call, sent)
    const { statusCode: status, headers } = answer
    if (status >= 300 && status < 400) {
      await answer.body.dump()
      if (!mayMove || typeof headers.location !== 'string' || redirects >= REDIRECTS_MAX) throw refused(target, status)
      this.#moved.set(asked, this.#inside(new URL(headers.location, url).href))
      return this.#fetch(asked, init, redirects + 1)
    }
    const stream = WITHOUT_BODY.includes(status) ? null : webStreamOf(answer.body)
    return new Response(stream, {
      status,
      headers: Object.entries(headers).map(([name, value]) => [name, String(value)]),
    })
  }

  /** Behind a relay, a server does not know its prefix. */
  #inside(url: string): string {
    const { root } = this.#call.target
    if (isBelow(root, url)) return url
    const { origin, pathname, search } = new URL(url)
    if (origin === new URL(root).origin) return root + pathname + search
    throw this.error(`sends its callers to ${origin}, which it has not registered`)
  }

  error(what: string, exit: number = EXIT.failed): CommandError {
    return new CommandError({ code: 'agent_error', exit, message: `${this.#call.target.name} ${what}` })
  }
}
