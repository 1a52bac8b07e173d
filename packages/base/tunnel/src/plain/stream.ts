/** One request and its answer in a plain session. */
import { Duplex } from 'node:stream'
import { ignoreError, STREAM_WINDOW_BYTES } from '../session.ts'
import { DATA_BYTES_MAX, FLAG, type Frame } from './frames.ts'

/** What a stream needs of its session. */
export interface Carrier {
  /** True once the session takes no more requests. */
  readonly closed: boolean
  /** Returns how many bytes may be sent now. After 0, the session calls `flush` of this stream when there is room again. */
  roomFor(stream: PlainStream): number
  write(id: number, flags: number, data: readonly Buffer[]): void
  grant(id: number, bytes: number): void
  forget(stream: PlainStream): void
}

/** Watchers report their failures in the body. */
const HEAD = { ':status': 200 } as const

/** Has the members of an HTTP/2 stream that calls use. It emits `end` only if the other side has ended it, and else only `close`. */
export class PlainStream extends Duplex {
  readonly id: number
  readonly session: Carrier
  /** The first line of a request, until it has left with the first bytes of the body. */
  #opening: Buffer | undefined
  #awaitsAnswer: boolean
  #unsent: Buffer[] = []
  /** Of the write that is being sent. */
  #writeBytes = 0
  #onSent: (() => void) | undefined
  #room = STREAM_WINDOW_BYTES
  #unconfirmedBytes = 0
  #isEnding = false
  #hasSentEnd = false
  #hasGotEnd = false
  #isForgotten = false

  /** @param path makes it the stream of the side that asks. */
  constructor(session: Carrier, id: number, path?: string) {
    super()
    this.session = session
    this.id = id
    this.#opening = path === undefined ? undefined : Buffer.from(`${path}\n`)
    this.#awaitsAnswer = path !== undefined
    this.on('error', ignoreError)
  }

  /** An answer begins with its first byte. */
  respond(): void {}

  /** Returns false if the other side has broken the protocol. */
  receive({ flags, length, data }: Frame): boolean {
    if (flags & FLAG.reset) {
      this.abandon()
      return true
    }
    if (flags & FLAG.credit) {
      this.#room += length
      while (this.flush());
      return true
    }
    this.#unconfirmedBytes += data.length
    if (this.#hasGotEnd || this.#unconfirmedBytes > STREAM_WINDOW_BYTES) return false
    this.#hasGotEnd = (flags & FLAG.end) !== 0
    this.#forgetIfComplete()
    if (this.#awaitsAnswer) {
      this.#awaitsAnswer = false
      this.emit('response', HEAD)
    }
    if (data.length > 0) this.push(data)
    if (this.#hasGotEnd) this.push(null)
    return true
  }

  /** Breaks the stream without telling the other side. */
  abandon(): void {
    this.#forget()
    this.destroy()
  }

  /** Sends one frame if it can, and returns true if it has more to send. */
  flush(): boolean {
    const onSent = this.#onSent
    if (onSent === undefined || this.#room === 0 || this.#isForgotten) return false
    const room = Math.min(this.#room, DATA_BYTES_MAX, this.session.roomFor(this))
    if (room === 0) return false
    const [data, bytes] = takeBytes(this.#unsent, room)
    const isDone = this.#unsent.length === 0
    this.#room -= bytes
    // The end leaves with the last bytes, unless further writes wait behind this one.
    this.#send(data, isDone && this.#isEnding && this.writableLength === this.#writeBytes)
    if (!isDone) return true
    this.#onSent = undefined
    onSent()
    return false
  }

  /** Node.js writes the last chunk before it sets `writableEnded`, and the end would then need a frame of its own. */
  override end(...args: unknown[]): this {
    this.cork()
    this.#isEnding = true
    return super.end(...(args as []))
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: () => void): void {
    this.#unsent = chunks.map(({ chunk }) => chunk)
    this.#writeBytes = this.#unsent.reduce((sum, chunk) => sum + chunk.length, 0)
    // The end may already have left with the write before an empty one.
    if (this.#writeBytes === 0) return done()
    this.#onSent = done
    while (this.flush());
  }

  override _final(done: () => void): void {
    if (!this.#hasSentEnd && !this.#isForgotten) this.#send([], true)
    done()
  }

  override _read(): void {
    if (this.#unconfirmedBytes < STREAM_WINDOW_BYTES / 2 || this.#hasGotEnd) return
    this.session.grant(this.id, this.#unconfirmedBytes)
    this.#unconfirmedBytes = 0
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.#isForgotten && this.#opening === undefined) this.session.write(this.id, FLAG.reset, [])
    this.#forget()
    done(error)
  }

  #send(data: readonly Buffer[], isLast: boolean): void {
    const opening = this.#opening
    this.#opening = undefined
    this.#hasSentEnd = isLast
    this.session.write(
      this.id,
      (opening ? FLAG.open : 0) | (isLast ? FLAG.end : 0),
      opening ? [opening, ...data] : data,
    )
    this.#forgetIfComplete()
  }

  #forgetIfComplete(): void {
    if (this.#hasSentEnd && this.#hasGotEnd) this.#forget()
  }

  #forget(): void {
    if (!this.#isForgotten) this.session.forget(this)
    this.#isForgotten = true
  }
}

/** Removes up to `max` bytes from the start of the chunks, and returns them with their number. */
const takeBytes = (chunks: Buffer[], max: number): [Buffer[], number] => {
  const taken: Buffer[] = []
  let bytes = 0
  for (let chunk = chunks.shift(); chunk !== undefined; chunk = chunks.shift()) {
    if (chunk.length > max - bytes) {
      chunks.unshift(chunk.subarray(max - bytes))
      return [[...taken, chunk.subarray(0, max - bytes)], max]
    }
    taken.push(chunk)
    bytes += chunk.length
  }
  return [taken, bytes]
}
