/** Finds out what answers at a URL and what it says about itself, and from then on checks it in the cheapest way. */
import { asksForLogin, McpCheck, type McpOpening, openMcp } from '@rollcall/client'
import type { Agent } from '@rollcall/serving/types'
import { below, publishable } from '@rollcall/upstream'
import { describeCard, findCard, looksLikeCard } from './card.ts'
import { check, checkHttp, resultOfOther } from './check.ts'
import { McpReader } from './mcp-reader.ts'
import { ANSWERS, failed, type ProbeRequest, probe } from './requests.ts'
import {
  type CheckResult,
  type CheckTarget,
  type Detection,
  type DetectOptions,
  isAlive,
  type Kind,
  type Probe,
  type Streams,
} from './types.ts'

export interface UrlProbeOptions extends Omit<DetectOptions, 'signal'> {
  /** If the URL is a root that answers 404, tries the usual paths below it. */
  readonly guessesPath?: boolean | undefined
  /** Lets the connection of a reading stay open for reports of changes. */
  readonly streams?: Streams | undefined
  /** Asks an agent something harmless. Returns the status of an answer that is not an agent's. @throws Error */
  readonly askAgent?: ((agent: Agent, signal: AbortSignal) => Promise<number | undefined>) | undefined
  /** Learns the name in each card that a check reads. */
  readonly onName?: ((name: string) => void) | undefined
}

const UNKNOWN_METHOD = -32601
const ONLY_PORT = 'it answers no request without a session, so only its port is checked between two readings'

export class UrlProbe implements Probe {
  readonly #url: string
  readonly #options: UrlProbeOptions
  /** The error page of a proxy does not turn an MCP server into a web site. */
  #kind: Kind | undefined
  #guessedPath: Detection['guessedPath']
  #check: CheckTarget | McpCheck
  /** Tried first, so that a reading sends no request that the server is known to refuse. */
  #dialect: McpOpening['dialect']
  readonly #reader: McpReader
  #agent: Agent | undefined
  #hadAnswer = false
  /** How the server answered a check right after a reading in which it had accepted the login. Some refuse anything outside a session. */
  #statusOutside: number | undefined

  constructor(url: string, options: UrlProbeOptions = {}) {
    this.#url = url
    this.#options = options
    this.#kind = options.kind
    this.#reader = new McpReader(options)
    this.#check = { kind: 'http', url }
  }

  get dialect(): McpOpening['dialect'] {
    return this.#dialect
  }

