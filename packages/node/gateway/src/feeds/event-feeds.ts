/**
 * Streams registry events to HTTP clients. Each stream has a bounded buffer. A slow client receives a gap event and is
 * disconnected; it can reconnect with the id of its last event. One shared timer writes the keep-alive comments.
 */

import type { ServerResponse } from 'node:http'
import type { Clock, Log, Metrics, Registry, RegistryEvent } from '@rollcall/core'
import { AddressCounts, rateLimited } from '@rollcall/http'
import type { Failure } from '@rollcall/protocol'
import { FEED_COMMENT_MS, type GatewaySettings } from '../settings.ts'
import { eventJson } from '../views/event-view.ts'
import { clusterJson } from '../views/node-view.ts'

interface FeedsInit {
  readonly registry: Registry
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly settings: GatewaySettings
}

/** Divisor of the feed limit: one address can use a quarter of the feeds. */
const ADDRESS_PART = 4
const RETRY_SECONDS = 30
/** Interval between cluster events. */
const CLUSTER_MS = 2_000

export interface FeedStart {
  /** Address of the client. */
  readonly address: string
  readonly since: string | undefined
  readonly requestId: string
  /** True if the client also receives cluster events. */
  readonly hasCluster: boolean
}

export class EventFeeds {
  readonly #init: FeedsInit
  readonly #feeds = new Set<EventFeed>()
  /** Open feeds, including activity sockets, which use the same amount of buffer memory. */
  readonly #open = new AddressCounts()
  #cancelTick: (() => void) | undefined
  #cancelCluster: (() => void) | undefined

  constructor(init: FeedsInit) {
    this.#init = init
  }

  /** Returns the failure for another subscriber from this address if a limit is reached. */
  limitFailure(address: string): Failure | undefined {
    const feedsMax = this.#init.settings.limits.eventFeeds
    const perAddressMax = Math.ceil(feedsMax / ADDRESS_PART)
    if (this.#open.total >= feedsMax)
      return rateLimited(`too many event subscribers (limit ${feedsMax})`, RETRY_SECONDS)
    if (this.#open.of(address) < perAddressMax) return undefined
    return rateLimited(`too many event subscribers from your address (limit ${perAddressMax})`, RETRY_SECONDS)
  }

  /** Counts a new (1) or closed (-1) subscription. Activity sockets call it themselves. */
  count(address: string, change: 1 | -1): void {
    this.#open.add(address, change)
  }

  /** Streams events to a response until either side closes it. The response headers must be written. */
  open(response: ServerResponse, start: FeedStart): void {
    const feed = new EventFeed(response, this.#init, start)
    this.#feeds.add(feed)
    this.count(start.address, 1)
    response.once('close', () => {
      feed.end()
      this.#feeds.delete(feed)
      this.count(start.address, -1)
    })
    feed.subscribe()
    this.#cancelTick ??= this.#init.clock.schedule(FEED_COMMENT_MS, () => this.#tick())
    if (!start.hasCluster) return
    feed.send(clusterMessage(this.#init.registry))
    this.#cancelCluster ??= this.#init.clock.schedule(CLUSTER_MS, () => this.#sendCluster())
  }

  end(): void {
    this.#cancelTick?.()
    this.#cancelTick = undefined
    this.#cancelCluster?.()
    this.#cancelCluster = undefined
    for (const feed of this.#feeds) feed.end()
  }

  /** Sends the cluster state to all clients that requested it. */
  #sendCluster(): void {
    this.#cancelCluster = undefined
    const readers = [...this.#feeds].filter((feed) => feed.hasCluster)
    if (readers.length === 0) return
    const message = clusterMessage(this.#init.registry)
    for (const reader of readers) reader.send(message)
    this.#cancelCluster = this.#init.clock.schedule(CLUSTER_MS, () => this.#sendCluster())
  }

  #tick(): void {
    this.#cancelTick = undefined
    for (const feed of this.#feeds) feed.sendComment()
    if (this.#feeds.size > 0) this.#cancelTick = this.#init.clock.schedule(FEED_COMMENT_MS, () => this.#tick())
  }
}

const clusterMessage = ({ cluster }: Registry): string =>
  `event: cluster\ndata: ${JSON.stringify(clusterJson(cluster))}\n\n`

let latest: { readonly event: RegistryEvent; readonly message: string } | undefined

/** Serializes an event once for all feeds, which receive it one after another. */
const messageOf = (event: RegistryEvent): string => {
  if (latest?.event !== event) {
    const message = `id: ${event.cursor}\nevent: ${event.type}\ndata: ${JSON.stringify(eventJson(event))}\n\n`
    latest = { event, message }
  }
  return latest.message
}

class EventFeed {
  readonly #response: ServerResponse
  readonly #init: FeedsInit
  readonly #start: FeedStart
  #unsubscribe: (() => void) | undefined
  #hasEnded = false

  constructor(response: ServerResponse, init: FeedsInit, start: FeedStart) {
    this.#response = response
    this.#init = init
    this.#start = start
    response.on('error', (error) => init.log.debug('event feed failed', { requestId: start.requestId, error }))
  }

  get hasCluster(): boolean {
    return this.#start.hasCluster && !this.#hasEnded
  }

  subscribe(): void {
    const { since } = this.#start
    this.#response.write(': connected\n\n')
    // An id without data is not an event. It lets a client that disconnects before the first event resume from here.
    if (since === undefined) this.#response.write(`id: ${this.#init.registry.events.cursor}\n\n`)
    const listener = (event: RegistryEvent): void => this.#write(event)
    this.#unsubscribe = this.#init.registry.events.subscribe(since === undefined ? { listener } : { since, listener })
    // `subscribe` delivers the first past events synchronously, which can close the feed.
    if (this.#hasEnded) this.#unsubscribe()
  }

  sendComment(): void {
    // The client did not even read the end of the stream, so the buffer is freed now.
    if (this.#hasEnded) this.#response.destroy()
    else this.#response.write(': beat\n\n')
  }

  end(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#unsubscribe?.()
    this.#response.end()
  }

  #write(event: RegistryEvent): void {
    this.send(messageOf(event))
  }

  /** Sends a message, or closes the feed if its client is too slow. */
  send(message: string): void {
    if (this.#hasEnded) return
    if (this.#response.writableLength > this.#init.settings.feedBufferBytesMax) {
      this.#dropSlowClient()
      return
    }
    this.#response.write(message)
  }

  #dropSlowClient(): void {
    this.#init.metrics.count('dropped_total', { queue: 'events', reason: 'slow_reader' })
    this.#init.log.info('event feed closed: slow client', { requestId: this.#start.requestId })
    // Omits the id, so that the client resumes after the last event it received.
    this.#response.write('event: gap\ndata: {"type":"gap","reason":"slow_reader"}\n\n')
    this.end()
  }
}
