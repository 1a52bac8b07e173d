/** Deletes the credentials of people whose tokens have ended, and those that nobody has used for a month. */
import { pause, RollcallError } from '@rollcall/client'
import { type JsonObject, LOGIN_LIMITS } from '@rollcall/protocol'
import type { LoginStore } from '@rollcall/serving'
import type { Shared } from '../loop/shared.ts'

const UNUSED_DAYS = 30
export const UNUSED_MS = UNUSED_DAYS * 86_400_000
/** The watcher asks, and is not told, so that it also learns what was revoked while it was cut off or not running. */
const ASK_MS = 5_000

/** Runs until the signal aborts. */
export const cleanUpLogins = async (
  store: LoginStore,
  shared: Pick<Shared, 'clock' | 'registry' | 'teams' | 'emit'>,
  signal: AbortSignal,
): Promise<void> => {
  const { clock, emit } = shared
  while (!signal.aborted) {
    const sinceMs = clock.wallMs() - UNUSED_MS
    for (const one of store.all())
      if (one.saved.usedAtMs < sinceMs && store.usedAtMs(one) < sinceMs)
        await store.end(one, `it was deleted after ${UNUSED_DAYS} days without a call`)
    const callers = [...new Set(store.all().map(({ saved }) => saved.caller))]
    try {
      for (let at = 0; at < callers.length; at += LOGIN_LIMITS.callersMax) {
        const some = callers.slice(at, at + LOGIN_LIMITS.callersMax)
        const ended = await endsOf(shared, some, signal)
        for (const one of store.all())
          if (Number(ended[one.saved.caller]) > one.saved.endedAtMs)
            await store.end(one, 'the person who connected it has lost their access to rollcall')
      }
    } catch (error) {
      if (!(error instanceof RollcallError) && !signal.aborted) throw error
      // Other parts of the watcher report that no node answers.
      if (error instanceof RollcallError && !error.retryable)
        emit({ kind: 'problem', detail: `cannot learn whose logins to delete: ${error.message}` })
    }
    await store.settle()
    // With thousands of people, it still asks the nodes no more than twice a second.
    await pause(clock, Math.max(ASK_MS, (500 * callers.length) / LOGIN_LIMITS.callersMax), signal)
  }
}

/** The token of one team may have ended, while the services of the others go on. @throws RollcallError */
const endsOf = async (
  { registry, teams }: Pick<Shared, 'registry' | 'teams'>,
  callers: readonly string[],
  signal: AbortSignal,
): Promise<JsonObject> => {
  const [last, ...others] = teams.tokens
  for (const token of [undefined, ...others]) {
    try {
      return await registry.ask(undefined, (client) => client.endedCallers(callers, { signal }), token)
    } catch (error) {
      if (!(error instanceof RollcallError) || error.retryable) throw error
    }
  }
  return registry.ask(undefined, (client) => client.endedCallers(callers, { signal }), last)
}
