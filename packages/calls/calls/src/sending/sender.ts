/** Puts one MCP message into an envelope, sends that to an instance, and passes the frames of the answer on (R9). */

import { decideByRules, NOT_APPROVED, UNLIMITED } from '@rollcall/access'
import { type CatalogService, type EntityView, routeRankOf } from '@rollcall/core'
import type { Result } from '@rollcall/protocol'
import {
  type Attempt,
  beforeSending,
  type CallEnvelope,
  type CallOutcome,
  ENVELOPE_PATH,
  type Failure,
  formatEnvelope,
  isListening,
  isReadOnly,
  MAY_WRITE,
  notRun,
  ok,
  reworded,
  withoutRetry,
} from '@rollcall/protocol'
import { partyOf } from '../health/party.ts'
import { Trials } from '../health/trials.ts'
import type { CallsHost } from '../host.ts'
import { callerFields } from '../logins/ended.ts'
import { asksForLogin } from '../logins/links.ts'
import { isReplacedAt, REPLACED } from '../logins/replaced.ts'
import { standIn } from '../logins/stand-in.ts'
import type { McpCall, OnFrame } from '../requests/request.ts'
import { belongsTo } from '../services/route-call.ts'
import { cachedFingerprint, toolsOf } from '../services/tool-id.ts'
import { type Choice, choicesFor } from './choices.ts'
import type { Dispatch, Dispatcher } from './dispatch.ts'
import { FrameReader } from './frames.ts'
import { Guards, guardsOf } from './guards.ts'
import { withLoginLink } from './login-refusal.ts'
import { toOneInstance } from './one-instance.ts'
import { isAgent, type Pin, pinnedChoices, pinOfTask, unlessGone } from './pinned.ts'

/** The digits of the instance's id and the watcher's part, so that any node finds the session and none keeps anything. */
const SESSION = /^([0-9a-f]{32})\.([\w-]{1,64})$/
const GONE = notRun('session_ended', 'the instance that held this session is gone; begin a new one')
const FAILS = notRun('session_ended', 'your calls fail at the instance of this session; begin a new one')
const NO_TASKS = notRun('feature_unavailable', 'the watcher of this tool is too old to run it as a task; upgrade it')
const OTHER_ACCOUNT = 'you have replaced or ended the login with which this began; begin again'

export class CallSender {
  readonly #host: CallsHost
  readonly #dispatcher: Dispatcher
  readonly #guards: Guards
  readonly #trials: Trials
  readonly #frames = new FrameReader()

  constructor(host: CallsHost, dispatcher: Dispatcher) {
    this.#host = host
    this.#dispatcher = dispatcher
    this.#trials = new Trials(host.clock)
    this.#guards = new Guards(host, (question, service) => this.send(question, service))
  }

