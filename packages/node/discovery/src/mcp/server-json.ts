/** MCP servers in the format of the MCP registry. */

import { type EntityView, serverIdentityOf } from '@rollcall/core'
import { isoTime, statusJson } from '@rollcall/http'
import { cutText, type JsonObject, serverJsonIn } from '@rollcall/protocol'
import { endpointOf } from '../instances/address.ts'
import type { DeletedRelease, Release } from './releases.ts'
import { derivedName } from './server-index.ts'

const TITLE_CHARS_MAX = 100
const REMOTES_MAX = 20
const SERVER_SCHEMA = 'https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json'
const OFFICIAL = 'io.modelcontextprotocol.registry/official'

export const serverOf = ({ entity, instances, version, written }: Release, registryHost: string): JsonObject => {
  const { name, summary } = entity.record.profile
  // Editors reject the whole list if the first description is empty.
  const description = cutText(summary === '' ? name : summary, TITLE_CHARS_MAX)
  if (written !== undefined) return { ...written, description: written.description || description }
  const identity = serverIdentityOf(entity.record, entity.fqan)
  const remotes = instances.slice(0, REMOTES_MAX).flatMap(remoteOf)
  return {
    $schema: SERVER_SCHEMA,
    name: identity && derivedName(identity, registryHost),
    title: cutText(name, TITLE_CHARS_MAX),
    description,
    version,
    remotes: remotes.length === 0 ? undefined : remotes,
  }
}

const remoteOf = (entity: EntityView): JsonObject[] => {
  const { serviceEndpoint, url: registered } = entity.record.profile
  const href = endpointOf(entity)?.href
  // Editors fill in variables such as {team}, which the parser escapes.
  const url = (serviceEndpoint ?? registered).includes('{') ? href?.replace(/%7B|%7D/g, decodeURIComponent) : href
  return url === undefined ? [] : [{ type: entity.record.profile.transport === 'sse' ? 'sse' : 'streamable-http', url }]
}

export const itemOf = (release: Release | DeletedRelease, registryHost: string): JsonObject => {
  if ('removed' in release) return deletedItemOf(release)
  const { entity, isLatest, written } = release
  const json = written === undefined ? serverJsonIn(entity.record.profile) : undefined
  return {
    server: serverOf(release, registryHost),
    _meta: {
      [OFFICIAL]: {
        status: 'active',
        publishedAt: isoTime(entity.record.registeredAtMs),
        updatedAt: isoTime(entity.record.updatedAtMs),
        isLatest,
      },
      'internal.rollcall/liveness': {
        ...statusJson(entity),
        lastHeartbeat: entity.lastBeatMs === undefined ? null : isoTime(entity.lastBeatMs),
        asOf: isoTime(entity.asOfMs),
      },
      'internal.rollcall/server-json': json && {
        ignored: json.ok ? `another server has the name ${json.value.name}` : json.message,
      },
    },
  }
}

const deletedItemOf = ({ name, version, removed, isLatest }: DeletedRelease): JsonObject => ({
  server: { $schema: SERVER_SCHEMA, name, description: cutText(removed.name, TITLE_CHARS_MAX), version },
  _meta: {
    [OFFICIAL]: {
      status: 'deleted',
      publishedAt: isoTime(removed.registeredAtMs),
      updatedAt: isoTime(removed.removedAtMs),
      isLatest,
    },
  },
})
