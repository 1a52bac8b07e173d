/** Sends the messages of the bridge to one MCP address, at whichever of the person's nodes works. */
import { type NodeAttempt, NodeLoop } from '@rollcall/client/internal'
import {
  type Attempt,
  CALL_LIMITS,
  type CallFailure,
  callFailureIn,
  carriedAnswerHeaders,
  ERRORS,
  type ErrorCode,
  type Failure,
  isEventStream,
  type McpMessage,
  mayHaveRun,
  notRun,
  ok,
  parseMcpMessage,
  reworded,
  withoutTeamKey,
} from '@rollcall/protocol'
import {
  eventsIn,
  following,
  type HeaderMap,
  networkReason,
  type Part,
  type PlainResponse,
  plainFetch,
  routeTo,
  statusInWords,
  wholeText,
} from '@rollcall/upstream/http'

export interface Credential {
  token(url: string): Promise<string | undefined>
  /** Gets another token in place of one that a node has refused, if it can. */
  renew(refused: string): Promise<void>
  /** Says what the person can do about a refusal. */
  explain(refusal: Failure): Failure
}

export interface Outgoing {
  readonly verb: 'POST' | 'GET' | 'DELETE'
  readonly message?: McpMessage
  readonly headers: HeaderMap
  /** It does no harm if it arrives twice. */
  readonly isRepeatable: boolean
  readonly signal: AbortSignal
  /** Gets the id of a session that the answer begins. */
  onSession?(id: string): void
  onPart(part: Part): Promise<void> | undefined
}

/** `broken` is a failure of this node, so another one may do better. */
type Try =
  | { readonly outcome: 'answered'; readonly status: number }
  | { readonly outcome: 'refused'; readonly failure: CallFailure }
  | { readonly outcome: 'broken'; readonly ran: CallFailure['ran']; readonly reason: string }

/** A machine that is gone refuses no connection, so only time tells. */
const CONNECT_MS = 3_000
/** After this silence, a second request shows whether the node still works. A slow tool is no reason to give up. */
const QUIET_MS = CALL_LIMITS.keepAliveMs + 2_000
const PROBE_MS = 5_000
/** A result comes inside a message. */
const MESSAGE_CHARS_MAX = 2 * CALL_LIMITS.resultBytesMax
/** With these, a node says that another one may do better. */
const BUSY: readonly ErrorCode[] = ['node_not_ready', 'overloaded']

export class Nodes {
  readonly #loop: NodeLoop<URL>
  readonly #credential: Credential

  constructor(urls: readonly string[], credential: Credential) {
    this.#loop = new NodeLoop(urls.map((url) => new URL(url)))
    this.#credential = credential
  }

  /** Resolves with the status when the answer has ended. Tries each node once, and follows no redirect. */
  async send(outgoing: Outgoing): Promise<Attempt<number>> {
    const result = await this.#loop.send({
      isRepeatable: outgoing.isRepeatable,
      attempt: (url) => this.#attempt(url, outgoing),
    })
    if (outgoing.signal.aborted) return mayHaveRun('call_interrupted', 'it was canceled, and may have run')
    if (result.outcome === 'answered') return result.value
    if (result.outcome === 'stopped')
      return mayHaveRun(
        'call_interrupted',
        `the node ${result.failure}, so the call may have run; check that before you repeat it`,
      )
    return notRun('node_not_ready', `no node has taken the request, so nothing has run: ${result.failures.join('; ')}`)
  }

  async #attempt(url: URL, outgoing: Outgoing): Promise<NodeAttempt<Attempt<number>, string>> {
    const tried = await this.#withToken(url, outgoing)
    if (tried.outcome === 'answered') return { outcome: 'answered', value: ok(tried.status) }
    if (tried.outcome === 'refused') return { outcome: 'answered', value: tried.failure }
    const failure = `${url.origin} ${tried.reason}`
    return { outcome: 'failed', failure, mayHaveRun: tried.ran === 'maybe', isOfNode: !outgoing.signal.aborted }
  }

  async #withToken(url: URL, outgoing: Outgoing): Promise<Try> {
    const isUnknown = (one: Try): one is Try & { readonly failure: CallFailure } =>
      one.outcome === 'refused' && one.failure.code === 'unauthenticated' && one.failure.ran === 'no'
    const token = await this.#credential.token(url.href)
    let tried = await attempt(url, token, outgoing)
    if (isUnknown(tried) && token !== undefined) {
      await this.#credential.renew(token)
      const next = await this.#credential.token(url.href)
      if (next !== undefined && next !== token) tried = await attempt(url, next, outgoing)
    }
    return isUnknown(tried)
      ? { outcome: 'refused', failure: reworded(tried.failure, this.#credential.explain(tried.failure)) }
      : tried
  }
}