  /** The reason of `call.signal` must be a `CallFailure`. */
  async send(call: McpCall, service: CatalogService): Promise<Attempt<CallOutcome>> {
    const { registry } = this.#host
    const { caller, session, message, signal } = call
    const id = session.kind === 'client' ? session.id : undefined
    const digits = id && SESSION.exec(id)?.[1]
    if (id !== undefined && !digits) return GONE
    const pin: Pin | undefined = digits ? { digits, gone: GONE } : pinOfTask(registry, service, call)
    const choices = (): Result<readonly Choice[]> =>
      pin ? pinnedChoices(registry, this.#dispatcher, { call, service, pin }) : choicesFor(registry, call, service)
    const guards = guardsOf(registry, service, call)
    if (guards.length > 0 && message !== undefined) {
      // A guard hears only of calls that the rules allow.
      const allowed = choices()
      const refusal = allowed.ok ? await this.#guards.refusalOf(call, message, service, guards) : beforeSending(allowed)
      if (refusal !== undefined) return signal.aborted ? signal.reason : refusal
    }
    const dispatch: Dispatch<CallOutcome> = {
      service,
      signal,
      tunnelWaitMs: pin?.tunnelWaitMs,
      choices,
      trialAmong: (among) => (pin ? undefined : this.#trialAmong(among, call)),
      send: async (choice, turn) => {
        if (isReplacedAt(registry, { caller, service }, choice.entity))
          return pin ? notRun(pin.gone.code, OTHER_ACCOUNT) : REPLACED
        // A task has nowhere else to go, and a guard counts. A session is worth leaving only for a healthy instance.
        const isFree = pin === undefined ? call.asksFor === undefined && !turn.isLastResort : pin.gone === GONE
        const sent = await this.#sendTo(choice, call, { hasOthers: turn.hasOthers, mayMove: isFree && turn.isFirst })
        const endsSession = !sent.ok && sent.retry === 'healthier_then_same' && pin !== undefined
        return endsSession && this.#hasHealthier(call, service, choice) ? FAILS : sent
      },
    }
    const isQuestion = call.asksFor !== undefined
    const result = await this.#dispatcher.dispatch(
      isQuestion ? toOneInstance(this.#dispatcher, caller, dispatch) : dispatch,
    )
    if (result.ok || result.code !== 'login_required')
      return unlessGone(registry, this.#dispatcher, { service, pin }, result)
    const refusal = reworded(result, withLoginLink(this.#host, this.#dispatcher, { caller, service }, result))
    const answer = message && standIn(registry, { caller, service, message }, refusal)
    if (!answer) return refusal
    await call.onFrame(answer)
    return ok('ok')
  }

  /** A caller is tried only where it belongs anyway, because a call elsewhere would run outside its session. */
  #trialAmong(choices: readonly Choice[], { caller, session }: McpCall): Choice | undefined {
    const failing = choices.filter(({ entity }) => entity.isFailing).map(({ entity }) => entity)
    const [first] = failing
    if (first === undefined || (session.kind === 'window' && session.holder !== undefined)) return undefined
    const party = partyOf(this.#host.registry, caller, first)
    const fits = (entity: EntityView): boolean =>
      failing.length === choices.length || belongsTo(caller, entity, choices)
    const tried = party === undefined ? undefined : this.#trials.take(failing, party, fits)
    return choices.find(({ entity }) => entity === tried)
  }

  #hasHealthier(call: McpCall, service: CatalogService, holder: Choice): boolean {
    const all = choicesFor(this.#host.registry, call, service)
    const isHealthier = ({ entity }: Choice): boolean =>
      entity.id !== holder.entity.id && routeRankOf(entity) === 0 && this.#dispatcher.isConnected(entity)
    return all.ok && all.value.some(isHealthier)
  }

  async #sendTo(
    choice: Choice,
    call: McpCall,
    { hasOthers, mayMove }: Pick<CallEnvelope, 'hasOthers' | 'mayMove'>,
  ): Promise<Attempt<CallOutcome>> {
    const [{ entity }, { verb, headers, message, callId }] = [choice, call]
    const terms = this.#termsAt(choice, call)
    if ('code' in terms) return beforeSending(terms)
    const who = callerFields(this.#host.registry, call.caller)
    const tasksLast = isAgent(entity) || undefined
    const party = partyOf(this.#host.registry, call.caller, entity)
    const envelope = {
      instance: entity.id,
      hasOthers,
      mayMove,
      party,
      tasksLast,
      callId,
      verb,
      headers,
      message,
      ...who,
      ...terms,
    }
    const result = await this.#exchange(entity, envelope, call)
    if (result.ok || call.signal.aborted || result.retry === undefined) call.onServed?.(entity)
    return result
  }

  async #exchange(entity: EntityView, envelope: CallEnvelope, call: McpCall): Promise<Attempt<CallOutcome>> {
    const text = formatEnvelope(envelope)
    const request = {
      path: ENVELOPE_PATH,
      // One caller's flood of questions must not use up the quota for the questions about all others.
      caller: call.asksFor === undefined ? envelope.caller : `guard ${call.asksFor}`,
      text,
      signal: call.signal,
      isEndless: isListening(call),
    }
    const answer = await this.#dispatcher.ask(entity, request)
    if (!answer.ok) return answer
    let hasBegun = false
    const onFrame: OnFrame = (frame) => {
      const { head, task } = frame
      hasBegun ||= (head ?? task) !== undefined
      if (task !== undefined) return void (envelope.tasksLast && call.onTask?.(task))
      if (!head?.session) return call.onFrame(frame)
      return call.onFrame({ ...frame, head: { ...head, session: `${entity.id.slice(-32)}.${head.session}` } })
    }
    const result = await this.#frames.read(answer.value, onFrame, call)
    // An answer that has begun cannot be replaced by that of another instance.
    return !result.ok && hasBegun ? withoutRetry(result) : result
  }

  /** Returns what the caller may use at this instance, and in which session. */
  #termsAt(
    { entity, tool }: Choice,
    { caller, session, asksFor }: McpCall,
  ): Pick<CallEnvelope, 'permit' | 'session'> | Failure {
    const permit = asksFor === undefined ? decideByRules(this.#host.registry, caller, entity, undefined) : UNLIMITED
    if (!permit.ok) return permit
    if (session.kind === 'client')
      return {
        permit: permit === UNLIMITED ? undefined : permit.forWatcher(() => toolsOf(entity).keys()),
        session: { ...session, id: session.id?.split('.')[1] },
      }
    if (session.task !== undefined && !isAgent(entity) && entity.record.profile.callable?.tasks !== true)
      return NO_TASKS
    if (session.onlyReads && tool !== undefined && !isReadOnly(tool)) return MAY_WRITE
    const definition = tool === undefined ? '' : cachedFingerprint(tool)
    // A window gets no list, so only the called definition matters. With a login, that may be one which only this caller sees.
    const approved = asksForLogin(entity) ? (permit.approved ?? []) : [definition]
    // The definition may come from another instance.
    if (tool !== undefined && permit.verdict(tool.name, () => definition) === 'not_approved') return NOT_APPROVED
    return {
      permit: permit.approved && { approved },
      session: { ...session, definition },
    }
  }
}
