/** The stream in which one connection to an MCP server hears of changed tools. */
import { untilAborted } from '../channels/channel.ts'
import { reportsChanges, subscribe } from './mcp-client.ts'
import type { Connection, StreamListener } from './mcp-http.ts'
import type { Streams } from './types.ts'

/** The client opens an ended stream again after a second, and each opening costs a listing. */
const SHORT_LIFE_MS = 5_000
const SHORT_LIVES_MAX = 3

export class ChangeStream implements StreamListener {
  readonly #streams: Streams | undefined
  readonly #connection: () => Connection
  #release: (() => void) | undefined
  #isAsked = false
  #wasOpen = false
  #isRefused = false
  #wasEndedByServer = false
  #isListing = false
  #isKept = false
  #openedAtMs = 0
  #shortLives = 0

  constructor(streams: Streams | undefined, connection: () => Connection) {
    this.#streams = streams
    this.#connection = connection
  }

  get #isWanted(): boolean {
    return this.#release !== undefined && !this.#isRefused
  }

  wantsStream(): boolean {
    if (!this.#isAsked && !this.#connection().signal.aborted && reportsChanges(this.#connection().client))
      this.#release = this.#streams?.take()
    this.#isAsked = true
    return this.#isWanted
  }

  /** Call it before the first listing. Without the subscription, the refresh still finds changes. */
  async subscribe(): Promise<void> {
    const { client, signal, end } = this.#connection()
    if (this.wantsStream()) {
      const onChange = (): void => this.#streams?.onChange()
      const [subscribed] = await Promise.allSettled([untilAborted(signal, subscribe(client, onChange, end))])
      if (subscribed.status === 'rejected') this.#isRefused = true
      else if (client.getProtocolEra() === 'modern') this.#wasOpen = true
    }
    this.#isListing = true
  }

  onOpen(): void {
    this.#wasOpen = true
    this.#openedAtMs = performance.now()
    // Reports from before are lost.
    if (this.#isListing) this.#streams?.onChange()
  }

  onClose(isClean: boolean): void {
    this.#wasEndedByServer = isClean
    // The end of the stream is often the first sign that the server has ended.
    if (this.#isWanted) this.#streams?.onLoss(false)
    this.#shortLives = performance.now() - this.#openedAtMs < SHORT_LIFE_MS ? this.#shortLives + 1 : 0
    if (this.#shortLives < SHORT_LIVES_MAX) return
    // Such a server has no stream to lose. The refresh finds its changes.
    this.#wasOpen = false
    this.onRefusal(undefined)
  }

  onRefusal(status: number | undefined): void {
    this.#isRefused = true
    if (status === undefined || status >= 500) this.#wasEndedByServer = false
    if (this.#isKept) this.#connection().end()
  }

  /** Says whether the connection now waits for reports, between two readings. Returns false if it has nothing to wait for. */
  keep(isKept: boolean): boolean {
    this.#isKept = isKept && this.#isWanted && !this.#connection().signal.aborted
    return this.#isKept
  }

  onEnd(): void {
    this.#release?.()
    this.#release = undefined
    // A running server that ends a session may have given it to a user, whom a new handshake would throw out.
    const mayHarm = this.#connection().hasSession && this.#wasEndedByServer
    if (this.#isKept && this.#wasOpen) this.#streams?.onLoss(!mayHarm)
  }
}
