/** The calls that entered at this node, by whichever way: their limits, their early end, and their lines in the log. */
import { once } from 'node:events'
import type { CatalogService } from '@rollcall/core'
import { rateLimited } from '@rollcall/http'
import { namesakeWarning } from '@rollcall/module'
import {
  CALL_LIMITS,
  type CallResult,
  type CarriedOutcome,
  calledTool,
  fail,
  isListening,
  isRequest,
  ok,
  type Result,
  type ServiceId,
} from '@rollcall/protocol'
import { Carrier } from './carry.ts'
import type { Dispatcher } from './dispatch.ts'
import type { CallsHost } from './host.ts'
import type { CallRecorder, Recording } from './log/recorder.ts'
import { onToolsOf } from './logins/stand-in.ts'
import { callerDenial, concealed } from './refusals.ts'
import { ResourceLinks } from './resource-links.ts'
import { onRulesOf } from './rules/policy.ts'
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
const RULES_CHANGED = fail('call_interrupted', 'the rules of the service have changed')
const STREAM_HEAD = { statusCode: 200, headers: { 'content-type': 'text/event-stream' } } as const
const LIST_CHANGED = 'event: message\ndata: {"jsonrpc":"2.0","method":"notifications/tools/list_changed"}\n\n'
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
  readonly #recorder: CallRecorder
  readonly #open = new Map<Caller, AbortController>()
  /** Those that only wait for notifications. */
  readonly #streams = new Set<AbortController>()
  #heldBytes = 0

  constructor(host: CallsHost, dispatcher: Dispatcher, recorder: CallRecorder) {
    this.#host = host
    this.#sender = new CallSender(host, dispatcher)
    this.#carrier = new Carrier(host, dispatcher)
    this.#recorder = recorder
  }

  run(call: ToolCall): Promise<Result<CallResult>> {
    return this.#logged(call, parseToolId(this.#host.registry, call.id), async (named, callId) => {
      const result = await this.#within(call, call.arguments, (signal) =>
        this.#sender.call({ ...call, callId, signal }, named),
      )
      if (result.ok && call.isModel === true) this.links.add(call.caller, named.service.id, result.value.value)
      const warning = namesakeWarning(
        this.#host.registry,
        call.caller,
        call.id.slice(0, -named.name.length - 1),
        named.service,
      )
      if (warning === undefined) return result
      return result.ok
        ? ok({ ...result.value, notes: { ...result.value.notes, warning } })
        : { ...result, message: `${result.message}; ${warning}` }
    })
  }

  /** @param id of the service that has linked to the resource. */
  read(call: Caller, uri: string, id: ServiceId | undefined): Promise<Result<CallResult>> {
    const service = id && this.#host.registry.catalog.get(id)
    const named = service ? ok({ service, name: 'resources/read' }) : NO_LINK
    return this.#logged(
      call,
      named,
      (linking, callId) =>
        this.#within(call, uri, (signal) => this.#sender.read({ ...call, callId, signal }, linking.service, uri)),
      false,
    )
  }

  carry(call: CarriedCall, service: CatalogService): Promise<Result<CarriedOutcome>> {
    const { message } = call
    const send = (signal: AbortSignal, callId?: string): Promise<Result<CarriedOutcome>> =>
      this.#carrier.carry({ ...call, callId, signal }, service)
    if (isListening(call)) return this.#listen(call, service, send)
    const limited = (_?: NamedTool, callId?: string): Promise<Result<CarriedOutcome>> =>
      this.#within(call, message?.text ?? '', (signal) => send(signal, callId))
    const method = message !== undefined && isRequest(message) ? message.method : undefined
    const name = calledTool(message) ?? (method === undefined || UNLOGGED.test(method) ? undefined : method)
    return name === undefined ? limited() : this.#logged(call, ok({ service, name }), limited, method === 'tools/call')
  }

  /** For a call that is answered as if its service did not exist. */
  logRefusal(call: Caller, named: NamedTool): void {
    this.#recorder.begin(call, named).end('forbidden')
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
    work: (named: NamedTool, callId: string) => Promise<Result<T>>,
    isOfTool = true,
  ): Promise<Result<T>> {
    const { id, end } = this.#recorder.begin(call, named.ok ? named.value : undefined)
    const result = callerDenial(call.caller) ?? (named.ok ? await work(named.value, id).catch(endWith(end)) : named)
    end(outcomeOf(result))
    return result.ok || !isOfTool ? result : concealed(this.#host.registry, call, named, result)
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
  async #listen<T>(
    call: CarriedCall,
    service: CatalogService,
    work: (signal: AbortSignal) => Promise<Result<T>>,
  ): Promise<Result<T>> {
    if ((call.message?.text.length ?? 0) > LISTEN_CHARS_MAX)
      return fail('payload_too_large', 'the subscription is larger than 64 KiB')
    const ending = endingOf(call)
    const stopWatching = this.#host.authenticator.watch(call.caller, () => ending.abort(TOKEN_ENDED))
    const onChange = (): void => {
      // The client reads the list again, and opens a stream that has the new rules. The head counts only if the server has sent
      // none yet.
      if (call.verb === 'GET') void call.onPiece({ head: STREAM_HEAD, text: LIST_CHANGED })
      ending.abort(RULES_CHANGED)
    }
    const stopFollowing = [onRulesOf(this.#host.registry, service, onChange)]
    this.#streams.add(ending)
    try {
      const result = await work(ending.signal)
      if (result.ok || call.verb !== 'GET') return result
      const awaitsLogin = result.code === 'login_required' && call.session === undefined
      if (!awaitsLogin && result.details?.rule !== 'disabled') return result
      if (awaitsLogin) stopFollowing.push(onToolsOf(this.#host.registry, service, onChange))
      // After a refused stream, a client stops listening, and would never hear that the service is enabled again, or has tools now.
      void call.onPiece({ head: STREAM_HEAD })
      if (!ending.signal.aborted) await once(ending.signal, 'abort')
      return result
    } finally {
      stopWatching()
      for (const stop of stopFollowing) stop()
      this.#streams.delete(ending)
    }
  }
}

/** A line that never ends would hold up the cursor of the log. */
const endWith =
  (end: Recording['end']) =>
  (error: unknown): never => {
    end('internal_error')
    throw error
  }

const endingOf = ({ signal }: Caller): AbortController => {
  const ending = new AbortController()
  if (signal.aborted) ending.abort(CANCELED)
  signal.addEventListener('abort', () => ending.abort(CANCELED))
  return ending
}
