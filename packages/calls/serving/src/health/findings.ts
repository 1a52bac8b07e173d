/** Says what one request shows about the health of its server, whatever kind of server that is (H9). */

import { BROKEN_ANSWER, type CallFault, type CallFinding, faultOfStatus, NO_CONNECTION } from '@rollcall/client/node'
import { type CallFailure, type CallOutcome, RPC_CODE } from '@rollcall/protocol'
import { Exited, LoginRefused, NotSent, Refused, TooMuch, Unreachable } from '@rollcall/upstream'
import { AgentError } from '../agents/answers.ts'
import { WITHDRAWN } from '../channels/tool-channel.ts'
import type { Seen } from '../exchange.ts'
import { isHeldByOther } from '../failures.ts'

export const REFUSES_LOGIN = 'its server refuses the login of its watcher'
export const NO_ANSWER: CallFault = { is: 'failure', cause: 'its server does not answer calls' }
export const FAILED_TASK: CallFault = { is: 'error', cause: 'all its tasks fail' }
const TOOL_ERROR: CallFault = { is: 'error', cause: 'its tools answer every call with an error' }
const INTERNAL_ERROR: CallFault = { is: 'failure', cause: 'its server answers calls with an internal error' }
const PROCESS_ENDED: CallFault = { is: 'failure', cause: 'its process ends during calls' }

/** The server says that the request is at fault, or asks the caller for something. */
const ABOUT_REQUEST: ReadonlySet<number> = new Set([
  RPC_CODE.parseError,
  RPC_CODE.invalidRequest,
  RPC_CODE.methodNotFound,
  RPC_CODE.invalidParams,
  RPC_CODE.headerMismatch,
  RPC_CODE.missingCapability,
  RPC_CODE.unsupportedVersion,
  RPC_CODE.urlElicitation,
])
/** These may mean that a proxy has lost the server, or that the owner's key has lost its rights. Any other 4xx is about the request. */
const MAY_BE_OF_SERVER: ReadonlySet<number> = new Set([403, 404, 410])

/** A tool may pass on the refusal of an API behind it, so that of a call proves less than that of a greeting. */
const refusedLogin = ({ isPersonal }: Seen, isOfCall: boolean): CallFault | undefined =>
  isPersonal ? undefined : { is: isOfCall ? 'failure' : 'proof', cause: REFUSES_LOGIN }

/** Judges an answer that is an error. Returns undefined if the request is to blame. */
const faultOfAnswer = (seen: Seen): CallFault | undefined => {
  const { status = 200, code } = seen
  if (code !== undefined && ABOUT_REQUEST.has(code)) return undefined
  if (status >= 500) return faultOfStatus(status)
  if (code === RPC_CODE.internal) return INTERNAL_ERROR
  if (status === 401) return refusedLogin(seen, true)
  if (status < 400) return TOOL_ERROR
  return MAY_BE_OF_SERVER.has(status) ? faultOfStatus(status) : undefined
}

/** Returns undefined for a request that says nothing about the server, such as one with invalid arguments. */
export const findingOf = (end: CallOutcome | CallFailure, seen: Seen): CallFinding | undefined => {
  const { error, status = 200, isSent = false } = seen
  if (end === 'ok') return 'success'
  if (end === 'tool_error' || end === 'agent_error') return faultOfAnswer(seen)
  if (typeof end === 'string' || end.code === 'login_required' || isHeldByOther(end)) return undefined
  if (status >= 400 || seen.code !== undefined) return faultOfAnswer(seen)
  if (error instanceof Refused && error.cause instanceof AgentError)
    return faultOfAnswer({ ...seen, status: error.cause.status, code: error.cause.code })
  if (error instanceof Unreachable) return NO_CONNECTION
  if (error instanceof LoginRefused) return refusedLogin(seen, isSent)
  if (error instanceof Exited) return PROCESS_ENDED
  // A server that has forgotten a session, and so has not run the request, has only restarted.
  const isOfOthers =
    error instanceof Refused || error instanceof TooMuch || error instanceof NotSent || error === WITHDRAWN
  if (error === undefined || isOfOthers) return undefined
  return isSent ? BROKEN_ANSWER : NO_ANSWER
}
