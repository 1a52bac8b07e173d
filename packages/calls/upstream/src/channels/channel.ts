/**
 * One session at a server of any kind. A channel moves messages as they were written, and behaves like Streamable HTTP whatever is behind
 * it: each request has an answer of its own, and one further request can listen for the rest.
 */
import { EndpointFault } from '@rollcall/client'
import type { CallFailure, McpMessage } from '@rollcall/protocol'
import type { HeaderMap } from '../types.ts'

export interface Outgoing {
  /** Undefined listens for what the server sends by itself. */
  readonly message: McpMessage | undefined
  readonly headers: HeaderMap
  /** Say who calls, in a session that all callers share. Unlike `headers`, they follow no redirect to another origin. */
  readonly callerHeaders?: HeaderMap | undefined
  /** Learns the status of the answer over HTTP, also that of an API behind a tool. */
  readonly onStatus?: ((status: number) => void) | undefined
  /** Ends the wait for the answer. */
  readonly signal: AbortSignal
}

/** An event of a stream, or a whole body. */
export interface Part {
  readonly message?: McpMessage | undefined
  /** The other lines of the event, such as its `id`, or a body that is no message. */
  readonly rest?: string
}

export interface Receiver {
  /** Only a server over Streamable HTTP has a head. */
  onHead?(status: number, headers: HeaderMap): void
  /** A channel that can slow its server down waits for the promise. */
  onPart(part: Part): Promise<void> | undefined
}

export interface Channel {
  /** Aborts with the cause when the session is over. */
  readonly ended: AbortSignal
  /** The server keeps something for this channel: a process, a stream or the id of a session. */
  readonly isStateful: boolean
  /** All messages share one connection, so that closing a request tells the server nothing. */
  readonly isPipe: boolean
  /** Resolves after the response, or when the server has ended its answer. Rejects with `NotSent` if nothing has run. */
  send(outgoing: Outgoing, receiver: Receiver): Promise<void>
  /** Resolves when nothing is left at the server. Never rejects. */
  close(): Promise<void>
}

/** The server has provably not got the message, or has refused it unread. */
export class NotSent extends EndpointFault {}

/** No connection came about. */
export class Unreachable extends NotSent {}

/** The process has ended by itself. */
export class Exited extends EndpointFault {}

/** Its last output shows an error in its source or its installation, so neither a lock nor a caller's key is to blame. */
export class BrokenSource extends Exited {}

/** The channel itself knows what to tell the caller. */
export class Refused extends Error {
  readonly failure: CallFailure

  constructor(failure: CallFailure, options?: ErrorOptions) {
    super(failure.message, options)
    this.failure = failure
  }
}

export const LOST_ANSWER = 'its answer ended without a result'

/** A client that accepts only JSON can get nothing but its response. */
export const acceptsStream = ({ accept = '*/*' }: HeaderMap): boolean => /text\/event-stream|\*\/\*/.test(accept)

export const IGNORE: Receiver = { onPart: () => undefined }

/** Settles like `work`, or with the reason of the signal. */
export const untilAborted = <T>(signal: AbortSignal, work: Promise<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })

/** Runs work with a controller that follows the signals. They would keep a signal of `AbortSignal.any` alive while it has a listener. */
export const following = async <T>(
  signals: readonly AbortSignal[],
  work: (ending: AbortController) => Promise<T>,
): Promise<T> => {
  const ending = new AbortController()
  const follow = (): void => ending.abort(signals.find(({ aborted }) => aborted)?.reason)
  for (const signal of signals) signal.addEventListener('abort', follow)
  if (signals.some(({ aborted }) => aborted)) follow()
  try {
    return await work(ending)
  } finally {
    for (const signal of signals) signal.removeEventListener('abort', follow)
  }
}
