/**
 * Checks if an agent answers, from the machine of the agent. An agent whose process runs but does not answer can then
 * sign off.
 *
 * @example
 * const check = new EndpointCheck({ url: 'http://127.0.0.1:5000/health', onChange: (isUp, detail) => console.log(detail) })
 * check.start()
 */
import { cutText, withoutCredentials } from '@rollcall/protocol'
import { type Clock, systemClock } from './clock.ts'
import { withRedirectCookies } from './endpoint/redirect-cookies.ts'
import { asksForLogin, boundedText, EndpointFault, type EndpointRequest, greetMcp } from './endpoint-requests.ts'
import { reasonOf } from './http/exchange.ts'
import { isProxyError, type McpAnswer, McpCheck } from './mcp-check.ts'

/** `http`: any path that answers. `a2a`: an agent card. `mcp`: an MCP server of any generation and transport. */
export type EndpointKind = 'http' | 'a2a' | 'mcp'

export interface EndpointCheckOptions {
  readonly url: string
  /** Default `http`. */
  readonly kind?: EndpointKind
  /** Time between two requests, 10 s by default. */
  readonly intervalMs?: number
  /** Called with the result of the first request and with each change. One success or three failures are a change. */
  readonly onChange: (isUp: boolean, detail: string) => void
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>
  readonly clock?: Clock
}

const INTERVAL_MS = 10_000
const TIMEOUT_MS = 5_000
const FAILURES_MAX = 3
/** Fits into the health data of a heartbeat in any script. */
const DETAIL_CHARS_MAX = 240

export class EndpointCheck {
  readonly #options: EndpointCheckOptions
  readonly #clock: Clock
  #cancel: (() => void) | undefined
  #isStopped = false
  #isUp: boolean | undefined
  #failures = 0
  #mcp = new McpCheck()
  /** Result of the latest request, for the health data of heartbeats. */
  detail = 'not checked yet'

  constructor(options: EndpointCheckOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
  }

  start(): void {
    void this.#run()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel?.()
  }

  async #run(): Promise<void> {
    const problem = await this.#ask()
    if (this.#isStopped) return
    // The registry publishes the detail, and errors of `fetch` quote the URL.
    const { url } = this.#options
    this.detail = cutText(problem?.replaceAll(url, withoutCredentials(url)) ?? 'ok', DETAIL_CHARS_MAX)
    this.#failures = problem === undefined ? 0 : this.#failures + 1
    const isUp = this.#failures === 0 || (this.#isUp === true && this.#failures < FAILURES_MAX)
    if (isUp !== this.#isUp) {
      this.#isUp = isUp
      this.#options.onChange(isUp, this.detail)
    }
    this.#cancel = this.#clock.schedule(this.#options.intervalMs ?? INTERVAL_MS, () => void this.#run())
  }

  /** Greets only a server whose answers tell nothing without a session. */
  async #askMcp(request: EndpointRequest): Promise<McpAnswer> {
    const answer = await this.#mcp.run(request)
    if (answer.isAlive || isProxyError(answer.status)) return answer
    const { dialect, status } = await greetMcp(request)
    if (dialect === undefined) return { isAlive: asksForLogin(status), status }
    this.#mcp = new McpCheck({ dialect })
    await this.#mcp.learn(request)
    return { isAlive: true, status }
  }

  /** Returns the reason why the agent does not answer, or undefined if it does. */
  async #ask(): Promise<string | undefined> {
    const { url, kind = 'http' } = this.#options
    const ask = withRedirectCookies(this.#options.fetch)
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    try {
      if (kind === 'mcp') {
        const { isAlive, status } = await this.#askMcp({ url, fetch: ask, signal })
        if (isAlive) return undefined
        return status < 300 ? `${url} is not an MCP server` : `${url} answered ${status}`
      }
      const response = await ask(url, { signal })
      if (kind === 'a2a' && response.ok) JSON.parse(await boundedText(response))
      else await response.body?.cancel()
      // An agent that asks for credentials is alive.
      return response.ok || asksForLogin(response.status) ? undefined : `${url} answered ${response.status}`
    } catch (error) {
      if (signal.aborted) return `${url} did not answer within ${TIMEOUT_MS / 1_000} s`
      if (error instanceof EndpointFault) return `${url} ${error.message}`
      if (error instanceof SyntaxError) return `${url} returned no agent card`
      return `${url} is unreachable: ${reasonOf(error)}`
    }
  }
}
