/** Says why a request has no response, and whether it may have run. */
import { reasonOf } from '@rollcall/client'
import { type Failure, fail, RESULT_TOO_LARGE } from '@rollcall/protocol'
import { BrokenSource, Exited, NotSent, Refused, TooMuch } from '@rollcall/upstream'
import type { CalledServer } from './sessions/called-server.ts'

export const NOT_APPROVED: Failure = fail(
  'tool_changed',
  'the definition of this tool differs from the one that an admin has approved, so it was not called; an admin sees it with `rollcall service approve`',
)

export const NO_SESSION: Failure = fail('session_ended', 'this session has ended, or is not yours; begin a new one')

const RUNS_ALREADY =
  'Another session has a process of it. If it can run only once, as with a lock or a port, its owner must set `shared`. A session of your own gives way within a minute after its editor has closed'

/** The causes of checks and channels, such as "was ended by SIGKILL", are written to follow the name of a server. */
const sentenceOf = (error: unknown): string =>
  reasonOf(error).replace(
    /^(?:is|was|has|does|did|cannot|keeps|refuses|answered|sent|closed|wants|redirects|lists) /,
    'it $&',
  )

export const unusable = (error: unknown): Failure =>
  error instanceof Refused ? error.failure : fail('agent_offline', `its server cannot be used: ${sentenceOf(error)}`)

export const failureOf = (error: unknown): Failure => {
  if (error instanceof TooMuch) return RESULT_TOO_LARGE
  if (error instanceof NotSent || error instanceof Refused) return unusable(error)
  return fail('call_interrupted', `the call may have run, but its server gave no result: ${sentenceOf(error)}`)
}

/** For a session that has failed before its first answer. @param hasOthers other sessions of the server are open. */
export const failedStart = ({ local, target }: CalledServer, hasOthers: boolean, error: unknown): Failure => {
  const failure = unusable(error)
  if (local === undefined || target.isShared === true) return failure
  local.onFailedStart()
  if (!(error instanceof Exited)) return failure
  const message = `its server fails to start: ${sentenceOf(error)}, and its output is in the log of its watcher`
  if (target.callable?.login === 'key')
    return fail(
      'login_required',
      `${sentenceOf(error)} at its start, perhaps because your key is wrong or has expired. If it is right, its team can find the cause in the log of its watcher`,
    )
  return hasOthers && !(error instanceof BrokenSource)
    ? fail(failure.code, `${message}. ${RUNS_ALREADY}`, { runs_already: true })
    : fail(failure.code, message)
}

export const isHeldByOther = ({ details }: Failure): boolean => details?.runs_already === true

/** The one refusal with which a caller learns that its session is gone. */
export const lostSession = ({ local }: CalledServer, cause: string): Failure => {
  const next = 'The tool was not called; the next call starts a new session'
  return fail('session_ended', `${local ? 'the process of ' : ''}your session ${cause}, so its state is lost. ${next}`)
}
