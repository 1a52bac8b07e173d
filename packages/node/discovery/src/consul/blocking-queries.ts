import type { ServerResponse } from 'node:http'
import { AddressCounts, rateLimited } from '@rollcall/http'
import type { RouteContext } from '@rollcall/module'
import type { Failure } from '@rollcall/protocol'
import type { ServiceCatalog } from '../instances/catalog.ts'

/** Maximum number of waiting requests. */
export const QUERIES_MAX = 4_096
/** Maximum number of waiting requests per address. Prometheus waits for each service separately. */
export const QUERIES_PER_ADDRESS_MAX = 1_024
const RETRY_SECONDS = 30
/** Time between a change and its answer, so that one answer contains several changes. */
const PAUSE_MS = 100
/** Additional time per entry of the answer. Bounds the work for clients that wait for long answers. */
const PAUSE_PER_ENTRY_MS = 0.05

type QueriesContext = Pick<RouteContext, 'clock' | 'random' | 'metrics'>

export interface BlockingQuery {
  readonly catalog: ServiceCatalog
  readonly service: string
  /** Index of the answer that the client has. */
  readonly index: number
  readonly waitMs: number
  /** Address of the client. */
  readonly address: string
  readonly response: ServerResponse
}

/** Requests that are answered when a service changes, as in Consul. */
export class BlockingQueries {
  readonly #context: QueriesContext
  readonly #counts = new AddressCounts()
  /** Functions that end the waiting requests. */
  readonly #waiting = new Set<() => void>()
  #hasEnded = false

  constructor(context: QueriesContext) {
    this.#context = context
  }

  /**
   * Resolves after a change of the service, after `waitMs`, or when the client disconnects. Returns a failure if too many
   * requests wait.
   */
  async wait(query: BlockingQuery): Promise<Failure | undefined> {
    const { address, response } = query
    if (response.closed || this.#hasEnded) return undefined
    if (this.#counts.total >= QUERIES_MAX) return this.#rejection(`too many waiting requests (limit ${QUERIES_MAX})`)
    if (this.#counts.of(address) >= QUERIES_PER_ADDRESS_MAX)
      return this.#rejection(`too many waiting requests from your address (limit ${QUERIES_PER_ADDRESS_MAX})`)
    this.#counts.add(address, 1)
    await this.#change(query)
    this.#counts.add(address, -1)
    return undefined
  }

  /** Ends all waiting requests. Later ones do not wait. */
  end(): void {
    this.#hasEnded = true
    for (const end of this.#waiting) end()
  }

  #rejection(reason: string): Failure {
    this.#context.metrics.count('dropped_total', { queue: 'http', reason: 'waiting' })
    return rateLimited(reason, RETRY_SECONDS)
  }

  #change({ catalog, service, index, waitMs, response }: BlockingQuery): Promise<void> {
    const { clock, random } = this.#context
    const pauseMs = PAUSE_MS + PAUSE_PER_ENTRY_MS * catalog.sizeOf(service)
    // Consul also adds up to a sixteenth, so that clients that started together do not return together.
    const limitMs = waitMs * (1 + random.next() / 16)
    return new Promise((resolve) => {
      const end = (): void => {
        cancel()
        unsubscribe()
        response.off('close', end)
        this.#waiting.delete(end)
        resolve()
      }
      const pause = (): void => {
        cancel()
        cancel = clock.schedule(pauseMs, end)
      }
      const isCurrent = index === catalog.indexOf(service)
      let cancel = clock.schedule(isCurrent ? limitMs : pauseMs, end)
      const unsubscribe = isCurrent ? catalog.onceChanged(service, pause) : () => {}
      response.once('close', end)
      this.#waiting.add(end)
    })
  }
}
