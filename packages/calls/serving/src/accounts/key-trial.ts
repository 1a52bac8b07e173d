/** Tries a key that a person has entered, before it is saved. No tool runs, and no agent gets a task. */
import { Refused, untilAborted } from '@rollcall/upstream'
import { Access } from '../logins/access.ts'
import type { Caller } from '../logins/caller-values.ts'
import { Credential, type Saved } from '../logins/credential.ts'
import type { ServerLogins } from '../logins/server-logins.ts'
import type { CalledServer } from '../sessions/called-server.ts'
import { tryServer } from '../sessions/try-server.ts'

/** An edge node waits 15 s for the whole answer. */
const LIMIT_MS = 10_000

class TrialAccess extends Access {
  readonly #credential: Credential

  constructor(logins: ServerLogins, caller: Caller, saved: Saved) {
    super(logins, caller)
    this.#credential = new Credential(saved)
  }

  override get credential(): Credential {
    return this.#credential
  }

  protected override onVerdict(): void {}
}

/** Only a clear refusal counts, so that an outage keeps nobody from connecting. Never rejects. */
export const isKeyRefused = async (
  server: CalledServer,
  logins: ServerLogins,
  caller: Caller,
  saved: Saved,
): Promise<boolean> => {
  // A process can exit for many reasons, and an API has no request that is harmless and sure to check a key.
  if (server.local !== undefined || server.target.openapi !== undefined) return false
  const ending = new AbortController()
  const cancel = server.clock.schedule(LIMIT_MS, () => ending.abort())
  const visitor = { caller: caller.caller, identity: new TrialAccess(logins, caller, saved) }
  try {
    await untilAborted(ending.signal, tryServer(server, visitor, ending.signal))
    return false
  } catch (error) {
    const code = error instanceof Refused ? error.failure.code : undefined
    // An agent is asked for a task that does not exist, which it may forbid to everybody.
    return code === 'login_required' || (code === 'forbidden' && server.agent === undefined)
  } finally {
    cancel()
  }
}
