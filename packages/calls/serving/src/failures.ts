/** Says why a request has no response, and whether it may have run. */
import { reasonOf } from '@rollcall/client'
import {
  type CallFailure,
  type Failure,
  mayHaveRun,
  type NotRun,
  notRun,
  RESULT_TOO_LARGE,
  withRetry,
} from '@rollcall/protocol'
import { NotSent, Refused, TooMuch } from '@rollcall/upstream'

/** The instance cannot take the call, and another one may. */
export const offline = (message: string, details?: Failure['details']): NotRun =>
  withRetry('other_instance', notRun('agent_offline', message, details))

/** Only one watcher has the login of a caller, so the node asks the others. */
export const noLogin = (message: string): NotRun => withRetry('login_holder', notRun('login_required', message))

/** Only a refusal with a challenge comes from the server's own check. Otherwise a tool may have passed on that of an API behind it. */
export const IN_PART = '; the call may have run in part'

export const NOT_APPROVED: NotRun = withRetry(
  'other_instance',
  notRun(
    'tool_changed',
    'the definition of this tool differs from the one that an admin has approved, so it was not called; an admin sees it with `rollcall service approve`',
  ),
)

export const NO_SESSION: NotRun = notRun('session_ended', 'this session has ended, or is not yours; begin a new one')

/** The causes of checks and channels, such as "was ended by SIGKILL", are written to follow the name of a server. */
export const sentenceOf = (error: unknown): string =>
  reasonOf(error).replace(
    /^(?:is|was|has|does|did|cannot|keeps|refuses|answered|sent|closed|wants|redirects|lists) /,
    'it $&',
  )

/** For an error from before the call was sent. A server that refuses has then refused only a greeting or a listing. */
export const unusable = (error: unknown): NotRun => {
  if (!(error instanceof Refused)) return offline(`its server cannot be used: ${sentenceOf(error)}`)
  const { failure } = error
  return failure.ran === 'no' ? failure : notRun(failure.code, failure.message.replace(IN_PART, ''), failure.details)
}

/** For an error from after the call was given to its channel. */
export const failureOf = (error: unknown): CallFailure => {
  if (error instanceof TooMuch) return RESULT_TOO_LARGE
  if (error instanceof Refused) return error.failure
  if (error instanceof NotSent) return unusable(error)
  return mayHaveRun('call_interrupted', `the call may have run, but its server gave no result: ${sentenceOf(error)}`)
}

export const isHeldByOther = ({ details }: Failure): boolean => details?.runs_already === true
