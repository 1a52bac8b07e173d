/** Chooses the entries of `GET /v0.1/servers`. Pages are in the order of names and versions. */

import type { EntityView } from '@rollcall/core'
import { type Catalog, isFallback, preferHealthy } from '@rollcall/core'
import { nextIteration, payForList } from '@rollcall/http'
import type { Call, RouteContext } from '@rollcall/module'
import type { ServiceId } from '@rollcall/protocol'
import { compareText, type EntityId, foldText, isSelected, ok, type Result, type Selector } from '@rollcall/protocol'
import {
  compareVersions,
  type DeletedRelease,
  deletedOf,
  hasVersion,
  listedOf,
  type Release,
  releasesOf,
  removedByName,
} from './releases.ts'
import type { ServerIndex } from './server-index.ts'
import { itemOf } from './server-json.ts'

/** Transitions after which an entity is new to the list or differs. */
const CHANGES: ReadonlySet<string> = new Set(['registered', 'updated', 'active'])
/** Transitions read for one request. Takes about 2 ms. */
const CHANGES_MAX = 10_000
/** Names read between two iterations of the event loop, and for one response. */
export const READ = { page: 100, max: 2_000 } as const
/** A page ends early at this length. One `server_json` can have 256 KiB. */
export const PAGE_CHARS_MAX = 2 * 1024 * 1024

export interface ListRequest {
  readonly search: string
  /** Empty, or the folded name and the version of the previous entry, with a colon between them. */
  readonly cursor: string
  readonly limit: number
  readonly version: string
  readonly selector: Selector
  /** NaN for all. */
  readonly sinceMs: number
  readonly withDeleted: boolean
}

type Removed = ReadonlyMap<string, readonly DeletedRelease[]>

/** Returns the JSON text of a page. */
export const listServers = async (
  call: Pick<Call, 'context' | 'request'>,
  index: ServerIndex,
  request: ListRequest,
): Promise<Result<string>> => {
  const { context } = call
  const { registry, settings } = context
  const { cursor, version, sinceMs } = request
  const gone = request.withDeleted ? registry.tools.removedServers() : []
  const removed = removedByName(
    gone.filter(({ removedAtMs }) => Number.isNaN(sinceMs) || removedAtMs >= sinceMs),
    settings.node.registryHost,
  )
  const names = await namesToRead(call, { index, removed }, request)
  if (!names.ok) return names
  const changed = await changedSince(context, sinceMs)
  const isChanged = (id: EntityId): boolean => changed?.has(id) !== false
  const isWanted = ({ record }: EntityView): boolean => isSelected(record.profile, request.selector)
  const isSpared = spared(
    registry.catalog,
    (one) =>
      index.nameOf(one.id) !== undefined &&
      isWanted(one) &&
      (version === '' || version === 'latest' || isSelected(one.record.profile, { version })),
  )
  const [, lastName, lastVersion] = /^([^:]*):(.+)$/s.exec(cursor) ?? [cursor, cursor]
  const items: string[] = []
  const page = (nextCursor?: string): Result<string> =>
    ok(`{"servers":[${items.join(',')}],"metadata":${JSON.stringify({ count: items.length, nextCursor })}}`)
  let [read, chars, last] = [0, 0, cursor]
  for (const name of names.value) {
    if (!removed.has(name) && !index.idsOf(name).some(isChanged)) continue
    if (++read % READ.page === 0) {
      const paid = payForList(context, call.request.callerAddress, READ.page)
      if (!paid.ok) return paid
      await nextIteration()
    }
    const entities = index.entitiesOf(name)
    const deleted = removed.has(name) ? deletedOf(removed.get(name) ?? [], releasesOf(entities, index)) : []
    const releases = releasesOf(entities.filter(isWanted), index)
    const shown = version === '' ? listedOf(releases) : listedOf(releases.filter((one) => hasVersion(one, version)))
    const found = [
      ...shown.filter((one) => one.instances.some(({ id }) => isChanged(id)) && !isSpared(one)),
      ...deleted.filter((one) => version === '' || hasVersion(one, version)),
    ].sort((a, b) => compareVersions(a.version, b.version))
    for (const release of found) {
      if (name === lastName && (lastVersion === undefined || compareVersions(release.version, lastVersion) <= 0))
        continue
      if (items.length === request.limit || chars > PAGE_CHARS_MAX) return page(last)
      const item = JSON.stringify(itemOf(release, settings.node.registryHost))
      items.push(item)
      chars += item.length
      last = `${name}:${release.version}`
    }
    if (read >= READ.max) return page(name)
  }
  return page()
}

