/** Takes the request of a caller: who calls, whom, whether that is allowed, and where the agent is connected. */

import type { Principal } from '@rollcall/core'
import { ANONYMOUS } from '@rollcall/core'
import { addressOf, limitKeyOf } from '@rollcall/http'
import type { CallFailure } from '@rollcall/protocol'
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
import { onRulesOf } from '../../services/rule-changes.ts'
import type { CallResult } from '../../tunnels/call.ts'
import { type Call, type Downstream, NOT_CONNECTED } from '../../tunnels/call.ts'
import type { Quota } from '../../tunnels/quota.ts'
import type { TunnelCalls } from '../../tunnels/tunnel-calls.ts'
import type { RelayInit } from '../init.ts'
import type { Destination } from '../routing/locator.ts'
import { type Locate, type Question, withLastHeartbeat } from '../routing/locator.ts'
import { CallCounts } from './call-counts.ts'
import { credentialsOf } from './credentials.ts'
import type { Exchange } from './exchange.ts'
import { type Passage, pinnedIn, requestHeaders, responseHeaders } from './headers.ts'
import { refuseCaller, serveMetadata } from './refusals.ts'
import { addressedBy, requestedBy } from './target.ts'

const HIDDEN = mayHaveRun('unauthenticated', 'the registry has become private; the request may have run')
const TOKEN_ENDED = mayHaveRun('unauthenticated', 'the token was revoked or has expired; the request may have run')

/** What is known of a request so far. */
interface Facts {
  principal: Principal
  /** Of the agent; empty until one is found. */
  name: string
  /** The log of calls has it, here or at a full node. */
  isLogged: boolean
  /** Present while its line in the log of calls is open. */
  onOutcome: ((outcome: string) => void) | undefined
}

/** A line ends when the answer begins. That of a WebSocket would otherwise hold up the cursor of the log for days. */
const endLine = (facts: Facts, outcome: string): void => {
  facts.onOutcome?.(outcome)
  facts.onOutcome = undefined
}

type EntryInit = RelayInit & { readonly address: RelayAddress }

export class Entry {
  readonly #init: EntryInit
  readonly #calls: TunnelCalls
  readonly #locate: Locate
  readonly #callers: Quota
  readonly #counts: CallCounts

  constructor(
    init: EntryInit,
    parts: { readonly calls: TunnelCalls; readonly locate: Locate; readonly callers: Quota },
  ) {
    this.#init = init
    this.#calls = parts.calls
    this.#locate = parts.locate
    this.#callers = parts.callers
    this.#counts = new CallCounts(init)
  }

  /** Never rejects. */
  async serve(exchange: Exchange): Promise<void> {
    const { config, log } = this.#init
    const { request, requestId } = exchange
    const address = addressOf(request, config.http.trustProxy)
    const facts: Facts = { principal: ANONYMOUS, name: '', isLogged: false, onOutcome: undefined }
    try {
      const started = await this.#start(exchange, address, facts)
      if (started.ok || serveMetadata(this.#init, exchange, started)) return
      refuseCaller(this.#init, exchange, beforeSending(started), facts.principal)
      // It names no service, so the log of calls has no place for it.
      if (!facts.isLogged)
        log.info('call refused', { caller: facts.principal.subject, address, outcome: started.code, requestId })
      this.#end(facts, { outcome: started.code, sentBytes: 0, receivedBytes: 0 })
    } catch (error) {
      log.error('relayed call failed', { requestId, error })
      endLine(facts, 'internal_error')
      exchange.fail(mayHaveRun('internal_error', 'internal error; see the node log for this request id'))
    }
  }

  #end(facts: Facts, result: CallResult): void {
    this.#counts.count(facts.principal, facts.name, result)
    endLine(facts, result.outcome)
  }

  /** Adds to `facts` what it finds out. Resolves with no call if the caller has left. */
  async #start(exchange: Exchange, address: string, facts: Facts): Promise<Result<Call | undefined>> {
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
    const share = this.#callers.enter(principal.id === ANONYMOUS.id ? limitKeyOf(address) : principal.subject)
    if (!share.ok) return share
    exchange.onClose(share.value.release)
    if (principal.rejection !== undefined) return principal.rejection
    const { target } = addressed.value
    const question = { target, principal, mayRead: mayRead(principal), pinned: pinnedIn(request.headers) }
    const entered = { address, requestId, method: request.method ?? '' }
    const found = await this.#locate({ ...question, entered })
    facts.onOutcome = found.endLine
    if (exchange.isClosed) {
      endLine(facts, 'canceled')
      return ok(undefined)
    }
    facts.isLogged = found.called !== undefined
    if (!found.ok) return found
    const destination = found.value
    facts.name = destination.name
    if (destination.node === undefined) return withLastHeartbeat(NOT_CONNECTED, destination)
    const scheme = own.url.startsWith('https:') ? 'https' : 'http'
    const passage = {
      destination,
      address,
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
        downstream: downstreamOf(this.#init, exchange, passage, facts),
        headers: requestHeaders(request, passage),
        shares: [share.value],
      },
      (result) => this.#end(facts, result),
    )
    if (!call.ok) return withLastHeartbeat(call, destination)
    exchange.onClose(authenticator.watch(principal, () => call.value.fail(TOKEN_ENDED)))
    if (question.mayRead) exchange.onClose(this.#whenHidden(question, () => call.value.fail(HIDDEN)))
    exchange.onClose(this.#whenRefused(question, destination, (refusal) => call.value.fail(refusal)))
    exchange.admit()
    return call
  }

  /** A WebSocket carries calls for as long as it is open, so a new rule ends it. Returns the function that cancels this. */
  #whenRefused(question: Question, { id, scope }: Destination, onRefused: (refusal: CallFailure) => void): () => void {
    if (scope === undefined) return () => undefined
    return onRulesOf(this.#init.registry, scope, async () => {
      const now = await this.#locate({ ...question, target: { id }, pinned: undefined })
      if (!now.ok && now.refusal !== undefined) onRefused(mayHaveRun(now.code, now.message))
    })
  }

  /** Some names are addresses only for those who may read, which a new policy can end. Returns the function that cancels this. */
  #whenHidden(question: Question, onHidden: () => void): () => void {
    const { registry, mayRead } = this.#init
    return registry.cluster.policy.subscribe(async () => {
      if (!mayRead(question.principal) && !(await this.#locate({ ...question, mayRead: false })).ok) onHidden()
    })
  }
}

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

const downstreamOf = (init: RelayInit, exchange: Exchange, passage: Passage, facts: Facts): Downstream => ({
  body: exchange.body,
  respond: (status, head) => {
    const sink =
      exchange.isUpgrade && head[HEADER.upgrade] !== undefined
        ? exchange.switchProtocols(responseHeaders(head, passage))
        : exchange.respond(status, responseHeaders(head, passage))
    endLine(facts, status < 500 ? 'ok' : 'tool_error')
    return sink
  },
  fail: (failure) =>
    refuseCaller(init, exchange, reworded(failure, withLastHeartbeat(failure, passage.destination)), passage.principal),
  onClose: (listener) => exchange.onClose(listener),
})
