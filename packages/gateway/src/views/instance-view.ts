/** Lists the instances to which callers are sent, in the answers of search and resolve. */
import type { EntityView } from '@rollcall/core'
import { safeUrl } from '@rollcall/http'
import { formatKey } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { RelayUrl } from './relay-view.ts'

const InstanceSchema = Type.Object({
  entity_id: Type.String(),
  entity_url: Type.String(),
  relay_url: RelayUrl,
  public_key: Type.String(),
  version: Type.Optional(Type.String()),
  labels: Type.Optional(Type.Record(Type.String(), Type.String())),
  suspect: Type.Boolean(),
})

export const routesSchema = (max: number) => ({
  instances: Type.Array(InstanceSchema, {
    description: `Up to ${max} of the selected active instances. Suspects only if no healthy one is selected.`,
  }),
  instances_total: Type.Integer({ description: 'Number of these instances, also beyond the length of the list.' }),
})

const instanceJson = ({
  id,
  suspect,
  relayUrl,
  record: { profile, publicKey },
}: EntityView): Static<typeof InstanceSchema> => ({
  entity_id: id,
  entity_url: safeUrl(profile.url),
  ...(relayUrl === undefined ? {} : { relay_url: safeUrl(relayUrl) }),
  public_key: formatKey(publicKey),
  ...(profile.version === undefined ? {} : { version: profile.version }),
  ...(profile.labels === undefined ? {} : { labels: profile.labels }),
  suspect: suspect === true,
})

export const routesJson = (routes: readonly EntityView[], max: number) => ({
  instances: routes.slice(0, max).map(instanceJson),
  instances_total: routes.length,
})
