/** Names and tags under which tools of other projects group entities. */

import { hash } from 'node:crypto'
import type { EntityView } from '@rollcall/core'
import { type EntityId, foldText, plainName, slugOf } from '@rollcall/protocol'

const LABEL_CHARS_MAX = 63
/** No display name yields two hyphens in a row, so none can take a label that has them. */
const MARK = '--'
const NAME_DIGITS = 12
/** Enough that nobody can find a key for the label of another service. */
const SERVICE_DIGITS = 20

/**
 * Returns the permanent label of a display name, such as `c-helper--1f0c9a417be0`. Names that differ only in case, spaces
 * or Unicode normalization have the same one.
 */
export const labelOfName = (name: string): string => {
  const key = plainName(name)
  return marked(slugOf(key) || 'name', hash('sha256', key).slice(0, NAME_DIGITS))
}

/** Returns the permanent label of a service. */
export const labelOfService = ({ id, name }: { readonly id: string; readonly name: string }): string =>
  marked(name, id.slice(-SERVICE_DIGITS))

/** `join` returns one flat string. With `+`, each label would keep its parts in memory. */
const marked = (slug: string, digits: string): string =>
  [slug.slice(0, LABEL_CHARS_MAX - MARK.length - digits.length).replace(/-$/, ''), digits].join(MARK)

/** Returns the label of one entity: the hexadecimal digits of its id. */
export const labelOfId = (id: EntityId): string => id.slice(-32)

export const isIdLabel = (label: string): boolean => /^[0-9a-f]{32}$/.test(label)

/** Returns the ids that can have this label. */
export const idsOfLabel = (label: string): readonly EntityId[] => [`zns:${label}`, `zns:svc:${label}`] as EntityId[]

/**
 * Returns the tags of an entity and its category, without duplicates.
 *
 * Proxies that read services from Consul take some tags as their own configuration, such as
 * `traefik.http.routers.x.rule=…` and `urlprefix-/`. Strangers must not configure them, so such tags are left out.
 */
export const tagsOf = ({ record: { profile } }: EntityView): readonly string[] => {
  const tags = new Map<string, string>()
  for (const tag of [...profile.tags, profile.category]) {
    const key = foldText(tag)
    if (key !== '' && !tags.has(key) && !/[=/]|^urlprefix-/.test(key)) tags.set(key, tag)
  }
  return [...tags.values()]
}
