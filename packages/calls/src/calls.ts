/** The calls that entered at this node, by whichever way: their limits, their early end, and their lines in the log. */
import { ANONYMOUS, type CatalogService } from '@rollcall/core'
import { rateLimited } from '@rollcall/http'
import {
  CALL_LIMITS,
  type CallResult,
  type CarriedOutcome,
  calledTool,
  cutText,
  fail,
  isListening,
  isRequest,
  ok,
  type Result,
  type ServiceId,
} from '@rollcall/protocol'
import { Carrier } from './carry.ts'
import { Dispatcher } from './dispatch.ts'
import type { CallsHost } from './host.ts'
import type { CallLog } from './log/call-log.ts'
import { NAME_CHARS_MAX } from './log/line.ts'
import { callerDenial } from './refusals.ts'
import type { Relay } from './relay/relay.ts'
import { ResourceLinks } from './resource-links.ts'
import { CallSender } from './send-call.ts'
import { type NamedTool, parseToolId } from './tool-id.ts'
import type { Caller, CarriedCall, ToolCall } from './tools.ts'

const { argumentsBytesMax, durationMsMax } = CALL_LIMITS
/** Of the arguments of all open calls. */
const HELD_BYTES_MAX = 128 * 1024 * 1024
const LISTEN_CHARS_MAX = 64 * 1024

const CANCELED = fail('call_interrupted', 'the call was canceled, and may have run')
const TOKEN_ENDED = fail('call_interrupted', 'the token was revoked; the call may have run')
const STOPPING = fail('node_not_ready', 'the node is stopping')
const TOO_LONG = fail(
  'call_interrupted',
  `the call was canceled after ${durationMsMax / 60_000} minutes, and may have run`,
)
const TOO_LARGE = fail('payload_too_large', `the arguments are larger than ${argumentsBytesMax / 2 ** 20} MiB`)
const NO_LINK = fail('not_found', 'no result of your calls has linked to this resource; call the tool again')

/** Requests that only ask what a server has, or keep a session going. All others are logged. */
const UNLOGGED =
  /^(?:initialize|ping|server\/discover|logging\/setLevel|subscriptions\/listen|completion\/complete|tasks\/get|.*\/list)$/

const outcomeOf = (result: Result<CallResult | CarriedOutcome>): string => {
  if (!result.ok) return result === CANCELED ? 'canceled' : result.code
  if (typeof result.value === 'string') return result.value
  return result.value.value.isError === true ? 'tool_error' : 'ok'
}

export class Calls {
  readonly links = new ResourceLinks()
  readonly #host: CallsHost
  readonly #sender: CallSender
  readonly #carrier: Carrier
  readonly #log: CallLog
  readonly #open = new Map<Caller, AbortController>()
  /** Those that only wait for notifications. */
  readonly #streams = new Set<AbortController>()
  #heldBytes = 0

  constructor(host: CallsHost, relay: Relay, log: CallLog) {
    const dispatcher = new Dispatcher(host, relay)
    this.#host = host
    this.#sender = new CallSender(host, dispatcher)
    this.#carrier = new Carrier(host, dispatcher)
    this.#log = log
  }