/** Returns a check for a fallback whose service has a wanted healthy server, which is listed under another name. */
const spared = (catalog: Catalog, isWanted: (entity: EntityView) => boolean): ((release: Release) => boolean) => {
  const routes = new Map<ServiceId, ReadonlySet<EntityId>>()
  return ({ entity, written }) => {
    if (!isFallback(entity) || written !== undefined || catalog.isAlone(entity.id)) return false
    const service = catalog.of(entity.id)?.id
    if (service === undefined) return false
    if (!routes.has(service))
      routes.set(service, new Set(preferHealthy(catalog.entities(service).filter(isWanted)).map(({ id }) => id)))
    return routes.get(service)?.has(entity.id) === false
  }
}

/**
 * Returns the names from that of the cursor on. A search finds parts of names and of summaries. If none has its text, it finds
 * active servers by their words, best first.
 */
const namesToRead = async (
  call: Pick<Call, 'context' | 'request'>,
  { index, removed }: { readonly index: ServerIndex; readonly removed: Removed },
  { search, cursor }: ListRequest,
): Promise<Result<readonly string[]>> => {
  const [text, [first = '']] = [foldText(search), cursor.split(':')]
  const sorted = (names: Iterable<string>): Result<readonly string[]> => {
    const all = new Set([...names, ...[...removed.keys()].filter((name) => name.includes(text))])
    return ok([...all].filter((name) => name >= first).sort(compareText))
  }
  if (text === '') return removed.size === 0 ? ok(namesFrom(index.names(), first)) : sorted(index.names())
  const found = await call.context.finder.routes(call, { text: search, tags: ['mcp'], limit: READ.page })
  if (!found.ok) return found
  const hits = found.value.hits.map(({ entity }) => entity)
  const namesOf = (entities: readonly EntityView[]): string[] => entities.flatMap(({ id }) => index.nameOf(id) ?? [])
  const described = hits.filter(({ record }) => foldText(record.profile.summary).includes(text))
  const exact = [...index.containing(text), ...namesOf(described)]
  if (exact.length > 0 || [...removed.keys()].some((name) => name.includes(text))) return sorted(exact)
  const ranked = [...new Set(namesOf(hits))]
  return ok(ranked.slice(Math.max(0, ranked.indexOf(first))))
}

/** Takes sorted names. Comparing each of 10,000 with the cursor would add a tenth to the time of a page. */
const namesFrom = (names: readonly string[], first: string): readonly string[] => {
  let [low, high] = [0, names.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((names[middle] ?? '') < first) low = middle + 1
    else high = middle
  }
  return names.slice(low)
}

/**
 * Returns the entities that joined the list or changed after a time. Their own time of update does not show that: they may
 * have become active later, or the update may have arrived later. Undefined stands for all, if the history does not reach back.
 */
const changedSince = async (
  { registry }: RouteContext,
  sinceMs: number,
): Promise<ReadonlySet<EntityId> | undefined> => {
  if (Number.isNaN(sinceMs)) return undefined
  const { transitions, completeSinceMs } = await registry.history.find({ kinds: CHANGES, sinceMs, limit: CHANGES_MAX })
  return completeSinceMs > sinceMs ? undefined : new Set(transitions.map(({ id }) => id))
}
