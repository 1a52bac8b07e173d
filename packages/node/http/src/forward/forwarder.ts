/**
 * Passes the requests of an edge node to full nodes (F3).
 *
 * Reads are sent to a second node if the first one is slow, and the faster response counts. A write is sent to another
 * node only if the first one has not executed it. The responses need no verification that a client of a full node would
 * not need: owners sign their writes.
 */

import { CALL_BROKE, type Failure, fail, ok, type Result, type Signer } from '@rollcall/protocol'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { readDenial } from '../access/gate.ts'
import { AddressCounts } from '../address-counts.ts'
import { sendFailure } from '../answers/errors.ts'
import { ownAddress } from '../callers/caller.ts'
import { statementWriter } from '../callers/forwarded-caller.ts'
import type { HttpContext } from '../context.ts'
import { bodyText } from '../routing/input.ts'
import { Connections, type ForwardedRequest } from './connections.ts'
import { requestHeaders, responseHeaders, VIA } from './headers.ts'
import { type Answer, Relay } from './relay.ts'

/** Time after which a second node gets the same read. */
const SLOW_MS = 300
const IDLE_MS = 15_000
/** Streams and blocking queries can be silent for up to ten minutes. */
const ENDLESS_IDLE_MS = 660_000
const AS_CALL = { isCall: true, isRepeatable: false, idleMs: ENDLESS_IDLE_MS }
const WRITE_UNANSWERED = fail('timeout', 'no answer in time; read the instance to see if the request was applied')
const RUNNING_MAX = 2_048
/** Keeps a client with many streams from excluding the others. */
const RUNNING_PER_ADDRESS_MAX = 512

type ForwarderInit = Pick<
  HttpContext,
  'clock' | 'random' | 'log' | 'metrics' | 'settings' | 'registry' | 'readAccess' | 'pages' | 'authenticator'
> & {
  readonly signer: Signer
  /** Returns the URLs of the full nodes that serve requests. */
  readonly fullNodeUrls: () => readonly string[]
}

export class Forwarder {
  readonly #init: ForwarderInit
  readonly #connections = new Connections()
  readonly #statementOf: ReturnType<typeof statementWriter>
  /** Node to ask first: the one that answered last. Cursors and indexes are those of one node. */
  #current = ''
  readonly #running = new AddressCounts()
  readonly #streams = new Set<Relay>()

  constructor(init: ForwarderInit) {
    this.#init = init
    this.#statementOf = statementWriter(init.signer, init.clock)
  }

  async forward(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const rejection = this.#rejectionOf(request)
    if (rejection !== undefined) return sendFailure(reply, rejection)
    const statement = this.#statementOf(
      {
        principal: request.principal,
        address: ownAddress(request.raw, this.#init),
        isDenied: readDenial(this.#init, request, request.declared?.view) !== undefined,
      },
      request.declared?.cost === 'write',
    )
    const isCall = request.declared?.isCall?.(bodyText(request)) === true
    if (isCall)
      reply.raw.once(
        'close',
        this.#init.authenticator.watchRevocation(request.principal, () => reply.raw.destroy()),
      )
    const relay = new Relay({
      connections: this.#connections,
      urls: this.#urls(),
      forwarded: { ...forwardedRequest(request, statement), ...(isCall && AS_CALL) },
      unanswered: isCall ? CALL_BROKE : WRITE_UNANSWERED,
      log: this.#init.log,
    })
    this.#running.add(request.callerAddress, 1)
    if (!isCall && isEndless(request)) this.#streams.add(relay)
    reply.raw.once('close', () => {
      this.#running.add(request.callerAddress, -1)
      this.#streams.delete(relay)
      relay.abort()
    })
    const answer = await this.#firstAnswer(relay, isRead(request) && !isCall && !isEndless(request))
    if (!answer.ok) {
      // Otherwise, all writes would go to a node that does not answer.
      this.#current = relay.next ?? this.#current
      return sendFailure(reply, answer)
    }
    const { url, request: answered, response } = answer.value
    this.#current = url
    response.body.once('error', ({ name }) => {
      // A client that leaves causes an abort, and one that stops reading a timeout.
      if (name !== 'AbortError' && !reply.raw.writableNeedDrain && this.#current === url)
        this.#current = this.#urls()[1] ?? url
    })
    relay.abort(answered)
    this.#init.metrics.observe('forwarded_nodes', relay.asked)
    return reply.code(response.status).headers(responseHeaders(response.headers)).send(response.body)
  }

  /** Ends streams and blocking queries, which would delay a stop. */
  endStreams(): void {
    for (const relay of this.#streams) relay.abort()
  }

  stop(): void {
    this.#connections.close()
  }

  /** Asks a second node if the first one is slow. */
  async #firstAnswer(relay: Relay, hedged: boolean): Promise<Result<Answer>> {
    const attempts = [relay.ask()]
    let cancel = (): void => {}
    if (hedged) {
      const second = new Promise<void>((resolve) => {
        cancel = this.#init.clock.schedule(SLOW_MS, resolve)
      })
      attempts.push(second.then(() => relay.ask()))
    }
    try {
      return ok(await Promise.any(attempts))
    } catch {
      return relay.rejection()
    } finally {
      cancel()
    }
  }

  #rejectionOf({ headers, callerAddress, forwarded }: FastifyRequest): Failure | undefined {
    if (headers.via?.includes(VIA) === true || forwarded !== undefined)
      return fail('node_not_ready', 'passed on twice: http.public_url of a full node leads to an edge node')
    if (this.#running.total < RUNNING_MAX && this.#running.of(callerAddress) < RUNNING_PER_ADDRESS_MAX) return undefined
    return fail('overloaded', 'too many requests wait for full nodes; the request was not executed')
  }

  /** Returns the full nodes in the order to ask them. */
  #urls(): readonly string[] {
    const urls = this.#init.fullNodeUrls()
    // The random start distributes the edge nodes over the full nodes.
    const current = urls.indexOf(this.#current)
    const first = current >= 0 ? current : Math.floor(this.#init.random.next() * urls.length)
    return [...urls.slice(first), ...urls.slice(0, first)]
  }
}

/** Returns true for streams and blocking queries, which are slow by design. */
const isEndless = ({ declared, query }: FastifyRequest): boolean => {
  const endless = declared?.endless
  return endless === true || (endless !== undefined && endless.with in (query as object))
}

/** Returns true for requests that can run twice. */
const isRead = ({ declared }: FastifyRequest): boolean => declared?.cost !== 'write'

/** Removes the host of a full URL (RFC 9112 §3.2.2). A proxy of the full node would prefer it to the Host header. */
const pathOf = (url: string): string => url.replace(/^https?:\/\/.*?(?=\/)/i, '')

const forwardedRequest = (request: FastifyRequest, statement: string): ForwardedRequest => ({
  method: request.method,
  path: pathOf(request.raw.url ?? '/'),
  headers: requestHeaders(request.headers, { requestId: request.id, address: request.callerAddress, statement }),
  body: bodyText(request),
  isRepeatable: isRead(request),
  idleMs: isEndless(request) ? ENDLESS_IDLE_MS : IDLE_MS,
})
