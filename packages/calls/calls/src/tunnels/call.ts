/** One call on one node: sends the request on, once, and copies both bodies within the limits (R5). */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2'
import type { Duplex, Readable, Writable } from 'node:stream'
import type { Clock } from '@rollcall/core'
import { type CallFailure, type ErrorCode, mayHaveRun, notRun, withRetry } from '@rollcall/protocol'
import { CARD_READER, failureIn, HEADER, pump, type RequestSender } from '@rollcall/tunnel'
import type { CallsHost } from '../host.ts'
import type { Share } from './quota.ts'

/** The side from which a call came: a caller, another node, or this node. */
export interface Downstream {
  readonly body: Readable | Buffer | undefined
  /** Sends the head of the answer and returns the destination of its body. May throw for invalid headers. */
  respond(status: number, headers: IncomingHttpHeaders): Writable
  /** Answers with the failure. If the answer has begun, breaks it, so that nobody takes it for complete. */
  fail(failure: CallFailure): void
  /** Calls the listener once when the answer was delivered or the caller has left. */
  onClose(listener: () => void): void
}

export interface CallResult {
  readonly outcome: ErrorCode | 'answered' | 'canceled'
  /** Status of the agent's answer. */
  readonly status?: number | undefined
  readonly sentBytes: number
  readonly receivedBytes: number
}

export interface CallInit {
  readonly downstream: Downstream
  readonly sender: RequestSender
  readonly headers: OutgoingHttpHeaders
  /** The call pays its bytes from these. Their owner releases them. */
  readonly shares: readonly Share[]
}

export const NOT_CONNECTED: CallFailure = withRetry(
  'same_instance',
  notRun('agent_offline', 'the agent is not connected; the request was not sent'),
)
const INTERRUPTED = mayHaveRun('call_interrupted', 'the connection to the agent broke; the request may have run')

export class Call {
  readonly #init: CallInit
  readonly #settings: CallsHost['config']['relay']
  readonly #clock: Clock
  readonly #bytes = { sent: 0, received: 0 }
  #stream: Duplex | undefined
  #outcome: CallResult['outcome'] | undefined
  #status: number | undefined
  #isOver = false
  #activeMs: number

  constructor(init: CallInit, { config, clock }: Pick<CallsHost, 'config' | 'clock'>) {
    this.#init = init
    this.#settings = config.relay
    this.#clock = clock
    this.#activeMs = clock.monotonicMs()
  }

  /** False for a node's reading of a card, and for a stream that its client opens again. */
  get isAwaited(): boolean {
    const { headers } = this.#init
    return headers[HEADER.caller] !== CARD_READER && headers[HEADER.endless] === undefined
  }

  start(onDone: (result: CallResult) => void): void {
    const { downstream, sender, headers } = this.#init
    downstream.onClose(() => {
      this.#end()
      const { sent: sentBytes, received: receivedBytes } = this.#bytes
      onDone({ outcome: this.#outcome ?? 'canceled', status: this.#status, sentBytes, receivedBytes })
    })
    let stream: Duplex | undefined
    try {
      stream = sender.send(headers, downstream.body !== undefined)
    } catch (error) {
      return this.fail(notRun('malformed', `the request cannot be passed on: ${codeOf(error)}`))
    }
    if (stream === undefined) return this.fail(NOT_CONNECTED)
    this.#stream = stream
    stream.once('response', (head) => this.#onResponse(stream, head))
    stream.once('close', () => this.#status === undefined && this.fail(INTERRUPTED))
    if (downstream.body === undefined) return
    if (Buffer.isBuffer(downstream.body)) return this.#sendWhole(stream, downstream.body)
    pump(downstream.body, stream, {
      onChunk: (bytes) => this.#count('sent', bytes),
      // The source closes with the downstream.
      onBroken: () => this.#end(),
    })
  }

  fail(failure: CallFailure): void {
    if (this.#isOver) return
    this.#outcome = failure.code
    this.#end()
    this.#init.downstream.fail(failure)
  }

  failIfIdle(nowMs: number): void {
    const idleMs = 1_000 * this.#settings.idleSeconds
    if (nowMs - this.#activeMs < idleMs) return
    // Also after a failure, whose answer the caller may not read.
    this.#outcome = this.#isOver ? this.#outcome : 'timeout'
    this.#end()
    const message = `no bytes moved for ${idleMs / 1000} s (relay.idle_seconds); the request may have run`
    this.#init.downstream.fail(mayHaveRun('timeout', message))
  }

  #sendWhole(stream: Duplex, body: Buffer): void {
    const wait = this.#count('sent', body.length)
    if (wait === undefined) stream.end(body)
    else void wait.then(() => stream.end(body))
  }

  #end(): void {
    if (this.#isOver) return
    this.#isOver = true
    if (this.#stream !== undefined) this.#init.sender.cancel(this.#stream)
  }

  #onResponse(stream: Duplex, head: IncomingHttpHeaders): void {
    const failure = failureIn(head)
    if (failure !== undefined) return this.fail(failure)
    if (this.#isOver) return
    const status = Number(head[':status'])
    let sink: Writable
    try {
      sink = this.#init.downstream.respond(status, head)
    } catch (error) {
      return this.fail(mayHaveRun('call_interrupted', `the answer of the agent is invalid: ${codeOf(error)}`))
    }
    this.#status = status
    this.#activeMs = this.#clock.monotonicMs()
    const hasBody = this.#init.headers[':method'] !== 'HEAD' && status !== 204 && status !== 304
    const declared = hasBody ? Number(head['content-length'] ?? 0) : 0
    pump(stream, sink, {
      onChunk: (bytes) => this.#count('received', bytes),
      onBroken: () => this.fail(INTERRUPTED),
      onEnd: () => {
        // The caller would read the start of its next answer as the rest of this one.
        if (this.#bytes.received < declared) this.fail(INTERRUPTED)
        if (this.#isOver) return
        this.#outcome = 'answered'
        sink.end()
      },
    })
  }

  #count(direction: 'sent' | 'received', bytes: number): Promise<void> | undefined {
    const callBytesMax = this.#settings.callBytes
    this.#bytes[direction] += bytes
    if (this.#bytes[direction] > callBytesMax) {
      const what = direction === 'sent' ? 'request' : 'answer'
      this.fail(mayHaveRun('payload_too_large', `the ${what} is larger than ${callBytesMax} bytes (relay.call_bytes)`))
    }
    return this.#pay(bytes, this.#init.shares)
  }

  /** Returns a promise while a quota is used up. It stays pending if the call is over, so that no more bytes move. */
  #pay(bytes: number, shares: readonly Share[]): Promise<void> | undefined {
    if (this.#isOver) return new Promise(() => undefined)
    this.#activeMs = this.#clock.monotonicMs()
    for (const [at, share] of shares.entries()) {
      if (share.pay(bytes) === 0) continue
      return new Promise((resolve) => this.#clock.schedule(RETRY_MS, () => resolve(this.#pay(bytes, shares.slice(at)))))
    }
    return undefined
  }
}

const RETRY_MS = 250

/** The message of such an error may quote a header. */
const codeOf = (error: unknown): string => (error instanceof Error && 'code' in error ? String(error.code) : 'unknown')
