/** Takes the request of a caller: who calls, whom, whether that is allowed, and where the agent is connected. */
import { ANONYMOUS } from '@rollcall/core'
import { addressOf, limitKeyOf } from '@rollcall/http'
import {
  beforeSending,
  type Failure,
  fail,
  mayHaveRun,
  ok,
  type RelayAddress,
  type Result,
  reworded,
} from '@rollcall/protocol'
import { HEADER } from '@rollcall/tunnel'
import type { RelayInit } from '../../host.ts'
import type { Quota } from '../../quota.ts'
import { type Call, type Downstream, NOT_CONNECTED } from '../calls/call.ts'
import { type CallFacts, CallLog } from '../calls/call-log.ts'
import type { Calls } from '../calls/calls.ts'
import { type Locate, type Question, withLastHeartbeat } from '../routing/locator.ts'
import { credentialsOf } from './credentials.ts'
import type { Exchange } from './exchange.ts'
import { type Passage, pinnedIn, requestHeaders, responseHeaders } from './headers.ts'
import { refuseCaller, serveMetadata } from './refusals.ts'
import { addressedBy, requestedBy } from './target.ts'

const HIDDEN = mayHaveRun('unauthenticated', 'the registry has become private; the request may have run')
const TOKEN_ENDED = mayHaveRun('unauthenticated', 'the token was revoked or has expired; the request may have run')

type EntryInit = RelayInit & { readonly address: RelayAddress }

export class Entry {
  readonly #init: EntryInit
  readonly #calls: Calls
  readonly #locate: Locate
  readonly #callers: Quota
  readonly #log: CallLog

  constructor(init: EntryInit, parts: { readonly calls: Calls; readonly locate: Locate; readonly callers: Quota }) {
    this.#init = init
    this.#calls = parts.calls
    this.#locate = parts.locate
    this.#callers = parts.callers
    this.#log = new CallLog(init)
  }

  /** Never rejects. */
  async serve(exchange: Exchange): Promise<void> {
    const { config, clock, log } = this.#init
    const { request, requestId } = exchange
    const address = addressOf(request, config.http.trustProxy)
    const facts = {
      principal: ANONYMOUS,
      address,
      requestId,
      method: request.method ?? '',
      startedMs: clock.monotonicMs(),
    }
    try {
      const started = await this.#start(exchange, facts)
      if (started.ok || serveMetadata(this.#init, exchange, started)) return
      refuseCaller(this.#init, exchange, beforeSending(started), facts.principal)
      this.#log.record(facts, { outcome: started.code, sentBytes: 0, receivedBytes: 0 }, false)
    } catch (error) {
      log.error('relayed call failed', { requestId, error })
      exchange.fail(mayHaveRun('internal_error', 'internal error; see the node log for this request id'))
    }
  }

  /** Adds to `facts` what it finds out. Resolves with no call if the caller has left. */
  async #start(exchange: Exchange, facts: Writable<CallFacts>): Promise<Result<Call | undefined>> {
    const { config, address: own, authenticator, mayRead } = this.#init
    const { request, requestId, isUpgrade } = exchange
    const requested = requestedBy(request, own)
    const addressed = requested.ok ? addressedBy(requested.value, own.domain) : requested
    if (!addressed.ok) return addressed
    const unfit = framingProblem(exchange, config.relay.callBytes)
    if (unfit !== undefined) return unfit
    const credentials = await credentialsOf(request.headers, this.#init)
    const { principal } = credentials
    facts.principal = principal
    if (exchange.isClosed) return ok(undefined)
    const share = this.#callers.enter(principal.id === ANONYMOUS.id ? limitKeyOf(facts.address) : principal.subject)
    if (!share.ok) return share
    exchange.onClose(share.value.release)
    if (principal.rejection !== undefined) return principal.rejection
    const { target } = addressed.value
    const question = { target, principal, mayRead: mayRead(principal), pinned: pinnedIn(request.headers) }
    const found = await this.#locate(question)
    if (!found.ok) return found
    if (exchange.isClosed) return ok(undefined)
    const destination = found.value
    facts.destination = destination
    if (destination.node === undefined) return withLastHeartbeat(NOT_CONNECTED, destination)
    const scheme = own.url.startsWith('https:') ? 'https' : 'http'
    const passage = {
      destination,
      address: facts.address,
      requestId,
      scheme,
      isUpgrade,
      principal,
      passesAuthorization: credentials.passesAuthorization,
      ...addressed.value,
    }
    const call = this.#calls.start(
      {
        agent: destination.id,
        node: destination.node,
        downstream: downstreamOf(this.#init, exchange, passage),
        headers: requestHeaders(request, passage),
        shares: [share.value],
      },
      (result) => this.#log.record(facts, result, true),
    )
    if (!call.ok) return withLastHeartbeat(call, destination)
    exchange.onClose(authenticator.watch(principal, () => call.value.fail(TOKEN_ENDED)))
    if (question.mayRead) exchange.onClose(this.#whenHidden(question, () => call.value.fail(HIDDEN)))
    exchange.admit()
    return call
  }

  /** Some names are addresses only for those who may read, which a new policy can end. Returns the function that cancels this. */
  #whenHidden(question: Question, onHidden: () => void): () => void {
    const { registry, mayRead } = this.#init
    return registry.cluster.policy.subscribe(async () => {
      if (!mayRead(question.principal) && !(await this.#locate({ ...question, mayRead: false })).ok) onHidden()
    })
  }
}

type Writable<T> = { -readonly [K in keyof T]: T[K] }

/** Node.js has already refused conflicting lengths. */
const framingProblem = ({ request: { headers }, isUpgrade }: Exchange, bytesMax: number): Failure | undefined => {
  const { 'transfer-encoding': encoding, 'content-length': length } = headers
  if (encoding !== undefined && encoding.toLowerCase() !== 'chunked')
    return fail('malformed', 'unsupported Transfer-Encoding: expected chunked')
  if (isUpgrade && (encoding ?? length) !== undefined && length !== '0')
    return fail('malformed', 'the handshake of a WebSocket has a body')
  if (Number(length) > bytesMax)
    return fail('payload_too_large', `the request is larger than ${bytesMax} bytes (relay.call_bytes)`)
  return undefined
}

const downstreamOf = (init: RelayInit, exchange: Exchange, passage: Passage): Downstream => ({
  body: exchange.body,
  respond: (status, head) =>
    exchange.isUpgrade && head[HEADER.upgrade] !== undefined
      ? exchange.switchProtocols(responseHeaders(head, passage))
      : exchange.respond(status, responseHeaders(head, passage)),
  fail: (failure) =>
    refuseCaller(init, exchange, reworded(failure, withLastHeartbeat(failure, passage.destination)), passage.principal),
  onClose: (listener) => exchange.onClose(listener),
})
