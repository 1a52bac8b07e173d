/** Fetches the card of an exposed agent through its tunnel. Its relayed address needs a token, and may be private. */

import type { RelayPort } from '@rollcall/module'
import { type CardPlace, cardPlaces, type EntityId, type Result } from '@rollcall/protocol'
import { unavailable } from './failures.ts'
import { type Fetched, type FetchLimits, readResponse } from './fetch-text.ts'

const ORIGIN = 'http://agent'

/** The whole exposed port belongs to the agent, so no place is shared. */
export const relayedPlaces = (exposedPath: string): readonly CardPlace[] =>
  cardPlaces(ORIGIN + exposedPath).map(({ url }) => ({ url, isShared: false }))

export const fetchRelayed = async (
  url: URL,
  { relay, id }: { readonly relay: RelayPort; readonly id: EntityId },
  { bytesMax, signal }: FetchLimits,
): Promise<Result<Fetched>> => {
  const timeout = unavailable('timeout', 'the agent did not respond in time')
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => resolve(timeout), { once: true })
    relay.requestCard(id, url.pathname + url.search, signal).then((answer) => {
      if (!answer.ok) return resolve(unavailable('unreachable', answer.message))
      const response = answer.value
      response.on('error', ({ message }) => resolve(unavailable('unreachable', message)))
      readResponse(url, response, bytesMax, (hop) => {
        if (!hop.ok) resolve(hop)
        else if ('text' in hop.value) resolve({ ok: true, value: hop.value })
        else resolve(unavailable('redirect', 'the exposed agent redirects; serve its card at the place itself'))
        response.destroy()
      })
    }, reject)
  })
}
