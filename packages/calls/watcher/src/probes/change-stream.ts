/** The stream in which the session of a check hears of changed tools. */
import { EndpointFault, pause, systemClock } from '@rollcall/client'
import { isToolsChange, type McpClient, type StreamEnd, type StreamListener } from '@rollcall/upstream'
import type { Streams } from './types.ts'

/** The client opens an ended stream again after a second, and each opening costs a listing. */
const SHORT_LIFE_MS = 5_000
const SHORT_LIVES_MAX = 3
const SUBSCRIBE_MS = 2_000

export class ChangeStream implements StreamListener {
  readonly client: McpClient
  readonly #streams: Streams | undefined
  /** Aborts when the listing may begin. */
  readonly #subscribing = new AbortController()
  #isWanted = false
  #wasOpen: boolean
  #wasEndedByServer = false
  #isKept = false
  #openedAtMs = 0
  #shortLives = 0

  constructor(client: McpClient, streams: Streams | undefined) {
    this.client = client
    this.#streams = streams
    this.#wasOpen = client.channel.isPipe
  }

  /** Call it before the first listing. Without the subscription, the refresh still finds changes. */
  async subscribe(): Promise<void> {
    const { client } = this
    const { ended, isPipe, isStateful } = client.channel
    const release = client.announces('tools') && !ended.aborted ? this.#streams?.take() : undefined
    if (release === undefined) return
    this.#isWanted = true
    ended.addEventListener('abort', () => {
      release()
      // A running server that ends a session may have given it to a user, whom a new handshake would throw out.
      const mayHarm = isPipe ? ended.reason instanceof EndpointFault : isStateful && this.#wasEndedByServer
      if (this.#isKept && this.#wasOpen) this.#streams?.onLoss(!mayHarm)
    })
    client.listeners.add((message) => isToolsChange(message) && this.#streams?.onChange())
    client.listen(this)
    if (client.greeting.isStateless) await pause(systemClock, SUBSCRIBE_MS, this.#subscribing.signal)
    this.#subscribing.abort()
  }

  onOpen(): void {
    this.#wasOpen = true
    this.#openedAtMs = performance.now()
    // Reports from before are lost.
    if (this.#subscribing.signal.aborted) this.#streams?.onChange()
    this.#subscribing.abort()
  }

  onEnd(end: StreamEnd): boolean {
    if (end !== 'refused') this.#wasEndedByServer = end === 'closed'
    if ((end === 'closed' || end === 'broken') && !this.client.greeting.isStateless) {
      // The end of the stream is often the first sign that the server has ended.
      this.#streams?.onLoss(false)
      this.#shortLives = performance.now() - this.#openedAtMs < SHORT_LIFE_MS ? this.#shortLives + 1 : 0
      if (this.#shortLives < SHORT_LIVES_MAX) return true
      // Such a server has no stream to lose. The refresh finds its changes.
      this.#wasOpen = false
    }
    this.#isWanted = false
    this.#subscribing.abort()
    if (this.#isKept) void this.client.channel.close()
    return false
  }

  /** Says whether the session now waits for reports, between two readings. Returns false if it has nothing to wait for. */
  keep(isKept: boolean): boolean {
    this.#isKept = isKept && this.#isWanted && !this.client.channel.ended.aborted
    return this.#isKept
  }
}
