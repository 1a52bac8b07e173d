/** What a caller is told when its session does not start, or is lost. */
import { type NotRun, notRun } from '@rollcall/protocol'
import { BrokenSource, Exited } from '@rollcall/upstream'
import { noLogin, offline, sentenceOf, unusable } from '../failures.ts'
import type { CalledServer } from './called-server.ts'

const RUNS_ALREADY =
  'Another session has a process of it. If it can run only once, as with a lock or a port, its owner must set `shared`. A session of your own gives way within a minute after its editor has closed'

/** For a session that has failed before its first answer. @param hasOthers other sessions of the server are open. */
export const failedStart = ({ local, target }: CalledServer, hasOthers: boolean, error: unknown): NotRun => {
  const failure = unusable(error)
  if (local === undefined || target.isShared === true) return failure
  local.onFailedStart()
  if (!(error instanceof Exited)) return failure
  const message = `its server fails to start: ${sentenceOf(error)}, and its output is in the log of its watcher`
  if (target.callable?.login === 'key')
    return noLogin(
      `${sentenceOf(error)} at its start, perhaps because your key is wrong or has expired. If it is right, its team can find the cause in the log of its watcher`,
    )
  return hasOthers && !(error instanceof BrokenSource)
    ? offline(`${message}. ${RUNS_ALREADY}`, { runs_already: true })
    : offline(message)
}

/** The one refusal with which a caller learns that its session is gone. */
export const lostSession = ({ local }: CalledServer, cause: string): NotRun => {
  const next = 'The tool was not called; the next call starts a new session'
  return notRun(
    'session_ended',
    `${local ? 'the process of ' : ''}your session ${cause}, so its state is lost. ${next}`,
  )
}
