import { type Stream, StreamBufferError } from '@libp2p/interface'
import {
  InvalidDataLengthError,
  InvalidDataLengthLengthError,
  type LengthPrefixedStream,
  lpStream,
} from '@libp2p/utils'

/**
 * Outcome of an answered request. A stream carries one request after another, each as a length-prefixed frame. The
 * answer is a frame with the outcome, followed after `ANSWERED` by a frame with the body. After any other outcome the
 * requester closes the stream.
 */
export const ANSWERED: Uint8Array = Uint8Array.of(0)
/** Outcome of a request whose handler failed, or that an overloaded peer rejected. */
export const REJECTED: Uint8Array = Uint8Array.of(1)

/** Bytes that may be buffered besides a body: length prefixes and the outcome frame. */
const FRAME_OVERHEAD_BYTES = 64

/** Returns the frames of a stream. `bodyBytesMax` limits both the length of a frame and the buffered bytes. */
export const framesOf = (stream: Stream, bodyBytesMax: number): LengthPrefixedStream =>
  lpStream(stream, {
    maxDataLength: Math.max(1, bodyBytesMax),
    // Both limits are needed: the default buffer of 4 MiB would reset the stream in the middle of a longer frame.
    maxBufferSize: bodyBytesMax + FRAME_OVERHEAD_BYTES,
  })

/** Returns true if reading failed because a frame or the buffered data exceeded its limit. */
export const isTooLarge = (error: unknown): boolean =>
  error instanceof InvalidDataLengthError ||
  error instanceof InvalidDataLengthLengthError ||
  error instanceof StreamBufferError

/** Converts a value thrown by libp2p, or an event that a promise rejected with, to an Error. */
export const toError = (thrown: unknown): Error => {
  if (thrown instanceof Error) return thrown
  const inner: unknown = typeof thrown === 'object' && thrown !== null ? Reflect.get(thrown, 'error') : undefined
  return inner instanceof Error ? inner : new Error('the stream was closed')
}
