/** Notices that no call would pass to a server that counts as healthy. The record tells the nodes (R13). */
import type { CallObstacle, Verdict } from '@rollcall/protocol'
import { type Agent, missingExtension, REFUSES_LOGIN, type ServerLogins } from '@rollcall/serving'
import { type CheckResult, type Detection, isAlive } from '../probes/types.ts'
import { hasLogin } from '../target.ts'

/** One reading can fail during a restart of the server. */
const FAILURES_MAX = 2

/** These say that the server does not work, and not that the entry lacks something. */
const CAUSES: Partial<Record<CallObstacle, string>> = {
  login_refused: REFUSES_LOGIN,
  login_missing: 'its server has begun to ask for a login, and its watcher has none',
  no_answer: 'its server does not answer as an MCP server',
  no_start: 'its server fails to start',
}

/**
 * Nodes send such an instance no calls while there is another, so it is failing without them (H9).
 * @param hasTools the server has worked before. One that has always wanted a login is merely not callable.
 */
export const verdictOfObstacle = (obstacle: CallObstacle | undefined, hasTools: boolean): Verdict | undefined => {
  const cause = obstacle === undefined || (obstacle === 'login_missing' && !hasTools) ? undefined : CAUSES[obstacle]
  return cause === undefined ? undefined : { state: 'failing', cause }
}

export class Obstacles {
  #needsLogin = false
  #failsToStart = false
  #failedReadings = 0
  #agent: Agent | undefined

  onReading(result: Detection): void {
    if (isAlive(result)) this.#agent = result.agent
    this.#failsToStart = result.failsToStart === true
    this.#failedReadings = isAlive(result) ? 0 : this.#failedReadings + 1
    this.onCheck(result)
  }

  /** Takes a check of the MCP endpoint itself. */
  onCheck(result: CheckResult): void {
    if (isAlive(result)) this.#needsLogin = result.outcome === 'needs_login'
  }

  /** @param hasTools the registry has tools of this server, perhaps from an earlier run. */
  of(logins: ServerLogins, hasPrivateTools: boolean | undefined, hasTools: boolean): CallObstacle | undefined {
    const { target, kind } = logins
    if (target.callable === undefined) return undefined
    if (this.#failsToStart) return 'no_start'
    if (this.#agent && missingExtension(this.#agent, target.headers) !== undefined) return 'no_extension'
    // Without a check of the owner, such a server is down.
    if (target.check !== undefined && this.#failedReadings >= FAILURES_MAX) return 'no_answer'
    const worksWithout = target.oauth?.isOptional === true && !this.#needsLogin
    if (kind === 'shared' && !worksWithout && logins.reader() === undefined) return 'login_awaited'
    // Once the tools are known, each caller needs only their own login, whatever becomes of that with which they were read.
    if (kind === 'each' || kind === 'key') return this.#needsLogin && !hasTools ? 'login_awaited' : undefined
    if (this.#needsLogin && kind === 'shared') return 'login_refused'
    if (this.#needsLogin) return hasLogin(target) ? 'login_refused' : 'login_missing'
    return hasPrivateTools ? 'private_tools' : undefined
  }
}
