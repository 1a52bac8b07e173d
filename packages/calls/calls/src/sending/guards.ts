/** Asks the guards of a service before a request goes to it. Only a clear yes of each lets the request pass (Q9). */

import { policyOf, scopeOf, serviceIn, teamsOf, titleOfScope } from '@rollcall/access'
import { type CatalogService, holder, type Principal, type Registry } from '@rollcall/core'
import {
  type Attempt,
  type CallOutcome,
  calledTool,
  cutText,
  type Guard,
  identityOf,
  isJsonObject,
  type JsonObject,
  type McpMessage,
  methodHas,
  type NotRun,
  notRun,
  objectAt,
  parseCallJson,
  quoteText,
  repeatedNameIn,
  taskStepOf,
  textAt,
  toolRequest,
  type WrittenObject,
} from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import { lastingSubjectOf } from '../logins/ended.ts'
import type { McpCall } from '../requests/request.ts'

export const ANSWER_MS = 5_000
const REASON_CHARS_MAX = 500
const NO_VERDICT = 'the call was not sent, because its guard gave no verdict'
const TOO_SLOW = notRun('timeout', `it has not answered within ${ANSWER_MS / 1_000} s`)

const isUnguarded = ({ method, value, params }: McpMessage): boolean => {
  // The answer to a ping is empty.
  if (method === undefined) return value.error === undefined && JSON.stringify(value.result) === '{}'
  // Beside its switches, a subscription can name resources.
  if (method === 'subscriptions/listen')
    return Object.values(objectAt(params, 'notifications')).every((one) => typeof one === 'boolean')
  return methodHas(method, 'unguarded')
}

/** Returns the guards that must allow this request. */
export const guardsOf = (
  registry: Registry,
  service: CatalogService,
  { message, session, asksFor }: McpCall,
): readonly Guard[] => {
  if (registry.rules.size === 0 || message === undefined || asksFor !== undefined) return []
  // The node has written these requests, and they carry nothing of the caller either.
  if (['follow', 'cancel'].includes(taskStepOf({ session })?.kind ?? '')) return []
  const { guards } = policyOf(registry, scopeOf(registry, service))
  return guards.length === 0 || isUnguarded(message) ? [] : guards
}

/** All nodes ask as one caller, so all questions reach one instance, which can then count them. */
export const askerOf = ({ developerId }: CatalogService): Principal =>
  holder({ subject: 'node', scopes: ['call'], teams: developerId === undefined ? [] : [developerId] })

type Send = (question: McpCall, service: CatalogService) => Promise<Attempt<CallOutcome>>

export class Guards {
  readonly #host: CallsHost
  readonly #send: Send

  constructor(host: CallsHost, send: Send) {
    this.#host = host
    this.#send = send
  }

  /** Asks one guard after the other, so that a refused call does not count in the quota of a later one. */
  async refusalOf(
    call: McpCall,
    message: McpMessage,
    service: CatalogService,
    guards: readonly Guard[],
  ): Promise<NotRun | undefined> {
    const { clock, registry } = this.#host
    const repeated = repeatedNameIn(message.text)
    if (repeated !== undefined)
      return notRun(
        'validation_failed',
        `the name ${quoteText(repeated)} occurs twice in one object, apart from its case, so the guard and the server could read different values`,
      )
    const startedMs = clock.monotonicMs()
    const question = questionOf(registry, call.caller, service, message)
    let refusal: NotRun | undefined
    let name: string | undefined
    for (const guard of guards) {
      refusal = await this.#ask(guard, question, call)
      name = refusal && identityOf(guard)
      if (refusal !== undefined) break
    }
    const verdict = refusal === undefined ? 'allowed' : refusal.code === 'forbidden' ? 'refused' : 'failed'
    call.onGuarded?.({ verdict, durationMs: Math.round(clock.monotonicMs() - startedMs), ...(name && { name }) })
    // Who may not read learns nothing about the guard's service.
    return refusal !== undefined && verdict === 'failed' && call.sees === 'usable'
      ? notRun(refusal.code, NO_VERDICT, refusal.details)
      : refusal
  }

