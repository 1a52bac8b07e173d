/** The lines with which the watcher answers one request of a node. */
import type { ServerHttp2Stream } from 'node:http2'
import { CALL_LIMITS } from '@rollcall/protocol'

/** A process cannot be slowed down for one caller, so the answer breaks if its caller is this far behind. */
const UNREAD_BYTES_MAX = 2 * CALL_LIMITS.resultBytesMax

export class Answer {
  readonly #stream: ServerHttp2Stream
  readonly #leaving = new AbortController()
  readonly #leave = (): void => this.#leaving.abort(new Error('the caller has canceled'))
  #drained: Promise<void> | undefined

  /** @param isEndless the stream would keep a tunnel open that has been replaced. Its client opens it again. */
  constructor(stream: ServerHttp2Stream, isEndless: boolean) {
    this.#stream = stream
    stream.respond({ ':status': 200 })
    const keepAlive = setInterval(() => {
      if (isEndless && stream.session?.closed === true) this.#leave()
      else this.writeUnlessBehind('\n')
    }, CALL_LIMITS.keepAliveMs)
    stream.once('close', this.#leave).once('close', () => clearInterval(keepAlive))
  }

  /** Aborts when the caller has left. */
  get signal(): AbortSignal {
    return this.#leaving.signal
  }

  /** Returns a promise while the caller does not read. */
  write(line: string): Promise<void> | undefined {
    const stream = this.#stream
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

  writeUnlessBehind(line: string): void {
    if (!this.#stream.writableNeedDrain) void this.write(line)
  }

  end(line = ''): void {
    this.#stream.off('close', this.#leave).end(line)
  }
}
