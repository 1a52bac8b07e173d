/** The calls that entered at this node: their limits, their early end, and their lines in the log. */
import { ANONYMOUS } from '@rollcall/core'
import { rateLimited } from '@rollcall/http'
import { CALL_LIMITS, cutText, type Failure, fail, type JsonObject, type Result } from '@rollcall/protocol'
import { Dispatcher } from './dispatch.ts'
import type { CallsHost } from './host.ts'
import type { CallLog } from './log/call-log.ts'
import { NAME_CHARS_MAX } from './log/line.ts'
import { callerDenial } from './refusals.ts'
import type { Relay } from './relay/relay.ts'
import { type NamedTool, parseToolId } from './tool-id.ts'
import type { ToolCall } from './tools.ts'

const { argumentsBytesMax, durationMsMax } = CALL_LIMITS
/** Of the arguments of all open calls. */
const HELD_BYTES_MAX = 128 * 1024 * 1024

const CANCELED = fail('call_interrupted', 'the call was canceled, and may have run')
const TOKEN_ENDED = fail('call_interrupted', 'the token was revoked; the call may have run')
const TOO_LONG = fail(
  'call_interrupted',
  `the call was canceled after ${durationMsMax / 60_000} minutes, and may have run`,
)
const TOO_LARGE = fail('payload_too_large', `the arguments are larger than ${argumentsBytesMax / 2 ** 20} MiB`)

const outcomeOf = (result: Result<JsonObject>): string => {
  if (result.ok) return result.value.isError === true ? 'tool_error' : 'ok'
  return result === CANCELED ? 'canceled' : result.code
}

export class Calls {
  readonly #host: CallsHost
  readonly #dispatcher: Dispatcher
  readonly #log: CallLog
  readonly #open = new Map<ToolCall, AbortController>()
  #heldBytes = 0

  constructor(host: CallsHost, relay: Relay, log: CallLog) {
    this.#host = host
    this.#dispatcher = new Dispatcher(host, relay)
    this.#log = log
  }

  async run(call: ToolCall): Promise<Result<JsonObject>> {
    const { registry, clock, metrics } = this.#host
    const { caller } = call
    const startedMs = clock.monotonicMs()
    const named = parseToolId(registry, call.id)
    // Strangers could otherwise push all other lines out of the log.
    const complete = named.ok && caller.id !== ANONYMOUS.id ? this.#begin(call, named.value) : undefined
    const result = callerDenial(caller) ?? (named.ok ? await this.#withinLimits(call, named.value) : named)
    const [outcome, durationMs] = [outcomeOf(result), clock.monotonicMs() - startedMs]
    complete?.({ outcome, durationMs: Math.round(durationMs) })
    metrics.count('tool_calls_total', { outcome })
    metrics.count('tool_call_seconds_total', { outcome }, durationMs / 1_000)
    return result
  }

  /** Returns false if no such call runs here. */
  cancel(tag: string, subject: string): boolean {
    const [, ending] = [...this.#open].find(([call]) => call.tag === tag && call.caller.subject === subject) ?? []
    ending?.abort(CANCELED)
    return ending !== undefined
  }

  #begin({ caller, address }: ToolCall, { service, name }: NamedTool): ReturnType<CallLog['begin']> {
    return this.#log.begin({
      subject: caller.subject,
      note: cutText(caller.note ?? '', NAME_CHARS_MAX),
      address,
      team: service.developerId ?? '',
      service: service.name,
      tool: cutText(name, NAME_CHARS_MAX),
    })
  }

  async #withinLimits(call: ToolCall, named: NamedTool): Promise<Result<JsonObject>> {
    const { clock, authenticator, metrics } = this.#host
    const bytes = Buffer.byteLength(JSON.stringify(call.arguments))
    if (bytes > argumentsBytesMax) return TOO_LARGE
    if (this.#heldBytes + bytes > HELD_BYTES_MAX) return rateLimited('too many calls with large arguments are open', 1)
    if (call.signal.aborted) return CANCELED
    const ending = new AbortController()
    const endWith = (failure: Failure) => (): void => ending.abort(failure)
    call.signal.addEventListener('abort', endWith(CANCELED))
    const stopTimer = clock.schedule(durationMsMax, endWith(TOO_LONG))
    const stopWatching = authenticator.watchRevocation(call.caller, endWith(TOKEN_ENDED))
    this.#heldBytes += bytes
    metrics.gauge('tool_calls_open', this.#open.set(call, ending).size)
    try {
      return await this.#dispatcher.dispatch({ ...call, signal: ending.signal }, named)
    } finally {
      stopTimer()
      stopWatching()
      this.#heldBytes -= bytes
      this.#open.delete(call)
      metrics.gauge('tool_calls_open', this.#open.size)
    }
  }
}
