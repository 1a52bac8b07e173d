/** Says why a request has no response, and whether it may have run. No failure shows a secret of the owner. */
import { reasonOf } from '@rollcall/client'
import { type Failure, fail, RESULT_TOO_LARGE } from '@rollcall/protocol'
import { NotSent, TooMuch } from '../channels/channel.ts'
import { withoutAddress } from '../loop/advice.ts'
import { publishable } from '../probes/requests.ts'
import { hideSecrets, namedSecrets } from '../probes/secrets.ts'
import type { Target } from '../target.ts'
import type { CalledServer } from './called-server.ts'
import type { Seat, Seats } from './seats.ts'

export const NO_SESSION: Failure = fail('session_ended', 'this session has ended, or is not yours; begin a new one')

const RUNS_ALREADY =
  ', while another session has a process of it. If it can run only once, as with a lock or a port, its owner must set `shared`'

export const unusable = (error: unknown): Failure =>
  fail('agent_offline', `its server cannot be used: ${reasonOf(error)}`)

export const failureOf = (error: unknown): Failure => {
  if (error instanceof TooMuch) return RESULT_TOO_LARGE
  if (error instanceof NotSent) return unusable(error)
  return fail('call_interrupted', `the call may have run, but its server gave no result: ${reasonOf(error)}`)
}

/** For a session that has failed before its first answer. */
export const failedStart = ({ local, target }: CalledServer, seats: Seats, seat: Seat, error: unknown): Failure => {
  const failure = unusable(error)
  if (local === undefined || target.isShared === true) return failure
  local.onFailedStart()
  return seats.hasOthers(seat) ? { ...failure, message: failure.message + RUNS_ALREADY } : failure
}

export const isHeldByOther = ({ message }: Failure): boolean => message.endsWith(RUNS_ALREADY)

export const withoutOwnersSecrets = (text: string, target: Target): string => {
  const { secrets = [], command, env } = target
  return withoutAddress(hideSecrets(text, [...secrets, ...namedSecrets(command, env)]), target)
}

export const published = (failure: Failure, target: Target): Failure => ({
  ...failure,
  message: publishable(withoutOwnersSecrets(failure.message, target), target),
})
