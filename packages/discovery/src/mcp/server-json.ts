/** MCP servers in the format of the MCP registry. */
import { type EntityView, routable } from '@rollcall/core'
import { type GatewayContext, type HeldCards, isoTime, protocolOf } from '@rollcall/gateway'
import { cutText, foldText, foldVersion, slugOf } from '@rollcall/protocol'
import { domainOf, reversed } from '../host.ts'
import { endpointOf } from '../instances/address.ts'

const TITLE_CHARS_MAX = 100
const REMOTES_MAX = 20
const ID_CHARS = 8
const ID_END = /[0-9a-f]{8}$/
const ID_STARTS = ['zns:', 'zns:svc:']
/** Entities read for a name. Few ids have this many digits in common. */
const SAME_START_MAX = 100
const SERVER_SCHEMA = 'https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json'

/** One version of a server. The format has each name and version once, so instances of a service share it. */
export interface Release {
  /** The instance that describes it. */
  readonly entity: EntityView
  readonly instances: readonly EntityView[]
  readonly isLatest: boolean
}

export const isMcp = (entity: EntityView, cards: HeldCards): boolean =>
  protocolOf(entity, cards) === 'mcp' && endpointOf(entity) !== undefined

const versionOf = ({ record }: EntityView): string => record.profile.version ?? '0.0.0'

const collator = new Intl.Collator('en', { numeric: true })
/** A letter sorts after the hyphen of a prerelease, so 2.0.0 follows 2.0.0-rc.1. */
const sortKey = (version: string): string => `${foldVersion(version)}z`

/** Returns the releases of the active entities that have one name, the latest first. */
export const releasesOf = (entities: readonly EntityView[]): readonly Release[] => {
  const byVersion = new Map<string, EntityView[]>()
  for (const entity of entities) {
    const instances = byVersion.get(versionOf(entity)) ?? []
    if (entity.status === 'active') byVersion.set(versionOf(entity), instances)
    instances.push(entity)
  }
  return [...byVersion]
    .sort(([a], [b]) => collator.compare(sortKey(b), sortKey(a)))
    .flatMap(([, all], at) => {
      const instances = routable(all)
      return instances.slice(0, 1).map((entity) => ({ entity, instances, isLatest: at === 0 }))
    })
}

export const hasVersion = ({ entity, isLatest }: Release, version: string): boolean =>
  foldText(version) === 'latest' ? isLatest : foldVersion(version) === foldVersion(versionOf(entity))

/** Finds MCP servers by their name in this format. A name without a handle ends with the first digits of the id. */
export const serversNamed = ({ registry, settings, cards }: GatewayContext, asked: string): readonly EntityView[] => {
  const [space = '', name = ''] = foldText(asked).split('/')
  const handle = space.slice(reversed(domainOf(settings.registryHost)).length + 1)
  if (handle !== '') {
    const service = registry.services.find({ handle, name })
    const found =
      service === undefined ? [registry.names.resolve({ handle, name })] : registry.services.instances(service.id)
    return found.flatMap((entity) => (entity !== undefined && isMcp(entity, cards) ? entity : []))
  }
  // With fewer digits, one request would read hundreds of entities.
  const digits = ID_END.exec(name)?.[0]
  if (digits === undefined) return []
  return ID_STARTS.flatMap(
    (start) => registry.entities.list({ idPrefix: start + digits, limit: SAME_START_MAX, offset: 0 }).entities,
  ).filter((entity) => isMcp(entity, cards) && foldText(nameOf(entity, settings.registryHost)) === foldText(asked))
}

const nameOf = ({ id, record, fqan }: EntityView, registryHost: string): string => {
  const space = reversed(domainOf(registryHost))
  const [, handle, name] = fqan?.split('/') ?? []
  if (handle !== undefined && name !== undefined) return `${space}.${handle}/${name}`
  return `${space}/${slugOf(record.name)}-${id.slice(-32).slice(0, ID_CHARS)}`
}

export const serverOf = ({ entity, instances }: Omit<Release, 'isLatest'>, registryHost: string) => {
  const { name, summary } = entity.record.profile
  return {
    $schema: SERVER_SCHEMA,
    name: nameOf(entity, registryHost),
    title: cutText(name, TITLE_CHARS_MAX),
    // Editors reject the whole list if the first description is empty.
    description: cutText(summary === '' ? name : summary, TITLE_CHARS_MAX),
    version: versionOf(entity),
    remotes: instances
      .slice(0, REMOTES_MAX)
      .flatMap((one) => endpointOf(one) ?? [])
      .map(({ href }) => ({ type: 'streamable-http', url: href })),
  }
}

export const itemOf = ({ entity, instances, isLatest }: Release, registryHost: string) => ({
  server: serverOf({ entity, instances }, registryHost),
  _meta: {
    'io.modelcontextprotocol.registry/official': {
      status: 'active',
      publishedAt: isoTime(entity.record.registeredAtMs),
      updatedAt: isoTime(entity.record.updatedAtMs),
      isLatest,
    },
    'internal.rollcall/liveness': {
      status: entity.status,
      lastHeartbeat: entity.lastBeatMs === undefined ? null : isoTime(entity.lastBeatMs),
      asOf: isoTime(entity.asOfMs),
    },
  },
})
