/** Names and tags under which tools of other projects group entities. */
import type { EntityView } from '@rollcall/core'
import { slugOf } from '@rollcall/protocol'

/** Returns the name of the service that an entity is an instance of. It is a valid DNS label. */
export const serviceNameOf = ({ id, record }: EntityView): string => slugOf(record.name) || id.slice(-32)

/**
 * Returns the tags of an entity and its category, without duplicates.
 *
 * Proxies that read services from Consul take some tags as their own configuration, such as
 * `traefik.http.routers.x.rule=…` and `urlprefix-/`. Strangers must not configure them, so such tags are left out.
 */
export const tagsOf = ({ record: { profile } }: EntityView): readonly string[] => [
  ...new Set([...profile.tags, profile.category].filter((tag) => tag !== '' && !/[=/]|^urlprefix-/i.test(tag))),
]
