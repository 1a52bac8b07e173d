import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import type { Clock } from '@rollcall/core'

/** Stream with requests of a peer, and its current deadline. */
export class InboundStream {
  readonly stream: Stream
  readonly #clock: Clock
  readonly #onFinished: () => void
  readonly #gone = new AbortController()
  readonly #late = new AbortController()
  #cancel: () => void = () => undefined
  #isDone = false

  /** `onFinished` is called once the stream is closed and `done` was called. */
  constructor(init: { readonly stream: Stream; readonly clock: Clock; readonly onFinished: () => void }) {
    this.stream = init.stream
    this.#clock = init.clock
    this.#onFinished = init.onFinished
    this.stream.addEventListener('close', ({ error }) => {
      this.#gone.abort(error ?? new Error('the peer closed the stream'))
      this.#finishIfDone()
    })
  }

  /** Aborts when either side closes the stream. */
  get gone(): AbortSignal {
    return this.#gone.signal
  }

  /** Aborts when the deadline has passed. */
  get late(): AbortSignal {
    return this.#late.signal
  }

  /** Aborts the stream after `ms`. Replaces the previous deadline. */
  endAfter(ms: number, why: string): void {
    this.#cancel()
    this.#cancel = this.#clock.schedule(ms, () => this.end(new Error(why)))
  }

  end(error: Error): void {
    this.#cancel()
    this.#late.abort(error)
    this.stream.abort(error)
  }

  /** Marks the stream as no longer in use. If the peer keeps it open, the last deadline ends it. */
  done(): void {
    this.#isDone = true
    this.#finishIfDone()
  }

  /**
   * Resolves with true once another request arrives, and with false if the stream ends. The stream is then paused with
   * the first bytes still in it. A queued request is not read, so its sender stops after the first window of 256 KiB.
   */
  hasRequest(): Promise<boolean> {
    const { stream } = this
    return new Promise((resolve) => {
      const settle = (hasNext: boolean): void => {
        stream.removeEventListener('message', onMessage)
        stream.removeEventListener('remoteCloseWrite', onEnd)
        stream.removeEventListener('close', onEnd)
        resolve(hasNext)
      }
      const onMessage = ({ data }: StreamMessageEvent): void => {
        stream.pause()
        stream.unshift(data)
        settle(true)
      }
      const onEnd = (): void => settle(false)
      stream.addEventListener('message', onMessage)
      stream.addEventListener('remoteCloseWrite', onEnd)
      stream.addEventListener('close', onEnd)
      const isOpen = stream.status === 'open' && stream.remoteWriteStatus === 'writable'
      if (!isOpen && stream.readBufferLength === 0) settle(false)
    })
  }

  #finishIfDone(): void {
    if (!this.#isDone || this.stream.status === 'open') return
    this.#cancel()
    this.#onFinished()
  }
}
