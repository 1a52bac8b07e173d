/** Heartbeats need no token, so a program would otherwise learn of its end only when it must register again. */
import { isJsonObject, type JsonObject } from '@rollcall/protocol'
import { type ClientOptions, RollcallClient } from '../client.ts'
import { pause, systemClock } from '../clock.ts'
import { registryUrls } from '../registry-urls.ts'
import { timeOf } from './written-fields.ts'

export interface WatchTokenOptions extends ClientOptions {
  /** Token for registrations, if it is not `token`. */
  readonly adminToken?: string
  readonly warn: (text: string) => void
  readonly signal: AbortSignal
}

const CHECK_MS = 60_000
const CONSEQUENCE =
  'the program keeps running, but a registry that requires a token will not register it again after an outage; replace the token'

/**
 * Checks the token once a minute and at its expiry, and warns once when it is useless. Resolves after the warning, when
 * the signal aborts, or at once without a token. Never rejects.
 */
export const watchToken = async (options: WatchTokenOptions): Promise<void> => {
  const { clock = systemClock, signal, warn } = options
  const token = options.adminToken ?? options.token
  if (token === undefined) return
  let expiresAtMs = Number.POSITIVE_INFINITY
  while (!signal.aborted) {
    // Invalid options also fail the registration, which reports them.
    const [asked] = await Promise.allSettled([loginOf({ ...options, token })])
    if (asked.status === 'rejected') return
    const login = asked.value
    if (signal.aborted) return
    if (typeof login?.rejection === 'string') return warn(`token rejected (${login.rejection}); ${CONSEQUENCE}`)
    if (isJsonObject(login?.caller)) expiresAtMs = timeOf(login.caller.expires_at) ?? Number.POSITIVE_INFINITY
    const leftMs = expiresAtMs - clock.wallMs()
    // A function may have a newer token by now.
    if (leftMs <= 0 && typeof token === 'string')
      return warn(`token expired at ${new Date(expiresAtMs).toISOString()}; ${CONSEQUENCE}`)
    await pause(clock, leftMs > 0 ? Math.min(leftMs, CHECK_MS) : CHECK_MS, signal)
  }
}

/** Returns the answer of the first node that accepts the token, else a rejection. A single node may have missed its grant. */
const loginOf = async (options: WatchTokenOptions): Promise<JsonObject | undefined> => {
  const { signal } = options
  let rejected: JsonObject | undefined
  for (const registry of registryUrls(options.registries)) {
    // A node that does not answer says nothing about the token, and the heartbeats report it.
    const [asked] = await Promise.allSettled([
      new RollcallClient({ ...options, registries: [registry] }).read('/v1/login', { signal }),
    ])
    if (asked.status === 'rejected') continue
    if (asked.value.rejection === undefined) return asked.value
    rejected = asked.value
  }
  return rejected
}
