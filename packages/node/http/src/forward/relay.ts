/** One request on its way through an edge node. */

import type { Log } from '@rollcall/core'
import type { Answer as Response } from '@rollcall/outbound'
import { type Failure, fail, ok, type Result } from '@rollcall/protocol'
import type { Connections, ForwardedRequest } from './connections.ts'

export interface Answer {
  readonly url: string
  readonly request: AbortController
  readonly response: Response
}

interface RelayInit {
  readonly connections: Connections
  /** Full nodes in the order to ask them. */
  readonly urls: readonly string[]
  readonly forwarded: ForwardedRequest
  /** For a request that may have run and cannot be repeated. */
  readonly unanswered: Failure
  readonly log: Log
}

export class Relay {
  readonly #init: RelayInit
  /** Nodes not asked yet. */
  readonly #urls: string[]
  readonly #requests = new Set<AbortController>()
  #isAborted = false
  /** Latest response of a node that did not execute the request. */
  #rejection: Answer | undefined
  #failure: Failure = fail('node_not_ready', 'no full node can be reached; the request was not executed')

  constructor(init: RelayInit) {
    this.#init = init
    this.#urls = [...init.urls]
  }

  /** Number of nodes that received the request. */
  get asked(): number {
    return this.#requests.size
  }

  /** The next node to ask, if any is left. */
  get next(): string | undefined {
    return this.#urls[0]
  }

  /** Asks the remaining nodes in turn. Rejects if none of them answers. */
  async ask(): Promise<Answer> {
    const { connections, forwarded, log } = this.#init
    for (let url = this.#urls.shift(); url !== undefined; url = this.#urls.shift()) {
      const request = new AbortController()
      this.#requests.add(request)
      const outcome = await connections.send(url, forwarded, request.signal)
      if (outcome.kind === 'answered') return { url, request, response: outcome.response }
      if (outcome.kind === 'rejected') {
        this.#rejection = { url, request, response: outcome.response }
        continue
      }
      if (this.#isAborted && forwarded.isRepeatable) break
      if (!this.#isAborted)
        log.warn('full node did not answer', {
          url,
          requestId: forwarded.headers['x-request-id'],
          error: outcome.error,
        })
      if (!outcome.mayHaveRun || forwarded.isRepeatable) continue
      this.#rejection = undefined
      this.#failure = this.#init.unanswered
      break
    }
    throw new Error('no full node answered')
  }

  /** Returns the response to send if no node answered. */
  rejection(): Result<Answer> {
    return this.#rejection === undefined ? this.#failure : ok(this.#rejection)
  }

  /** Aborts all requests except `kept`. */
  abort(kept?: AbortController): void {
    this.#isAborted = true
    this.#urls.length = 0
    for (const request of this.#requests) if (request !== kept) request.abort()
  }
}
