/** The calls that entered at this node, by whichever way: their limits, their early end, and their lines in the log. */

import { once } from 'node:events'
import { type NamedTool, scopeOf, scopeRefusal, toolOrUse } from '@rollcall/access'
import type { CatalogService } from '@rollcall/core'
import { partOfHeap } from '@rollcall/http'
import {
  type Attempt,
  beforeSending,
  CALL_LIMITS,
  type CallOutcome,
  calledTool,
  isListening,
  isRequest,
  loggedOutcome,
  mayHaveRun,
  methodHas,
  notRun,
  parseHandle,
} from '@rollcall/protocol'
import { LruMap, ShortLivedMap } from '@rollcall/utils'
import type { CallsHost } from '../host.ts'
import type { CallRecorder, Met, Recording } from '../log/recorder.ts'
import { onToolsOf } from '../logins/stand-in.ts'
import type { Caller, McpCall, NodeFrame } from '../requests/request.ts'
import type { Dispatcher } from '../sending/dispatch.ts'
import { CallSender } from '../sending/sender.ts'
import { inOrderFor, instancesOf } from '../services/route-call.ts'
import { onRulesOf } from '../services/rule-changes.ts'
import { skillOf } from '../services/tool-id.ts'
import { cancellation, withTask } from './begun-tasks.ts'
import { ResourceLinks } from './resource-links.ts'

const { argumentsBytesMax, durationMsMax } = CALL_LIMITS
/** Of what a message has beside its arguments. */
const AROUND_BYTES_MAX = 4 * 1024
/** An entry takes up to 512 bytes. */
const HOLDERS_MAX = Math.min(100_000, partOfHeap(1 / 32 / 512))
const LISTEN_CHARS_MAX = 64 * 1024

const CANCELED = mayHaveRun('call_interrupted', 'the call was canceled, and may have run')
const TOKEN_ENDED = mayHaveRun('call_interrupted', 'the token was revoked; the call may have run')
const STOPPING = notRun('node_not_ready', 'the node is stopping')
const RULES_CHANGED = mayHaveRun('call_interrupted', 'the rules of the service have changed')
const STREAM_HEAD = { statusCode: 200, headers: { 'content-type': 'text/event-stream' } } as const
const LIST_CHANGED = 'event: message\ndata: {"jsonrpc":"2.0","method":"notifications/tools/list_changed"}\n\n'
const TOO_LONG = mayHaveRun(
  'call_interrupted',
  `the call was canceled after ${durationMsMax / 60_000} minutes, and may have run`,
)
const TOO_LARGE = notRun('payload_too_large', `the arguments are larger than ${argumentsBytesMax / 2 ** 20} MiB`)

export class EnteredCalls {
  readonly links = new ResourceLinks()
  /** The holder of the session that a connection to `/mcp` has at a service. A watcher that has restarted cannot know of it. */
  readonly holders = new LruMap<string, string>(HOLDERS_MAX)
  readonly #host: CallsHost
  readonly #sender: CallSender
  readonly #recorder: CallRecorder
  readonly #open = new ShortLivedMap<number, readonly [Caller, AbortController]>()
  /** Those that only wait for notifications, or for a task that has an id. */
  readonly #streams = new Set<AbortController>()
  #lastNumber = 0

  constructor(host: CallsHost, dispatcher: Dispatcher, recorder: CallRecorder) {
    this.#host = host
    this.#sender = new CallSender(host, dispatcher)
    this.#recorder = recorder
  }

  /** Passes the answer to `call.onFrame`. Every entrance ends here. */
  async send(call: McpCall, service: CatalogService): Promise<Attempt<CallOutcome>> {
    const { message } = call
    if (isListening(call)) return this.#listen(call, service)
    const method = message !== undefined && isRequest(message) ? message.method : undefined
    const name = calledTool(message) ?? (methodHas(method, 'harmless') ? undefined : method)
    if (name === undefined) return this.#limited(call, service)
    const { id, end, noteTask } = this.#recorder.begin(call, { service, name })
    const met: Met = {}
    let open: NodeFrame['open']
    const logged: McpCall = {
      ...call,
      callId: id,
      onServed: (entity) => Object.assign(met, { served: met.served ?? entity }),
      onGuarded: (guard) => Object.assign(met, { guard }),
      onTask: (task) => noteTask(parseHandle(task)?.own ?? ''),
      onFrame: (frame) => {
        open = frame.open ?? open
        if (frame.open?.isNew === true) noteTask(frame.open.key)
        return call.onFrame(frame)
      },
    }
    const denial = scopeRefusal(call.caller)
    const result = denial ? beforeSending(denial) : await this.#limited(logged, service).catch(endWith(end))
    if (result.ok) end(loggedOutcome(result.value, open), undefined, met)
    else end(result === CANCELED ? 'canceled' : result.code, result, met)
    return result
  }

