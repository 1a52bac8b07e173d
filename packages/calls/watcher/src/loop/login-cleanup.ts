/** Ends the sessions and deletes the credentials of people whose tokens have ended, and deletes credentials that nobody has used for a month. */
import { pause, RollcallError } from '@rollcall/client'
import { type JsonObject, LOGIN_LIMITS } from '@rollcall/protocol'
import type { LoginStore } from '@rollcall/serving'
import { LruMap } from '@rollcall/utils'
import type { Shared } from '../loop/shared.ts'

const UNUSED_DAYS = 30
export const UNUSED_MS = UNUSED_DAYS * 86_400_000
/** The watcher asks, and is not told, so that it also learns what was revoked while it was cut off or not running. */
const ASK_MS = 5_000
const HANDLED_MAX = 10_000

/** Runs until the signal aborts. */
export const cleanUpLogins = async (
  store: LoginStore | undefined,
  shared: Pick<Shared, 'clock' | 'registry' | 'teams' | 'tunnels' | 'emit'>,
  signal: AbortSignal,
): Promise<void> => {
  const { clock, tunnels, emit } = shared
  // Each end counts once. A watcher whose clock is behind would otherwise keep ending the sessions of a new login.
  const handled = new LruMap<string, number>(HANDLED_MAX)
  while (!signal.aborted) {
    const sinceMs = clock.wallMs() - UNUSED_MS
    for (const one of store?.all() ?? [])
      if (store && one.saved.usedAtMs < sinceMs && store.usedAtMs(one) < sinceMs)
        await store.end(one, `it was deleted after ${UNUSED_DAYS} days without a call`)
    const connected = store?.all().map(({ saved }) => saved.caller) ?? []
    const callers = [...new Set([...connected, ...tunnels.pools.flatMap((pool) => pool.callers)])]
    try {
      for (let at = 0; at < callers.length; at += LOGIN_LIMITS.callersMax) {
        const some = callers.slice(at, at + LOGIN_LIMITS.callersMax)
        const ended = await endsOf(shared, some, signal)
        for (const one of store?.all() ?? [])
          if (Number(ended[one.saved.caller]) > one.saved.endedAtMs)
            await store?.end(one, 'the person who connected it has lost their access to rollcall')
        for (const [caller, atMs] of Object.entries(ended)) {
          if (handled.get(caller) === Number(atMs)) continue
          handled.set(caller, Number(atMs))
          for (const pool of tunnels.pools)
            pool.tell({ kind: 'caller_ended', agoMs: clock.wallMs() - Number(atMs) }, caller)
        }
      }
    } catch (error) {
      if (!(error instanceof RollcallError) && !signal.aborted) throw error
      // Other parts of the watcher report that no node answers. A session that nobody can use ends as idle anyway.
      if (error instanceof RollcallError && !error.retryable && connected.length > 0)
        emit({ kind: 'problem', detail: `cannot learn whose logins to delete: ${error.message}` })
    }
    await store?.settle()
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
