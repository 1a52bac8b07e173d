/** Entities as entries of a catalog (ARD 0.91). */

import type { EntityView } from '@rollcall/core'
import { isoTime, safeUrl, statusJson } from '@rollcall/http'
import { type Cards, type EntityProtocol, type HeldCards, protocolOf } from '@rollcall/module'
import {
  type EntityId,
  entityTypeOf,
  isJsonObject,
  type JsonObject,
  parseEntityId,
  parseJsonObject,
} from '@rollcall/protocol'
import { endpointOf } from '../instances/address.ts'
import { tagsOf } from '../instances/labels.ts'

export interface Catalog {
  /** Public URL of this node, without a slash at the end. */
  readonly url: string
  readonly domain: string
  readonly cards: HeldCards & Pick<Cards, 'examplesOf'>
}

/** Skills shown of one entity. A capability summary can name a thousand, and one answer counts those of 200 entities. */
const SKILLS_MAX = 64

const MEDIA_TYPES: Readonly<Record<EntityProtocol, string>> = {
  a2a: 'application/a2a-agent-card+json',
  mcp: 'application/mcp-server-card+json',
  api: 'application/vnd.oai.openapi+json',
  other: 'application/agent-card+json',
}

export const entryOf = (entity: EntityView, { url, domain, cards }: Catalog): JsonObject => {
  const { id, record, lastBeatMs } = entity
  const { name, summary, version, labels, capabilitySummary } = record.profile
  const protocol = protocolOf(entity, cards)
  const examples = cards.examplesOf(entity)
  const skills = capabilitySummary === undefined ? undefined : skillsOf(capabilitySummary)
  return {
    identifier: `urn:air:${domain}:${id.slice(-32)}:${entityTypeOf(id)}`,
    displayName: name,
    type: MEDIA_TYPES[protocol],
    ...contentOf(entity, protocol, url),
    ...(summary === '' ? {} : { description: summary }),
    tags: tagsOf(entity),
    ...(skills === undefined ? {} : { capabilities: skills }),
    // The specification requires two to five.
    ...(examples.length < 2 ? {} : { representativeQueries: [...examples] }),
    ...(version === undefined ? {} : { version }),
    ...(labels === undefined ? {} : { labels: Object.entries(labels).map(([key, value]) => `${key}:${value}`) }),
    updatedAt: isoTime(record.updatedAtMs),
    metadata: {
      entityId: id,
      endpoint: endpointOf(entity)?.href ?? '',
      ...statusJson(entity),
      ...(lastBeatMs === undefined ? {} : { lastHeartbeat: isoTime(lastBeatMs) }),
    },
  }
}

/** Returns the id in an identifier of `entryOf`, or undefined if it has another format. */
export const idOfEntry = (identifier: string): EntityId | undefined => {
  const [, digits, type] = /^urn:air:[a-z0-9.-]+:([0-9a-f]{32}):(agent|service)$/i.exec(identifier) ?? []
  return digits === undefined ? undefined : parseEntityId(type === 'service' ? `zns:svc:${digits}` : `zns:${digits}`)
}

/** An entry has either the address of its content or the content itself. */
const contentOf = ({ id, record }: EntityView, protocol: EntityProtocol, url: string): JsonObject => {
  const { name, summary, openapiUrl } = record.profile
  if (protocol === 'a2a') return { url: `${url}/v1/entities/${id}/card` }
  if (protocol === 'mcp') return { url: `${url}/v1/entities/${id}/server-card` }
  if (protocol === 'api') return { url: safeUrl(openapiUrl ?? '') }
  return { data: { name, description: summary, url: safeUrl(record.profile.url) } }
}

/** Returns the skills that a capability summary names, as texts or as objects with a name. */
const skillsOf = (summary: string): string[] | undefined => {
  const skills = parseJsonObject(summary)?.skills
  if (!Array.isArray(skills)) return undefined
  return skills.slice(0, SKILLS_MAX).flatMap((skill) => {
    const name = isJsonObject(skill) ? skill.name : skill
    return typeof name === 'string' ? [name] : []
  })
}
