/**
 * Carries the calls between a node and a watcher as plain messages of their WebSocket. Such a call has a path and a body, and its
 * answer only a body, so HTTP/2 would add nothing but its cost (decision 022). The windows are the same.
 */
import type { OutgoingHttpHeaders } from 'node:http'
import { ShortLivedMap } from '@rollcall/utils'
import type { WebSocket } from 'ws'
import { SESSION_WINDOW_BYTES } from '../session.ts'
import { MESSAGE_BYTES_MAX } from '../socket-stream.ts'
import { FLAG, type Frame, frameAt, HEAD_BYTES, headOf, PATH_BYTES_MAX, SESSION } from './frames.ts'
import { type Carrier, PlainStream } from './stream.ts'

const ID_MAX = 2 ** 31 - 1
const LINE_FEED = 10

abstract class PlainSession implements Carrier {
  closed = false
  protected readonly socket: WebSocket
  protected readonly streams: ShortLivedMap<number, PlainStream> = new ShortLivedMap()
  /** Streams that wait for room in the window of the session. They take turns, so that a large result holds up no small one. */
  readonly #blocked = new Set<PlainStream>()
  #room = SESSION_WINDOW_BYTES
  #unconfirmedBytes = 0
  /** The frames of this iteration of the event loop. They share a message, because each message costs a system call. */
  #pending: Buffer[] = []
  #pendingBytes = 0

  constructor(socket: WebSocket) {
    this.socket = socket
    socket.on('message', (data, isBinary) => isBinary && !this.#read(data as Buffer) && this.destroy())
    socket.once('close', () => this.destroy())
  }

  /** Breaks the running calls. */
  destroy(): void {
    this.closed = true
    this.socket.terminate()
    for (const stream of this.streams.values()) stream.abandon()
  }

  roomFor(stream: PlainStream): number {
    if (this.#room <= 0) this.#blocked.add(stream)
    return Math.max(0, this.#room)
  }

  write(id: number, flags: number, data: readonly Buffer[]): void {
    const length = data.reduce((sum, piece) => sum + piece.length, 0)
    this.#room -= length
    this.#queue(headOf(id, flags, length), data, length)
  }

  grant(id: number, bytes: number): void {
    this.#queue(headOf(id, FLAG.credit, bytes), [], 0)
  }

  forget(stream: PlainStream): void {
    this.streams.delete(stream.id)
    this.#blocked.delete(stream)
  }

  /** Takes a frame for no open stream. It may be late for one that was reset. Returns false if it breaks the protocol. */
  protected abstract onOther(frame: Frame): boolean

  protected readonly flush = (): void => {
    const [pieces, bytes] = [this.#pending, this.#pendingBytes]
    if (bytes === 0) return
    this.#pending = []
    this.#pendingBytes = 0
    if (this.socket.readyState === this.socket.OPEN) this.socket.send(Buffer.concat(pieces, bytes))
  }

  #queue(head: Buffer, data: readonly Buffer[], length: number): void {
    if (this.#pendingBytes === 0) setImmediate(this.flush)
    if (this.#pendingBytes + HEAD_BYTES + length > MESSAGE_BYTES_MAX) this.flush()
    this.#pending.push(head, ...data)
    this.#pendingBytes += HEAD_BYTES + length
  }

  #read(message: Buffer): boolean {
    for (let at = 0; at < message.length;) {
      const frame = frameAt(message, at)
      if (frame === undefined || !this.#take(frame)) return false
      at += HEAD_BYTES + frame.data.length
      this.#unconfirmedBytes += frame.data.length
    }
    // Also for bytes that nobody has read yet. The window of their stream bounds those.
    if (this.#unconfirmedBytes < SESSION_WINDOW_BYTES / 4) return true
    this.grant(SESSION, this.#unconfirmedBytes)
    this.#unconfirmedBytes = 0
    return true
  }

  #take(frame: Frame): boolean {
    if (frame.id !== SESSION || frame.flags !== FLAG.credit)
      return this.streams.get(frame.id)?.receive(frame) ?? this.onOther(frame)
    this.#room += frame.length
    for (const stream of this.#blocked) {
      if (this.#room <= 0) break
      this.#blocked.delete(stream)
      if (stream.flush()) this.#blocked.add(stream)
    }
    return true
  }
}

/** The end of the node. It also closes the socket, because only it knows when no request is under way. */
export class PlainSender extends PlainSession {
  #onClosing: (() => void) | undefined
  #lastId = 0

  /** `onClosing` is called once, when the session takes no more requests. Running ones may still complete. */
  constructor(socket: WebSocket, onClosing: () => void) {
    super(socket)
    this.#onClosing = onClosing
  }

  /** Returns undefined if the session is closing. Nothing was sent then. @throws TypeError for an invalid path. */
  send(headers: OutgoingHttpHeaders, hasBody: boolean): PlainStream | undefined {
    const path = String(headers[':path'])
    if (Buffer.byteLength(path) > PATH_BYTES_MAX || path.includes('\n')) throw new TypeError('invalid path')
    if (this.closed || this.socket.readyState !== this.socket.OPEN) return undefined
    do this.#lastId = (this.#lastId % ID_MAX) + 1
    while (this.streams.get(this.#lastId) !== undefined)
    const stream = new PlainStream(this, this.#lastId, path)
    this.streams.set(stream.id, stream)
    return hasBody ? stream : stream.end()
  }

  cancel(stream: PlainStream): void {
    stream.destroy()
  }

  override destroy(): void {
    super.destroy()
    this.#takeNoMore()
  }

  override forget(stream: PlainStream): void {
    super.forget(stream)
    this.#closeIfDone()
  }

  protected onOther({ flags }: Frame): boolean {
    if (flags === FLAG.closing) this.#takeNoMore()
    return true
  }

  #takeNoMore(): void {
    const onClosing = this.#onClosing
    this.#onClosing = undefined
    this.closed = true
    onClosing?.()
    this.#closeIfDone()
  }

  #closeIfDone(): void {
    if (!this.closed || this.streams.size > 0) return
    this.flush()
    this.socket.close(1000)
  }
}

export type OnPlainRequest = (stream: PlainStream, headers: { readonly ':path': string }) => void

/** The end of the watcher. */
export class PlainReceiver extends PlainSession {
  readonly #onRequest: OnPlainRequest

  constructor(socket: WebSocket, onRequest: OnPlainRequest) {
    super(socket)
    this.#onRequest = onRequest
  }

  /** Asks the node for no more requests. Those that are under way are still answered. */
  close(): void {
    this.closed = true
    this.write(SESSION, FLAG.closing, [])
  }

  protected onOther({ id, flags, length, data }: Frame): boolean {
    if ((flags & FLAG.open) === 0) return true
    const end = data.indexOf(LINE_FEED)
    if (end === -1 || id === SESSION) return false
    const stream = new PlainStream(this, id)
    this.streams.set(id, stream)
    this.#onRequest(stream, { ':path': data.toString('utf8', 0, end) })
    return stream.receive({ id, flags, length, data: data.subarray(end + 1) })
  }
}
