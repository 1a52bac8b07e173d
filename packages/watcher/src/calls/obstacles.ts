/** Notices that no call would pass to a server that counts as healthy. The record tells the nodes (R13). */
import type { CallObstacle } from '@rollcall/protocol'
import { hasLogin } from '../loop/advice.ts'
import { type CheckResult, isAlive } from '../probes/types.ts'
import type { Target } from '../target.ts'

/** One reading can fail during a restart of the server. */
const FAILURES_MAX = 2

export class Obstacles {
  #needsLogin = false
  #failedReadings = 0

  onReading(result: CheckResult): void {
    this.#failedReadings = isAlive(result) ? 0 : this.#failedReadings + 1
    this.onCheck(result)
  }

  /** Takes a check of the MCP endpoint itself. */
  onCheck(result: CheckResult): void {
    if (isAlive(result)) this.#needsLogin = result.outcome === 'needs_login'
  }

  of(target: Target, hasPrivateTools: boolean | undefined): CallObstacle | undefined {
    if (target.callable === undefined) return undefined
    // Without a check of the owner, such a server is down.
    if (target.check !== undefined && this.#failedReadings >= FAILURES_MAX) return 'no_answer'
    if (this.#needsLogin) return hasLogin(target) ? 'login_refused' : 'login_missing'
    return hasPrivateTools ? 'private_tools' : undefined
  }
}
