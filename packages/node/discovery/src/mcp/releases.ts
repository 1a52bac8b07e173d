/** The versions of MCP servers. The format has each name and version once, so instances share it. */
import { type EntityView, isRouted, preferHealthy, type RemovedServer, routableOrAll } from '@rollcall/core'
import { foldText, foldVersion, type ServerJson, serverJsonIn } from '@rollcall/protocol'
import { derivedName, type ServerIndex } from './server-index.ts'

interface Versioned {
  readonly version: string
  readonly isLatest: boolean
}

export interface Release extends Versioned {
  /** The instance that describes it. */
  readonly entity: EntityView
  /** Those to which callers are sent, or all if it is down. */
  readonly instances: readonly EntityView[]
  /** The `server_json`, if it holds its name. */
  readonly written: ServerJson | undefined
}

export interface DeletedRelease extends Versioned {
  readonly name: string
  readonly removed: RemovedServer
}

const collator = new Intl.Collator('en', { numeric: true })
/** A letter sorts after the hyphen of a prerelease, so 2.0.0 follows 2.0.0-rc.1. */
const sortKey = (version: string): string => `${foldVersion(version)}z`

/** Sorts the highest version first. */
export const compareVersions = (a: string, b: string): number =>
  collator.compare(sortKey(b), sortKey(a)) || Number(a > b) - Number(a < b)

export const hasVersion = ({ version, isLatest }: Versioned, asked: string): boolean =>
  foldText(asked) === 'latest' ? isLatest : foldVersion(asked) === foldVersion(version)

const writtenOf = ({ id, record }: EntityView, index: ServerIndex): ServerJson | undefined => {
  const json = index.isAsWritten(id) ? serverJsonIn(record.profile) : undefined
  return json?.ok ? json.value : undefined
}

/** Returns the releases of entities with one name, the highest first. The latest is the highest active one, if any. */
export const releasesOf = (entities: readonly EntityView[], index: ServerIndex): readonly Release[] => {
  const byVersion = new Map<string, EntityView[]>()
  for (const entity of entities.toSorted((a, b) => (a.id < b.id ? -1 : 1))) {
    const version = writtenOf(entity, index)?.version ?? entity.record.profile.version ?? '0.0.0'
    const instances = byVersion.get(version) ?? []
    byVersion.set(version, instances)
    instances.push(entity)
  }
  const sorted = [...byVersion].sort(([a], [b]) => compareVersions(a, b))
  const active = sorted.findIndex(([, all]) => all.some(isRouted))
  return sorted.flatMap(([version, all], at) => {
    const instances = routableOrAll(all)
    const isLatest = at === Math.max(0, active)
    return instances
      .slice(0, 1)
      .map((entity) => ({ version, isLatest, entity, instances, written: writtenOf(entity, index) }))
  })
}

/** Returns the releases that a list shows: those to which callers are sent, and all that a `server_json` describes. */
export const listedOf = (releases: readonly Release[]): readonly Release[] => {
  const routes = new Set(preferHealthy(releases.map(({ entity }) => entity).filter(isRouted)))
  return releases.filter(({ written, entity }) => written !== undefined || routes.has(entity))
}

/** Groups removed servers by their folded names. */
export const removedByName = (
  servers: readonly RemovedServer[],
  registryHost: string,
): ReadonlyMap<string, readonly DeletedRelease[]> => {
  const byName = new Map<string, DeletedRelease[]>()
  for (const removed of servers) {
    const { name, version } = removed.declared ?? { name: derivedName(removed, registryHost), version: removed.version }
    const releases = byName.get(foldText(name)) ?? []
    byName.set(foldText(name), releases)
    releases.push({ name, version, removed, isLatest: false })
  }
  return byName
}

/** Returns the removed releases of a name that no entity has anymore. Those of strangers to its holder never were listed. */
export const deletedOf = (
  removed: readonly DeletedRelease[],
  releases: readonly Release[],
): readonly DeletedRelease[] => {
  const isOwn = ({ id, declared, developerId }: RemovedServer): boolean =>
    declared === undefined ||
    releases.length === 0 ||
    releases.some(({ entity }) => entity.id === id || (developerId && entity.record.developerId === developerId))
  const gone = new Map(removed.filter((one) => isOwn(one.removed)).map((one) => [one.version, one]))
  for (const { version } of releases) gone.delete(version)
  return [...gone.values()]
    .sort((a, b) => compareVersions(a.version, b.version))
    .map((one, at) => ({ ...one, isLatest: at === 0 && releases.length === 0 }))
}
