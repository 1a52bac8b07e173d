/** The path of every request through a watcher: admission, session, limits, approval, the exchange with the server, and recovery. */
import { reasonOf } from '@rollcall/client'
import {
  type CallEnvelope,
  type CallFailure,
  calledTool,
  isListening,
  isRequest,
  notRun,
  withRetry,
} from '@rollcall/protocol'
import { following, NotSent, Refused, Unreachable, untilAborted } from '@rollcall/upstream'
import { LruMap } from '@rollcall/utils'
import { ConcurrencyLimit } from './concurrency-limit.ts'
import type { Admitted, Exchange, Judged, Served } from './exchange.ts'
import { failureOf, isHeldByOther, NO_SESSION, NOT_APPROVED, offline, unusable } from './failures.ts'
import { whyNotOffered } from './offer/offered.ts'
import { ClientExchange } from './own-address/client-exchange.ts'
import { published } from './owners-secrets.ts'
import type { Link } from './sessions/called-server.ts'
import { failedStart, lostSession } from './sessions/failures.ts'
import type { SessionPool } from './sessions/pool.ts'
import type { Session } from './sessions/session.ts'
import { IDLE_MS, type SessionBasis } from './sessions/state.ts'
import { Silent } from './tool-calls/session-tools.ts'
import { ToolExchange } from './tool-calls/tool-exchange.ts'

const PASSED_MAX = 10_000
const AT_OTHER = notRun('rate_limited', 'this caller has its session at another instance')

/** The id by which a client has named its session. No other session, and no other instance, can serve that request. */
export const pinnedId = ({ session }: CallEnvelope): string | undefined =>
  session.kind === 'client' ? session.id : undefined

const kindOf = (envelope: CallEnvelope): 'calls' | 'notices' | 'streams' => {
  if (isListening(envelope)) return 'streams'
  return envelope.message !== undefined && isRequest(envelope.message) ? 'calls' : 'notices'
}

const basisOf = ({ envelope, access, server }: Admitted): SessionBasis => ({
  caller: envelope.caller,
  callerValues: access?.callerValues,
  credential: access?.credential?.serial,
  process: server.local === undefined ? 'none' : server.target.isShared === true ? 'shared' : 'own',
})

