/** Lists the instances to which callers are sent, in the answers of search and resolve. */
import type { RouteSchema } from '@rollcall/answers'
import type { EntityView } from '@rollcall/core'
import { safeUrl } from '@rollcall/http'
import { formatKey } from '@rollcall/protocol'
import type { Static } from '@sinclair/typebox'

const instanceJson = ({
  id,
  suspect,
  isFailing,
  relayUrl,
  record: { profile, publicKey },
}: EntityView): Static<typeof RouteSchema> => ({
  entity_id: id,
  entity_url: safeUrl(profile.url),
  ...(relayUrl === undefined ? {} : { relay_url: safeUrl(relayUrl) }),
  public_key: formatKey(publicKey),
  ...(profile.version === undefined ? {} : { version: profile.version }),
  ...(profile.labels === undefined ? {} : { labels: profile.labels }),
  suspect: suspect === true,
  ...(isFailing === true && { failing: true }),
})

export const routesJson = (routes: readonly EntityView[], max: number) => ({
  instances: routes.slice(0, max).map(instanceJson),
  instances_total: routes.length,
})