const attempt = (url: URL, token: string | undefined, outgoing: Outgoing): Promise<Try> =>
  following([outgoing.signal], async (ending) => {
    const [{ verb: method, message }, { signal }, route] = [outgoing, ending, await routeTo(url)]
    const headers = {
      accept: method === 'GET' ? 'text/event-stream' : 'application/json, text/event-stream',
      ...outgoing.headers,
      ...(message && { 'content-type': 'application/json' }),
      ...(token && { authorization: `Bearer ${withoutTeamKey(token)}` }),
    }
    const probe = (): Promise<unknown> =>
      plainFetch(url, { method: 'HEAD', headers: {}, signal: AbortSignal.timeout(PROBE_MS) }, route).then(
        (response) => response.discard(),
        // A node that is stopping takes no new connection, and still finishes its calls.
        (error: unknown) => Object(error).code === 'ECONNREFUSED' || ending.abort(new Error('it is silent')),
      )
    let isSent = false
    let timer = setTimeout(() => ending.abort(new Error(`no connection within ${CONNECT_MS / 1_000} s`)), CONNECT_MS)
    const onConnect = (): void => {
      isSent = true
      clearTimeout(timer)
      timer = setInterval(probe, QUIET_MS)
    }
    try {
      const response = await plainFetch(url, { method, headers, body: message?.text, signal }, route, onConnect)
      return await read(response, outgoing, () => timer.refresh())
    } catch (error) {
      const cause = networkReason(signal.aborted ? signal.reason : error)
      return isSent
        ? { outcome: 'broken', ran: 'maybe', reason: `has stopped answering (${cause})` }
        : { outcome: 'broken', ran: 'no', reason: `is unreachable (${cause})` }
    } finally {
      clearTimeout(timer)
    }
  })

const read = async (response: PlainResponse, outgoing: Outgoing, onLife: () => void): Promise<Try> => {
  const { status, fields } = response
  const session = fields['mcp-session-id']
  if (typeof session === 'string') outgoing.onSession?.(session)
  if (isEventStream(carriedAnswerHeaders(fields))) {
    for await (const part of eventsIn(response.text(), MESSAGE_CHARS_MAX)) {
      onLife()
      await outgoing.onPart(part)
    }
    return { outcome: 'answered', status }
  }
  const text = await wholeText(response, MESSAGE_CHARS_MAX)
  const message = parseMcpMessage(text)
  const body = message?.value ?? {}
  const { jsonrpc, error: code } = body
  if (jsonrpc !== undefined) await outgoing.onPart({ message })
  if (jsonrpc !== undefined || (text === '' && (response.ok || status === 405))) return { outcome: 'answered', status }
  const failure = typeof code === 'string' && Object.hasOwn(ERRORS, code) ? callFailureIn(body) : undefined
  const ran = status < 500 && !mayBeOfServer(status) ? 'no' : 'maybe'
  if (failure === undefined && outgoing.message?.method === 'tools/call' && mayBeOfServer(status))
    return { outcome: 'broken', ran, reason: `or the server behind it has answered ${statusInWords(status, text)}` }
  if (failure === undefined || (failure.code === 'unauthenticated' && mayBeOfServer(status)))
    return { outcome: 'broken', ran, reason: `answers HTTP ${status}, and not as a node of rollcall does` }
  // A server can write a body that looks like the refusal of a node.
  if (mayBeOfServer(status)) return { outcome: 'refused', failure: mayHaveRun(failure.code, failure.message) }
  if (BUSY.includes(failure.code)) return { outcome: 'broken', ran: failure.ran, reason: `says: ${failure.message}` }
  return { outcome: 'refused', failure }
}

/** At the own address of a service, a node passes these on from the server, which has then got the call. */
const mayBeOfServer = (status: number): boolean =>
  status < 300 || (status >= 400 && status <= 500 && ![401, 403, 407].includes(status))
