/** What both ends of an HTTP/2 session have in common. */
import type { Http2Session, SessionOptions } from 'node:http2'
import type { Duplex } from 'node:stream'

/** Bytes that a call may have under way in one direction. A slow reader holds this much memory on each hop. */
export const STREAM_WINDOW_BYTES: number = 256 * 1024
/** Bytes that all calls together may have under way. Gossip never waits behind more. */
export const SESSION_WINDOW_BYTES: number = 1024 * 1024

/**
 * Bytes that a transport must take without pausing. Node.js stops reading while it writes, so two ends that both pause
 * within the window would wait for each other.
 */
export const READ_AHEAD_BYTES: number = 2 * SESSION_WINDOW_BYTES

export const SESSION_OPTIONS: SessionOptions & { readonly maxSessionInvalidFrames: number } = {
  settings: { initialWindowSize: STREAM_WINDOW_BYTES, enablePush: false, maxHeaderListSize: 128 * 1024 },
  // Node.js ends the whole session if one block of headers is too large to send. It must take all that can be received.
  maxSendHeaderBlockLength: 1024 * 1024,
  maxHeaderListPairs: 2_048,
  // In megabytes. The number of calls bounds the memory; the default would let a few slow readers block all calls.
  maxSessionMemory: 4_096,
  // Nodes pass on the requests of all callers in one session. The invalid ones of one caller must not end it.
  maxSessionInvalidFrames: 2 ** 31,
  peerMaxConcurrentStreams: 65_536,
}

/** Destroying a stream with an error resets it. One object saves a stack trace per call. */
export const RESET: Error = new Error('the stream was reset')

/** Listener for errors that the `close` event after them deals with. */
export const ignoreError = (): void => undefined

/**
 * Prepares a new stream: its errors are left to `close`, and its listeners are removed after that event. Node.js has the streams of
 * a session in a `Map`, which would keep each call in memory through them until the next full garbage collection (decision 014).
 */
export const adopt = <Stream extends Duplex>(stream: Stream): Stream =>
  stream.on('error', ignoreError).once('close', () => stream.removeAllListeners().on('error', ignoreError))

/** Ends session and transport together. A session that ends without an error would end its streams as if complete. */
export const bind = (session: Http2Session, transport: Duplex): void => {
  session.on('error', ignoreError)
  transport.on('error', ignoreError)
  session.once('connect', () => session.destroyed || session.setLocalWindowSize(SESSION_WINDOW_BYTES))
  session.once('close', () => transport.destroy())
  transport.prependOnceListener('close', () => session.destroy(new Error('the connection was lost')))
}