export class Pipeline {
  readonly #sessions: SessionPool
  readonly #admit: (incoming: Judged) => Admitted | CallFailure
  /** Answers and cancellations have a limit of their own, because the calls wait for them. */
  readonly #limits = {
    calls: new ConcurrencyLimit('calls', 128, 256),
    notices: new ConcurrencyLimit('notifications', 128, 256),
    streams: new ConcurrencyLimit('streams', 1_000, 2_000),
  }
  /** When each caller was last passed to another instance. It must stay there, also when there is room here again. */
  readonly #passed = new LruMap<string, number>(PASSED_MAX)

  constructor(sessions: SessionPool, admit: (incoming: Judged) => Admitted | CallFailure) {
    this.#sessions = sessions
    this.#admit = admit
  }

  /** Never rejects, and never repeats a call that may have run. @param mayRepeat false once the answer has begun. */
  async serve(incoming: Judged, mayRepeat: () => boolean): Promise<Served> {
    const request = this.#admit(incoming)
    if ('code' in request) return request
    const { envelope, signal } = request
    const { caller, session } = envelope
    const exchange =
      session.kind === 'window' ? new ToolExchange(request, session) : new ClientExchange(request, session)
    const key = `${caller}\n${exchange.sessionName}`
    const held = this.#sessions.find(key, basisOf(request))
    const found = held?.isOpen || kindOf(envelope) === 'notices' ? held : undefined
    const served =
      this.#withoutServer(request, exchange, key, found) ?? (await this.#limited(request, exchange, key, found))
    if (served === 'answered') return served
    if (served.retry === 'other_instance' && !signal.aborted && mayRepeat()) {
      // A server over HTTP that has restarted has forgotten its sessions.
      const isLost = found?.isOpen === false
      if (isLost || (isHeldByOther(served) && this.#sessions.endAbandoned(caller))) {
        Object.assign(incoming.seen, { error: undefined, status: undefined })
        return this.serve(incoming, () => false)
      }
    }
    return published(served, request.offer())
  }

  #withoutServer(request: Admitted, exchange: Exchange, key: string, found: Session | undefined): Served | undefined {
    const { session, message } = request.envelope
    const isPinned = pinnedId(request.envelope) !== undefined
    if (isPinned && found === undefined) return NO_SESSION
    const refusal = message && whyNotOffered(message, isPinned, request.offer())
    if (refusal !== undefined) return exchange.refuse(refusal)
    const end = session.kind === 'window' || message?.method === 'tools/call' ? this.#sessions.takeEnd(key) : undefined
    if (end && (end.refuses === 'everybody' || session.kind === 'client' || session.isModel))
      return lostSession(request.server, end.cause)
    if (session.kind === 'window' && (session.holder ?? request.server.holder) !== request.server.holder)
      return lostSession(
        request.server,
        'was at a watcher that has restarted, or at an instance that no longer gets your calls',
      )
    return exchange.shortcut(found)
  }

  /** A caller that has nothing to lose here is told to try another instance if there is no room. */
  async #limited(request: Admitted, exchange: Exchange, key: string, found: Session | undefined): Promise<Served> {
    const { caller, hasOthers } = request.envelope
    const [kind, nowMs] = [kindOf(request.envelope), request.server.clock.monotonicMs()]
    const wasPassed = !found && hasOthers && nowMs - (this.#passed.get(key) ?? Number.NEGATIVE_INFINITY) < IDLE_MS
    const work = async (): Promise<Served> => {
      const session = found ?? this.#sessions.add(key, basisOf(request), hasOthers, (signal) => exchange.open(signal))
      if ('code' in session) return session
      const isStream = kind === 'streams'
      session.on({ kind: 'request_began', isStream })
      return this.#inSession(request, exchange, session).finally(() => session.on({ kind: 'request_ended', isStream }))
    }
    const served = wasPassed ? AT_OTHER : await this.#limits[kind].run(caller, work)
    const isFree = found === undefined || found.link?.channel.isStateful === false
    if (served === 'answered' || served.ran !== 'no' || served.code !== 'rate_limited' || !isFree) return served
    if (hasOthers) this.#passed.set(key, nowMs)
    return withRetry('other_then_same', served)
  }

  async #inSession(request: Admitted, exchange: Exchange, session: Session): Promise<Served> {
    const { envelope, signal: left, server } = request
    const isGreeting = envelope.message?.method === 'initialize' && pinnedId(envelope) === undefined
    let isSent = false
    try {
      const link = session.link ?? (await untilAborted(left, session.opening))
      return await following([left, session.signal], async (ending) => {
        const tool = calledTool(envelope.message)
        const stranger = server.doubt && (await untilAborted(ending.signal, server.doubt))
        if (stranger !== undefined) return offline(stranger)
        const fingerprint = tool === undefined ? tool : await exchange.fingerprintIn(session, link, ending.signal)
        // The node has checked the definition in the registry. That of this session can differ.
        const verdict = (tool !== undefined && request.offer().permit?.verdict(tool, () => fingerprint)) || 'passes'
        // Without a fingerprint, a window is about to be told that there is no such tool, and a client has not listed the tools.
        const isMoot = fingerprint === undefined && (envelope.session.kind === 'window' || verdict === 'not_approved')
        if (verdict !== 'passes' && !isMoot) return NOT_APPROVED
        isSent = true
        return exchange.send(session, link, ending)
      })
    } catch (error) {
      const cause: unknown = session.link?.channel.ended.reason ?? error
      const isOurs = session.signal.aborted && !session.isBroken && (session.link || error === session.signal.reason)
      if (!isOurs && !left.aborted) Object.assign(request.seen, { error: cause, isSent })
      if (isGreeting) void session.close('did not begin')
      if (left.aborted) return isSent ? failureOf(cause) : unusable(error)
      if (isGreeting || !session.link) return failedStart(server, this.#sessions.hasOthers(session), cause)
      // A server that has restarted may refuse its old sessions like a wrong login. A new session shows which of the two it is.
      const mayBeSession =
        !isSent &&
        !session.link.channel.isPipe &&
        session.state.hasRun &&
        error instanceof Refused &&
        error.failure.code === 'login_required' &&
        error.failure.ran === 'maybe'
      if (error instanceof Refused && !mayBeSession) return isSent ? error.failure : unusable(error)
      if (isSent && !(error instanceof NotSent)) return failureOf(cause)
      giveUp(session, session.link, error)
      return unusable(new NotSent(reasonOf(error)))
    }
  }
}

/** For a session in which a call could not be sent. A process that is only slow to read is kept. */
const giveUp = (session: Session, { channel, forget }: Link, error: unknown): void => {
  if (!channel.isPipe || error instanceof Unreachable) {
    forget?.()
    session.on({ kind: 'server_failed' })
  } else if (error instanceof Silent) session.on({ kind: 'server_ended', cause: 'has stopped answering' })
}
