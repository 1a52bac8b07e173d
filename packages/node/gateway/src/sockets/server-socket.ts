/**
 * Common base of all server-side sockets: registration in the socket table, limits on received frames and buffered
 * output, idle detection and closing.
 */
import type { Clock, Log, Metrics, Random, Registry } from '@rollcall/core'
import type { RequestLimits } from '@rollcall/http'
import { CLOSE_CODES, type CloseReason } from '@rollcall/protocol'
import type { RawData } from 'ws'
import type { ActivityBus } from '../activity/activity-bus.ts'
import type { Lookup } from '../lookup.ts'
import type { GatewaySettings } from '../settings.ts'
import type { GatewaySocket } from './gateway-socket.ts'
import type { SocketKind, SocketTable } from './socket-table.ts'
import { PINGS_MAX, type Sweeper, type SweepLimits } from './sweeper.ts'

export interface SocketContext {
  readonly registry: Registry
  readonly activity: ActivityBus
  readonly lookup: Lookup
  readonly settings: GatewaySettings
  readonly limits: RequestLimits
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly metrics: Metrics
  readonly table: SocketTable
  readonly sweeper: Sweeper
}

/** Identifies the client of a socket. */
export interface Caller {
  readonly address: string
  readonly requestId: string
}

export abstract class ServerSocket {
  readonly kind: SocketKind
  readonly address: string
  readonly requestId: string
  protected readonly context: SocketContext
  readonly #ws: GatewaySocket
  #isOpen = true
  #lastActiveSweep: number
  #pings = 0
  #tokens: number
  #refilledMs: number
  /** Number of rate-limited frames since the bucket was last full. */
  #overLimit = 0

  constructor(kind: SocketKind, ws: GatewaySocket, caller: Caller, context: SocketContext) {
    this.kind = kind
    this.address = caller.address
    this.requestId = caller.requestId
    this.context = context
    this.#ws = ws
    this.#lastActiveSweep = context.sweeper.sweeps
    this.#tokens = context.settings.framesBurst
    this.#refilledMs = context.clock.monotonicMs()
    context.table.add(this)
    ws.onClosing = (reason) => this.#closing(reason)
    ws.on('message', (data, isBinary) => this.#onFrame(data, isBinary))
    ws.on('ping', () => this.#recordActivity())
    ws.on('pong', () => {
      this.#recordActivity()
      this.onPong()
    })
    ws.on('error', (error) => context.log.debug('socket failed', { requestId: this.requestId, reason: error.message }))
    ws.on('close', () => this.#closed())
  }

  /** Returns false as soon as either side starts to close the socket. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Closes the socket with the code of this reason, unless it is already closing. */
  close(reason: CloseReason): void {
    this.#ws.closeAs(reason)
  }

  /** Terminates the connection without a closing handshake. */
  terminate(): void {
    this.#ws.terminate()
  }

  /** Checks the idle limits. Called on every sweep. */
  onSweep(sweep: number, limits: SweepLimits): void {
    if (!this.#isOpen) return
    const silence = sweep - this.#lastActiveSweep
    if (silence >= limits.idle) this.close('idle')
    else if (silence >= limits.ping * (this.#pings + 1)) this.#pingOrClose()
  }

  /** Handles a text frame. An exception is passed to the error handler and does not close the socket. */
  protected abstract onText(text: string): void
  /** Called when a frame was dropped by the rate limit. */
  protected abstract onOverLimit(): void
  /** Called when a binary frame was dropped. */
  protected abstract onBinary(): void
  /** Called when a frame handler threw. */
  protected abstract onError(error: unknown): void
  /** Called once when the socket starts to close. */
  protected abstract onEnd(): void

  protected onPong(): void {}

  protected ping(): void {
    this.#ws.ping()
  }

  /** Number of the sweep after which the client last sent anything. */
  protected get lastActiveSweep(): number {
    return this.#lastActiveSweep
  }

  protected send(frame: object): void {
    this.sendText(JSON.stringify(frame))
  }

  /** Sends a frame, unless the socket is closing. Closes the socket if its client does not read. */
  protected sendText(frame: string): void {
    const ws = this.#ws
    if (!this.#isOpen || ws.readyState !== ws.OPEN) return
    if (ws.bufferedAmount > this.context.settings.sendBufferBytesMax) {
      this.context.metrics.count('dropped_total', { queue: 'socket_out', reason: 'slow_reader' })
      this.close('rate_limited')
      return
    }
    ws.send(frame)
  }

  #onFrame(data: RawData, isBinary: boolean): void {
    this.#recordActivity()
    if (!this.#isOpen) {
      // The frame was in flight when the close started. The close frame implies that later frames were not processed.
      this.context.metrics.count('dropped_total', { queue: 'socket_in', reason: 'closing' })
      return
    }
    try {
      if (!this.#takeToken()) this.#onLimited()
      else if (isBinary) this.onBinary()
      else this.onText(data.toString())
    } catch (error) {
      this.onError(error)
    }
  }

  #recordActivity(): void {
    this.#lastActiveSweep = this.context.sweeper.sweeps
    this.#pings = 0
  }

  #takeToken(): boolean {
    if (this.#tokens < 1) this.#refill()
    if (this.#tokens < 1) return false
    this.#tokens--
    return true
  }

  // Refills only an empty bucket, which saves reading the clock for most frames. A bucket that was full for a while can
  // therefore admit up to two bursts in a row.
  #refill(): void {
    const {
      framesBurst,
      limits: { framesPerSecondPerSocket: framesPerSecond },
    } = this.context.settings
    const nowMs = this.context.clock.monotonicMs()
    this.#tokens += ((nowMs - this.#refilledMs) * framesPerSecond) / 1000
    this.#refilledMs = nowMs
    if (this.#tokens >= framesBurst) {
      this.#tokens = framesBurst
      this.#overLimit = 0
    }
  }

  #onLimited(): void {
    this.onOverLimit()
    // The client keeps sending although a whole burst was already dropped.
    if (++this.#overLimit > this.context.settings.framesBurst) this.close('rate_limited')
  }

  #pingOrClose(): void {
    if (this.#pings >= PINGS_MAX) this.close('idle')
    else {
      this.#pings++
      this.#ws.ping()
    }
  }

  #closing(reason: CloseReason): void {
    const { metrics, log } = this.context
    metrics.count('session_closes_total', { code: String(CLOSE_CODES[reason].code) })
    log.debug('socket closed', { requestId: this.requestId, kind: this.kind, address: this.address, reason })
    this.#finish()
  }

  #closed(): void {
    this.#finish()
    this.context.table.delete(this)
  }

  #finish(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.onEnd()
  }
}