  /** For a call that names no service, and so gets no line. */
  countRefusal(call: Caller, outcome: string): void {
    this.#recorder.begin(call, undefined).end(outcome)
  }

  /** For a caller who is told that the service does not exist. The log has the true reason. */
  logConcealed(call: Caller, named: NamedTool): void {
    const { registry } = this.#host
    const choices = instancesOf(registry, named.service).map((entity) => ({ entity }))
    const allowed = inOrderFor(registry, call.caller, named.service, toolOrUse(named.name), choices)
    this.#recorder.begin(call, named).end('forbidden', allowed.ok ? undefined : allowed)
  }

  /** Returns false if no such call runs here. */
  cancel(tag: string, subject: string): boolean {
    const [, ending] =
      [...this.#open.values()].find(([call]) => call.tag === tag && call.caller.subject === subject) ?? []
    ending?.abort(CANCELED)
    return ending !== undefined
  }

  /** They would delay a stop. Their clients open them again, at another node. */
  endStreams(): void {
    for (const ending of this.#streams) ending.abort(STOPPING)
  }

  async #limited(call: McpCall, service: CatalogService): Promise<Attempt<CallOutcome>> {
    const { clock, authenticator, metrics } = this.#host
    const bytes = Buffer.byteLength(call.message?.text ?? '')
    if (bytes > argumentsBytesMax + AROUND_BYTES_MAX) return TOO_LARGE
    const ending = endingOf(call)
    const stopTimer = clock.schedule(durationMsMax, () => ending.abort(TOO_LONG))
    const stopWatching = authenticator.watchRevocation(call.caller, (rejection) =>
      // A node that a new cluster key has left behind refuses tokens that are still valid at the others.
      ending.abort(
        rejection?.code === 'node_not_ready'
          ? mayHaveRun('call_interrupted', `${rejection.message}; the call may have run`)
          : TOKEN_ENDED,
      ),
    )
    const number = ++this.#lastNumber
    this.#open.set(number, [call, ending])
    metrics.gauge('tool_calls_open', this.#open.size)
    let task: string | undefined
    const onTask = (id: string): void => {
      task = id
      this.#streams.add(ending)
      call.onTask?.(id)
    }
    try {
      const result = await this.#sender.send({ ...call, signal: ending.signal, onTask }, service)
      if (task === undefined || (result.ok && result.value !== 'canceled')) return result
      if (!result.ok && result !== CANCELED && result !== TOKEN_ENDED) return withTask(result, task) ?? result
      const skill = skillOf(this.#host.registry, service, call.caller)
      void Promise.allSettled([this.send(cancellation(call, task, skill), service)])
      return result
    } finally {
      this.#streams.delete(ending)
      stopTimer()
      stopWatching()
      this.#open.delete(number)
      metrics.gauge('tool_calls_open', this.#open.size)
    }
  }

  /** Has no time limit, and so also ends when its token expires. */
  async #listen(call: McpCall, service: CatalogService): Promise<Attempt<CallOutcome>> {
    if ((call.message?.text.length ?? 0) > LISTEN_CHARS_MAX)
      return notRun('payload_too_large', 'the subscription is larger than 64 KiB')
    const ending = endingOf(call)
    const stopWatching = this.#host.authenticator.watch(call.caller, () => ending.abort(TOKEN_ENDED))
    const onChange = (): void => {
      // The client reads the list again, and opens a stream that has the new rules. The head counts only if the server has sent
      // none yet.
      if (call.verb === 'GET') void call.onFrame({ head: STREAM_HEAD, body: Buffer.from(LIST_CHANGED) })
      ending.abort(RULES_CHANGED)
    }
    const stopFollowing = [onRulesOf(this.#host.registry, scopeOf(this.#host.registry, service), onChange)]
    this.#streams.add(ending)
    try {
      const result = await this.#sender.send({ ...call, signal: ending.signal }, service)
      if (result.ok || call.verb !== 'GET') return result
      const awaitsLogin = result.code === 'login_required' && call.session.kind === 'client' && !call.session.id
      if (!awaitsLogin && result.details?.rule !== 'disabled') return result
      if (awaitsLogin) stopFollowing.push(onToolsOf(this.#host.registry, service, onChange))
      // After a refused stream, a client stops listening, and would never hear that the service is enabled again, or has tools now.
      void call.onFrame({ head: STREAM_HEAD })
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
