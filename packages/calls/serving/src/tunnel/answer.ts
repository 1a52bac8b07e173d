/** The frames with which the watcher answers one request of a node. */
import type { Duplex } from 'node:stream'
import type { Clock } from '@rollcall/client'
import { CALL_LIMITS } from '@rollcall/protocol'

/** A process cannot be slowed down for one caller, so the answer breaks if its caller is this far behind. */
const UNREAD_BYTES_MAX = 2 * CALL_LIMITS.resultBytesMax

/**
 * An answer is buffered for this long, so that a quick call needs one message in the tunnel instead of four. Each message costs
 * the watcher and the nodes more than its bytes do.
 */
const HOLD_MS = 10
const HELD_CHARS_MAX = 16 * 1024

/** A request in the session of a tunnel. */
export interface RequestStream extends Duplex {
  /** It is closed once it takes no more requests. */
  readonly session: { readonly closed: boolean } | undefined
  respond(headers: { readonly ':status': number }): void
}

export class Answer {
  readonly #stream: RequestStream
  readonly #leaving = new AbortController()
  readonly #leave = (): void => this.#leaving.abort(new Error('the caller has canceled'))
  readonly #isEndless: boolean
  readonly #clock: Clock
  /** The lines so far, until the answer has begun. */
  #held: string | undefined = ''
  /** First ends the holding, and then keeps the stream alive. */
  #cancelTimer: () => void
  #drained: Promise<void> | undefined

  /** @param isEndless the stream would keep a tunnel open that has been replaced. Its client opens it again. */
  constructor(stream: RequestStream, clock: Clock, isEndless = false) {
    this.#clock = clock
    this.#stream = stream
    this.#isEndless = isEndless
    this.#cancelTimer = clock.schedule(HOLD_MS, () => this.#beginStream())
    stream.once('close', this.#leave).once('close', () => this.#cancelTimer())
  }

  /** Aborts when the caller has left. */
  get signal(): AbortSignal {
    return this.#leaving.signal
  }

  /** Returns a promise while the caller does not read. */
  write(line: string): Promise<void> | undefined {
    const stream = this.#stream
    if (this.#held !== undefined && this.#held.length + line.length <= HELD_CHARS_MAX) {
      this.#held += line
      return undefined
    }
    if (this.#held !== undefined) void this.#beginStream()
    if (stream.writableLength > UNREAD_BYTES_MAX) stream.destroy(new Error('the caller does not read'))
    if (!stream.writable || stream.write(line)) return undefined
    this.#drained ??= new Promise((resolve) => {
      const done = (): void => {
        stream.off('drain', done).off('close', done)
        this.#drained = undefined
        resolve()
      }
      stream.on('drain', done).on('close', done)
    })
    return this.#drained
  }

  writeUnlessBehind(line: string): undefined {
    if (!this.#stream.writableNeedDrain) void this.write(line)
  }

  end(line = ''): void {
    const held = this.#sendHead()
    this.#stream.off('close', this.#leave).end(held + line)
  }

  #beginStream(): Promise<void> | undefined {
    const held = this.#sendHead()
    if (this.#stream.destroyed) return undefined
    const keepAlive = (): void => {
      this.#cancelTimer = this.#clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
      if (this.#isEndless && this.#stream.session?.closed === true) this.#leave()
      else this.writeUnlessBehind('\n')
    }
    this.#cancelTimer = this.#clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
    return held === '' ? undefined : this.write(held)
  }

  /** Sends the head unless that was done, and returns the lines that have waited for it. */
  #sendHead(): string {
    const [stream, held] = [this.#stream, this.#held]
    this.#cancelTimer()
    this.#held = undefined
    if (held !== undefined && !stream.destroyed && !stream.closed) stream.respond({ ':status': 200 })
    return held ?? ''
  }
}