  /** Where the MCP server or the agent is. */
  get #endpoint(): string {
    return this.#guessedPath === '/mcp' ? below(this.#url, '/mcp') : this.#url
  }

  async read(signal?: AbortSignal, identity = this.#options.identity): Promise<Detection> {
    const options = { ...this.#options, signal, identity }
    if (this.#guessedPath === '/') this.#guessedPath = undefined
    // What was learned before a failure still counts.
    const known: Partial<Detection> = {}
    const result = await probe(this.#endpoint, options, async (request) => {
      const found = (await this.#reader.readAgain(request)) ?? (await this.#detect(request, this.#kind, known))
      return found.status === 404 ? ((await this.#guess(request, known)) ?? found) : found
    })
    const detection: Detection = { ...known, ...result, guessedPath: this.#guessedPath }
    this.#hadAnswer ||= isAlive(detection) && detection.guessedPath !== '/'
    if (detection.kind !== 'http') this.#kind ??= detection.kind
    const { problem } = detection
    return { ...detection, kind: detection.kind ?? this.#kind, problem: problem && publishable(problem, options) }
  }

  async check(signal?: AbortSignal): Promise<CheckResult> {
    const [how, options] = [this.#check, { ...this.#options, signal }]
    if (!(how instanceof McpCheck))
      return how.kind === 'a2a' ? probe(how.url, options, (request) => this.#checkAgent(request)) : check(how, options)
    return probe(this.#endpoint, options, async (request) => {
      const { isAlive, status } = await how.run(request)
      return isAlive && (!asksForLogin(status) || status === this.#statusOutside)
        ? ANSWERS
        : resultOfOther(request.url, status)
    })
  }

  async close(): Promise<void> {
    await this.#reader.close()
  }

  async #detect(request: ProbeRequest, wanted: Kind | undefined, known: Partial<Detection>): Promise<Detection> {
    const { url } = request
    const kind = wanted ?? (new URL(url).pathname.endsWith('.json') ? 'a2a' : undefined)
    const opening = kind === undefined || kind === 'mcp' ? await openMcp(request, this.#dialect) : undefined
    if (opening?.dialect !== undefined) return this.#readMcp(request, opening, known)
    const refusal = opening && refusalOf(opening, kind)
    const asMcp = opening && resultOfOther(url, opening.status)
    if (refusal !== undefined) {
      const found: Detection = { ...ANSWERS, kind: 'mcp', problem: `the server refuses another session: ${refusal}` }
      return this.#checkedBy(new McpCheck({ onlyPosts: true }), request, found)
    }
    if (asMcp !== undefined && kind === 'mcp')
      return asMcp.outcome === 'needs_login' ? this.#checkedLike(opening, url, asMcp) : asMcp
    if (kind !== 'http') {
      const { result, found } = await findCard(request, wanted === 'a2a' ? () => true : looksLikeCard)
      if (found !== undefined || wanted === 'a2a') this.#check = { kind: 'a2a', url: found?.url ?? url }
      if (found !== undefined) return this.#readAgent(request, describeCard(found.card))
      if (wanted === 'a2a') return result
    }
    if (asMcp?.outcome === 'needs_login' && opening?.namesMetadata)
      return this.#checkedLike(opening, url, { ...asMcp, kind: 'mcp' })
    const asHttp = await checkHttp(request)
    // Many web applications answer any POST with 403, and many MCP servers any GET with an error.
    const isRefused = (asHttp.status ?? 0) >= 400
    if (asMcp?.outcome === 'needs_login' && (isRefused || (opening?.status === 401 && asHttp.outcome === 'answers')))
      return this.#checkedLike(opening, url, asMcp)
    // The server may have come up between the greeting and this request. Until then, a proxy can answer with any status.
    const wasAbsent = opening !== undefined && (opening.hasFailed || !this.#hadAnswer)
    const again = asHttp.outcome === 'answers' && wasAbsent ? await openMcp(request) : undefined
    if (again?.dialect !== undefined) return this.#readMcp(request, again, known)
    if (isAlive(asHttp)) this.#check = { kind: 'http', url }
    return asHttp.outcome === 'answers' ? { ...asHttp, kind: 'http' } : asHttp
  }

  /** An agent that has only its card left is still described, so that it is listed as failed under its own name. */
  async #readAgent(request: ProbeRequest, described: Detection): Promise<Detection> {
    this.#agent = described.agent
    return { ...described, ...(await this.#askAgent(request)) }
  }

  async #checkAgent(request: ProbeRequest): Promise<CheckResult> {
    const { result, found } = await findCard(request, () => true)
    if (typeof found?.card.name === 'string') this.#options.onName?.(found.card.name)
    return found === undefined ? result : this.#askAgent(request)
  }

  async #askAgent({ signal }: ProbeRequest): Promise<CheckResult> {
    const status = this.#agent && (await this.#options.askAgent?.(this.#agent, signal))
    if (status === undefined) return ANSWERS
    return failed('unreachable', this.#url, `serves its card, but answered ${status} where it takes messages`)
  }

  /** Reads in the session of the greeting. */
  async #readMcp(request: ProbeRequest, opening: McpOpening, known: Partial<Detection>): Promise<Detection> {
    this.#dialect = opening.dialect
    const found = await this.#reader.read(request, opening, known)
    const onlyPosts = opening.session !== undefined || found.outcome === 'needs_login'
    return this.#checkedBy(new McpCheck({ dialect: opening.dialect, onlyPosts }), request, found)
  }

  /** Tries the check on a server that has just answered. One that fails now would fail a healthy server later. */
  async #checkedBy(how: McpCheck, request: ProbeRequest, found: Detection): Promise<Detection> {
    const [learned] = await Promise.allSettled([how.learn(request)])
    const isAdmitted = learned.status === 'fulfilled' && found.outcome === 'answers'
    this.#statusOutside = isAdmitted ? learned.value.status : undefined
    this.#check = learned.status === 'fulfilled' ? how : { kind: 'tcp', url: request.url }
    return learned.status === 'fulfilled' ? found : { ...found, warning: ONLY_PORT }
  }

  /** Checks with the method for which the server wanted a login. The other may fail, or not show when the login is accepted. */
  #checkedLike(refused: McpOpening | undefined, url: string, detection: Detection): Detection {
    this.#statusOutside = undefined
    this.#check = refused?.isOfGet ? { kind: 'http', url } : new McpCheck({ onlyPosts: true })
    return detection
  }

  async #guess(request: ProbeRequest, known: Partial<Detection>): Promise<Detection | undefined> {
    const { guessesPath, kind } = this.#options
    if (!guessesPath || kind === 'a2a' || new URL(request.url).pathname !== '/') return undefined
    if (kind !== 'http') {
      const url = below(request.url, '/mcp')
      const opening = await openMcp({ ...request, url })
      if (opening.dialect !== undefined || opening.namesMetadata) this.#guessedPath = '/mcp'
      if (opening.dialect !== undefined) return this.#readMcp({ ...request, url }, opening, known)
      if (opening.namesMetadata) return this.#detect({ ...request, url }, 'mcp', known)
    }
    if (kind === 'mcp') return undefined
    const url = below(request.url, '/health')
    const result = await checkHttp({ ...request, url })
    // Many APIs have no page at their root. If this one had an answer before, the 404 is that of a proxy that has lost it.
    if (result.status === 404 && this.#hadAnswer) return undefined
    if (result.status === 404) {
      this.#guessedPath = '/'
      this.#check = { kind: 'http', url: request.url, expects404: true }
      return { ...ANSWERS, kind: 'http' }
    }
    this.#guessedPath = '/health'
    this.#check = { kind: 'http', url }
    return result.outcome === 'answers' ? { ...result, kind: 'http' } : result
  }
}

/** Returns why an MCP server refused the handshake. Other JSON-RPC servers, such as A2A agents, refuse it too. */
const refusalOf = ({ refusal, status }: McpOpening, kind: Kind | undefined): string | undefined => {
  if (typeof refusal?.code !== 'number' || refusal.code === UNKNOWN_METHOD || asksForLogin(status)) return undefined
  const message = String(refusal.message)
  return (kind === 'mcp' && status < 500) || /already initialized/i.test(message) ? message : undefined
}