  run(call: ToolCall): Promise<Result<CallResult>> {
    return this.#logged(call, parseToolId(this.#host.registry, call.id), async (named) => {
      const result = await this.#within(call, call.arguments, (signal) => this.#sender.call({ ...call, signal }, named))
      if (result.ok && call.isModel === true) this.links.add(call.caller, named.service.id, result.value.value)
      return result
    })
  }

  /** @param id of the service that has linked to the resource. */
  read(call: Caller, uri: string, id: ServiceId | undefined): Promise<Result<CallResult>> {
    const service = id && this.#host.registry.catalog.get(id)
    const named = service ? ok({ service, name: 'resources/read' }) : NO_LINK
    return this.#logged(call, named, (linking) =>
      this.#within(call, uri, (signal) => this.#sender.read({ ...call, signal }, linking.service, uri)),
    )
  }

  carry(call: CarriedCall, service: CatalogService): Promise<Result<CarriedOutcome>> {
    const { message } = call
    const send = (signal: AbortSignal): Promise<Result<CarriedOutcome>> =>
      this.#carrier.carry({ ...call, signal }, service)
    if (isListening(call)) return this.#listen(call, send)
    const limited = (): Promise<Result<CarriedOutcome>> => this.#within(call, message?.text ?? '', send)
    const method = message !== undefined && isRequest(message) ? message.method : undefined
    const name = calledTool(message) ?? (method === undefined || UNLOGGED.test(method) ? undefined : method)
    return name === undefined ? limited() : this.#logged(call, ok({ service, name }), limited)
  }

  /** Returns false if no such call runs here. */
  cancel(tag: string, subject: string): boolean {
    const [, ending] = [...this.#open].find(([call]) => call.tag === tag && call.caller.subject === subject) ?? []
    ending?.abort(CANCELED)
    return ending !== undefined
  }

  /** They would delay a stop. Their clients open them again, at another node. */
  endStreams(): void {
    for (const ending of this.#streams) ending.abort(STOPPING)
  }

  async #logged<T extends CallResult | CarriedOutcome>(
    call: Caller,
    named: Result<NamedTool>,
    work: (named: NamedTool) => Promise<Result<T>>,
  ): Promise<Result<T>> {
    const { clock, metrics } = this.#host
    const { caller } = call
    const startedMs = clock.monotonicMs()
    // Strangers could otherwise push all other lines out of the log.
    const complete = named.ok && caller.id !== ANONYMOUS.id ? this.#begin(call, named.value) : undefined
    const result = callerDenial(caller) ?? (named.ok ? await work(named.value) : named)
    const [outcome, durationMs] = [outcomeOf(result), clock.monotonicMs() - startedMs]
    complete?.({ outcome, durationMs: Math.round(durationMs) })
    metrics.count('tool_calls_total', { outcome })
    metrics.count('tool_call_seconds_total', { outcome }, durationMs / 1_000)
    return result
  }

  #begin({ caller, address }: Caller, { service, name }: NamedTool): ReturnType<CallLog['begin']> {
    return this.#log.begin({
      subject: caller.subject,
      note: cutText(caller.note ?? '', NAME_CHARS_MAX),
      address,
      team: service.developerId ?? '',
      service: service.name,
      tool: cutText(name, NAME_CHARS_MAX),
    })
  }

  /** @param held what the node keeps in memory until the call ends. */
  async #within<T>(call: Caller, held: string, work: (signal: AbortSignal) => Promise<Result<T>>): Promise<Result<T>> {
    const { clock, authenticator, metrics } = this.#host
    const bytes = Buffer.byteLength(held)
    if (bytes > argumentsBytesMax) return TOO_LARGE
    if (this.#heldBytes + bytes > HELD_BYTES_MAX) return rateLimited('too many calls with large arguments are open', 1)
    const ending = endingOf(call)
    const stopTimer = clock.schedule(durationMsMax, () => ending.abort(TOO_LONG))
    const stopWatching = authenticator.watchRevocation(call.caller, () => ending.abort(TOKEN_ENDED))
    this.#heldBytes += bytes
    metrics.gauge('tool_calls_open', this.#open.set(call, ending).size)
    try {
      return await work(ending.signal)
    } finally {
      stopTimer()
      stopWatching()
      this.#heldBytes -= bytes
      this.#open.delete(call)
      metrics.gauge('tool_calls_open', this.#open.size)
    }
  }

  /** Has no time limit, and so also ends when its token expires. */
  async #listen<T>(call: CarriedCall, work: (signal: AbortSignal) => Promise<Result<T>>): Promise<Result<T>> {
    if ((call.message?.text.length ?? 0) > LISTEN_CHARS_MAX)
      return fail('payload_too_large', 'the subscription is larger than 64 KiB')
    const ending = endingOf(call)
    const stopWatching = this.#host.authenticator.watch(call.caller, () => ending.abort(TOKEN_ENDED))
    this.#streams.add(ending)
    try {
      return await work(ending.signal)
    } finally {
      stopWatching()
      this.#streams.delete(ending)
    }
  }
}

const endingOf = ({ signal }: Caller): AbortController => {
  const ending = new AbortController()
  if (signal.aborted) ending.abort(CANCELED)
  signal.addEventListener('abort', () => ending.abort(CANCELED))
  return ending
}
