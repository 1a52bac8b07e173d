/** Long-lived byte streams between two nodes. They share the connection with gossip. */
import { Duplex } from 'node:stream'
import type { Stream } from '@libp2p/interface'
import { type NodeId, parseNodeId } from '@rollcall/protocol'
import { connectionsTo } from './connections.ts'
import type { MeshNode } from './libp2p-node.ts'

const OPEN_TIMEOUT_MS = 5_000

/** Its users bound the bytes under way. A peer that sends more than `readAheadBytes` unread loses the stream. */
export class ByteStreams {
  readonly #node: MeshNode
  readonly #serves: (peer: NodeId) => boolean

  constructor(node: MeshNode, serves: (peer: NodeId) => boolean) {
    this.#serves = serves
    this.#node = node
  }

  /** Accepts the streams of peers from now on. Without it, peers learn that this node lacks the protocol. */
  accept(protocol: string, readAheadBytes: number, onStream: (stream: Duplex, peer: NodeId) => void): Promise<void> {
    return this.#node.handle(protocol, (stream, { remotePeer }) => {
      const peer = parseNodeId(remotePeer.toString())
      if (peer === undefined || !this.#serves(peer)) stream.abort(new Error('this node does not serve the peer'))
      else onStream(toDuplex(stream, readAheadBytes), peer)
    })
  }

  /** Never dials. Resolves with undefined if the peer accepts no streams. Rejects if it is unreachable. */
  async open(peer: NodeId, protocol: string, readAheadBytes: number): Promise<Duplex | undefined> {
    const connection = connectionsTo(this.#node, peer).at(-1)
    if (connection === undefined || !this.#serves(peer)) throw new Error(`no connection to ${peer}`)
    try {
      const stream = await connection.newStream(protocol, { signal: AbortSignal.timeout(OPEN_TIMEOUT_MS) })
      return toDuplex(stream, readAheadBytes)
    } catch (error) {
      if (error instanceof Error && error.name === 'UnsupportedProtocolError') return undefined
      throw error
    }
  }
}

/**
 * Yamux (8.0) answers every frame with an update of its window, which doubles the messages of a small call. This waits until a
 * quarter of the window is used. It relies on internals, and throws if those change.
 */
const batchWindowUpdates = (stream: Stream): void => {
  const [send, window]: unknown[] = ['sendWindowUpdate', 'recvWindowCapacity'].map((name) => Reflect.get(stream, name))
  if (typeof send !== 'function' || typeof window !== 'number')
    throw new Error('unsupported version of @libp2p/yamux: sendWindowUpdate not found')
  Reflect.set(stream, 'sendWindowUpdate', () => {
    if (Reflect.get(stream, 'recvWindowCapacity') <= 0.75 * Reflect.get(stream, 'recvWindow')) send.call(stream)
  })
}

const toDuplex = (stream: Stream, readAheadBytes: number): Duplex => {
  batchWindowUpdates(stream)
  const duplex = new Duplex({
    readableHighWaterMark: readAheadBytes,
    read: () => undefined,
    writev: (chunks, done) => {
      try {
        if (stream.send(Buffer.concat(chunks.map(({ chunk }) => chunk)))) return done()
      } catch (error) {
        return done(new Error('the stream is closed', { cause: error }))
      }
      // `onDrain` resolves at once from its second use on, and `drain` may come while bytes are left.
      if (stream.writeBufferLength === 0) done()
      else stream.addEventListener('idle', () => queueMicrotask(done), { once: true })
    },
    destroy: (error, done) => {
      stream.abort(error ?? new Error('closed by this node'))
      done(error)
    },
  })
  stream.addEventListener('message', ({ data }) => duplex.push(data.subarray()) || duplex.destroy())
  stream.addEventListener('remoteCloseWrite', () => duplex.destroy())
  stream.addEventListener('close', () => duplex.destroy())
  return duplex
}