  async #ask(rule: Guard, question: WrittenObject, call: McpCall): Promise<NotRun | undefined> {
    const { clock, registry } = this.#host
    const service = serviceIn(registry, rule.guard)
    if (service === undefined) return unasked(rule, 'no such service is registered')
    const ending = new AbortController()
    const onLeft = (): void => ending.abort(call.signal.reason)
    const stopTimer = clock.schedule(ANSWER_MS, () => ending.abort(TOO_SLOW))
    if (call.signal.aborted) onLeft()
    call.signal.addEventListener('abort', onLeft)
    let body: Buffer | undefined
    const asked: McpCall = {
      caller: askerOf(service),
      asksFor: call.caller.subject,
      sees: 'all',
      address: call.address,
      requestId: call.requestId,
      callId: call.callId,
      trace: call.trace,
      signal: ending.signal,
      verb: 'POST',
      headers: call.trace ?? {},
      message: toolRequest(rule.guard.tool, question, call.trace),
      session: { kind: 'window', name: '', isModel: false, onlyReads: false },
      onFrame: (frame): undefined => {
        if (frame.facts !== undefined) body = frame.body
      },
    }
    try {
      let sent = await this.#send(asked, service)
      // After a deployment of the guard, its watcher says so once.
      if (!sent.ok && sent.ran === 'no' && (sent.code === 'session_ended' || sent.code === 'tool_changed'))
        sent = await this.#send(asked, service)
      if (!sent.ok) return unasked(rule, sent.message, sent.code === 'rate_limited' ? sent : undefined)
      return refusalIn(rule, parseCallJson(body?.toString() ?? '') ?? {})
    } finally {
      stopTimer()
      call.signal.removeEventListener('abort', onLeft)
    }
  }
}

/** The caller's values keep their text, so that the guard reads the same digits as the server. */
const questionOf = (
  registry: Registry,
  caller: Principal,
  service: CatalogService,
  message: McpMessage,
): WrittenObject => {
  const tool = calledTool(message)
  const teams = teamsOf(registry, caller).filter((name) => !caller.teams.some((id) => id === name))
  const about = {
    caller: { id: lastingSubjectOf(registry, caller), name: caller.note ?? '', teams },
    service: titleOfScope(scopeOf(registry, service)),
    method: message.method ?? 'response',
    ...(tool !== undefined && { tool }),
  }
  const ofResponse = message.value.error === undefined ? 'result' : 'error'
  const path = tool !== undefined ? ['params', 'arguments'] : [message.method === undefined ? ofResponse : 'params']
  const replies = tool !== undefined && message.params.inputResponses !== undefined
  const written = [
    `"arguments":${textAt(message.text, ...path) ?? '{}'}`,
    ...(replies ? [`"replies":${textAt(message.text, 'params', 'inputResponses')}`] : []),
  ]
  return {
    text: `${JSON.stringify(about).slice(0, -1)},${written.join(',')}}`,
    value: { ...about, arguments: objectAt(message.value, ...path) },
  }
}

/** MCP lets a tool return an object as structured content, or as JSON in its only text. */
const refusalIn = (rule: Guard, result: JsonObject): NotRun | undefined => {
  const [first, second] = [result.content].flat()
  const text = isJsonObject(first) && second === undefined && typeof first.text === 'string' ? first.text : ''
  if (result.isError === true) return unasked(rule, 'it has reported an error')
  const { allow, reason } = isJsonObject(result.structuredContent)
    ? result.structuredContent
    : (parseCallJson(text) ?? {})
  if (allow === true) return undefined
  if (allow !== false) return unasked(rule, 'its answer has neither {"allow": true} nor {"allow": false}')
  const why = typeof reason === 'string' && reason !== '' ? `: ${cutText(reason, REASON_CHARS_MAX)}` : ''
  return notRun('forbidden', `a guard has refused the call${why}`, { rule: 'guard' })
}

/** @param limit a rate limit, whose advice on when to repeat the call still holds. */
const unasked = (rule: Guard, cause: string, limit?: Pick<NotRun, 'code' | 'details'>): NotRun =>
  notRun(
    limit?.code ?? 'agent_offline',
    `the call was not sent, because its guard ${identityOf(rule)} gave no verdict: ${cause}`,
    limit?.details,
  )
