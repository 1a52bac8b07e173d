/**
 * The life of one session of one caller, without input or output. `SessionPool` carries out what follows from it.
 *
 *     open ──► draining ──► ended
 *       └─────────────────────▲
 *
 * A draining session takes no new call, and ends with the last one that runs.
 */

export const IDLE_MS = 600_000

export interface SessionEnd {
  /** Continues a sentence about the session or its process. */
  readonly cause: string
  /** Whose next call is refused once, to say that the state is lost. A script that runs once an hour must not fail each time. */
  readonly refuses: 'nobody' | 'models' | 'everybody'
}

/** What a session is made of. A server may have decided at the handshake who calls, and what they may do. */
export interface SessionBasis {
  readonly caller: string
  /** What the server is told about the caller, such as the teams. */
  readonly callerValues: string | undefined
  /** Tells the logins and keys of this caller apart. A renewed token keeps its number. */
  readonly credential: number | undefined
  readonly process: 'own' | 'shared' | 'none'
}

export interface SessionState extends SessionBasis {
  readonly phase: 'open' | 'draining' | 'ended'
  readonly calls: number
  /** A client that listens is still there, even if it asks nothing. */
  readonly streams: number
  readonly hasListened: boolean
  /** Until a call has run, nothing is lost with the session. */
  readonly hasRun: boolean
  readonly beganMs: number
  readonly usedMs: number
  /** Present once it is no longer open. */
  readonly end: SessionEnd | undefined
}

export type SessionEvent =
  | { readonly kind: 'request_began' | 'request_ended'; readonly isStream: boolean }
  | { readonly kind: 'call_sent' | 'time_passed' | 'login_ended' | 'server_changed' | 'server_failed' | 'restarted' }
  | { readonly kind: 'caller_ended'; readonly agoMs: number }
  | { readonly kind: 'caller_seen'; readonly callerValues: string | undefined }
  | { readonly kind: 'credential_seen'; readonly credential: number | undefined }
  | { readonly kind: 'server_ended' | 'closed'; readonly cause: string }

export const newSession = (basis: SessionBasis, usedMs: number): SessionState => ({
  ...basis,
  phase: 'open',
  calls: 0,
  streams: 0,
  hasListened: false,
  hasRun: false,
  beganMs: usedMs,
  usedMs,
  end: undefined,
})

export const stepSession = (state: SessionState, event: SessionEvent, nowMs: number): SessionState => {
  const next = state.phase === 'ended' ? state : afterEvent(state, event, nowMs)
  return next.phase === 'draining' && next.calls === 0 ? { ...next, phase: 'ended' } : next
}

const afterEvent = (state: SessionState, event: SessionEvent, nowMs: number): SessionState => {
  const { calls, streams, process } = state
  switch (event.kind) {
    case 'request_began':
      return event.isStream ? { ...state, streams: streams + 1, hasListened: true } : { ...state, calls: calls + 1 }
    case 'request_ended':
      return { ...state, usedMs: nowMs, ...(event.isStream ? { streams: streams - 1 } : { calls: calls - 1 }) }
    case 'call_sent':
      return { ...state, hasRun: true }
    case 'time_passed':
      if (calls + streams > 0 || nowMs < state.usedMs + IDLE_MS) return state
      return leave(state, 'ended', `was ended after ${IDLE_MS / 60_000} minutes without a call`)
    case 'caller_seen':
      if (event.callerValues === state.callerValues) return state
      return leave(state, 'ended', 'was ended, because your teams or your name have changed')
    case 'caller_ended':
      // A person can log in again.
      return state.beganMs > nowMs - event.agoMs
        ? state
        : leave(state, 'ended', 'was ended with your login to rollcall')
    case 'credential_seen':
      if (event.credential === state.credential) return state
      return leave(state, 'draining', 'was ended with its login', 'nobody')
    case 'login_ended':
      return leave(state, 'ended', 'was ended with its login', 'nobody')
    case 'server_changed':
      return leave(state, 'draining', 'was ended, because its owner has changed the server')
    case 'restarted':
      return leave(state, 'draining', 'was ended, because its team has restarted the service', 'models')
    case 'server_failed':
      return leave(state, 'draining', 'no longer works', 'nobody')
    case 'server_ended':
      return leave(state, 'ended', event.cause, process === 'none' ? 'nobody' : 'everybody')
    case 'closed':
      return leave(state, 'ended', event.cause)
  }
}

/** Most servers over HTTP give out ids of sessions in which they keep nothing, so by default only the end of a process is told. */
const leave = (
  state: SessionState,
  phase: 'draining' | 'ended',
  cause: string,
  refuses: SessionEnd['refuses'] = state.process === 'own' ? 'models' : 'nobody',
): SessionState => ({ ...state, phase, end: state.end ?? { cause, refuses: state.hasRun ? refuses : 'nobody' } })
