/** Finds single tools of the services that run now. */
import {
  type CatalogService,
  type EntityView,
  isRouted,
  type Principal,
  type Registry,
  type ToolMatch,
  titleOf,
} from '@rollcall/core'
import { compareText, type EntityId, firstSentence, isForModels, isReadOnly, ok, type Result } from '@rollcall/protocol'
import { callDenial } from './refusals.ts'
import { inOrderFor } from './route-call.ts'
import { signatureOf } from './signature.ts'
import { idOfTool, type NamedTool, toolsOf } from './tool-id.ts'
import type { FoundTool, FoundTools, ToolQuery } from './tools.ts'

const SUMMARY_CHARS_MAX = 100
/** Scores within this factor count as equal: a word more in a description changes them as much. */
const CALLABLE_LEAD = 1.03
/** Tools of equal score among which the callable ones are preferred. */
const CANDIDATES_MAX = 2_000
const WEAK_NOTE = 'No tool fits this query well. Those listed are only the nearest.'

interface Running {
  readonly service: CatalogService
  readonly routed: readonly EntityView[]
}

interface Candidate extends NamedTool, Running {
  readonly score: number
}

export const findTools = (registry: Registry, asked: ToolQuery, caller: Principal): Result<FoundTools> => {
  const { catalog, search } = registry
  const { query: text, limit } = asked
  const service = asked.service?.trim() ? catalog.find(asked.service.trim()) : undefined
  if (service?.ok === false) return service
  const among =
    service &&
    new Set(
      catalog
        .entities(service.value.id)
        .filter(isRouted)
        .map(({ id }) => id),
    )
  const found = search.tools({ text, among })
  if (!found.ok) return found
  const { matches, isWeak, isPartial } = found.value
  const best = bestOf(registry, caller, candidatesOf(registry, matches), limit)
  const tools = best.slice(0, limit).flatMap((candidate) => toolJson(registry, caller, candidate) ?? [])
  const isList = text.trim() === ''
  const note = [
    service && among?.size === 0 && `No instance of ${titleOf(service.value)} runs now.`,
    tools.length === 0 && 'No tool that runs now matches. Try other words, or an empty query, which lists the tools.',
    isWeak && WEAK_NOTE,
    isList && best.length > limit && 'There are more tools. Raise the limit, or search with words.',
  ].find(Boolean)
  return ok({
    tools,
    ...(!isList && (isWeak || tools.length === 0) && { weak: true }),
    ...(note ? { note } : {}),
    ...(isPartial && { complete: false }),
  })
}

/** Yields each tool of a service once, with its best score at a routed instance. */
function* candidatesOf(registry: Registry, matches: Iterable<ToolMatch>): Generator<Candidate> {
  const servicesOf = serviceReader(registry)
  const seen = new Set<string>()
  for (const { name, score, entityIds } of matches) {
    for (const { service, routed } of servicesOf(entityIds)) {
      const key = `${service.id} ${name}`
      if (!seen.has(key) && !hides(routed[0], name)) yield { service, routed, name, score }
      seen.add(key)
    }
  }
}

/** Few lists have such a tool, so the others need not be parsed. */
const hides = (entity: EntityView | undefined, name: string): boolean =>
  entity?.record.profile.tools?.text.includes('"visibility"') === true && !isForModels(toolsOf(entity).get(name) ?? {})

/** Returns a function that finds the services of the routed ones among some entities. It reads each service once. */
const serviceReader = ({ catalog }: Registry) => {
  const known = new Map<EntityId, Running | undefined>()
  const read = (id: EntityId): void => {
    const service = catalog.of(id)
    if (service === undefined) return
    const all = catalog.entities(service.id)
    const running = { service, routed: all.filter(isRouted) }
    for (const entity of all) known.set(entity.id, isRouted(entity) ? running : undefined)
  }
  const byList = new Map<readonly EntityId[], ReadonlySet<Running>>()
  return (ids: readonly EntityId[]): ReadonlySet<Running> => {
    const cached = byList.get(ids)
    if (cached !== undefined) return cached
    const services = new Set<Running>()
    for (const id of ids.toSorted(compareText)) {
      if (!known.has(id)) read(id)
      const running = known.get(id)
      if (running !== undefined && services.add(running).size === CANDIDATES_MAX) break
    }
    byList.set(ids, services)
    return services
  }
}

/** Reads candidates until no further one can be among the first `limit`. */
const bestOf = (registry: Registry, caller: Principal, candidates: Iterable<Candidate>, limit: number) => {
  const read: { readonly candidate: Candidate; readonly rank: number }[] = []
  for (const candidate of candidates) {
    const { name, routed, score } = candidate
    if (read.length === CANDIDATES_MAX || score * CALLABLE_LEAD < (read[limit - 1]?.candidate.score ?? 0)) break
    // With one instance, the match says that it has the tool, and its list need not be parsed.
    const isCallable = routed.some(
      (entity) =>
        callDenial(registry, caller, entity, name) === undefined && (routed.length === 1 || toolsOf(entity).has(name)),
    )
    read.push({ candidate, rank: isCallable ? score * CALLABLE_LEAD : score })
  }
  return read.sort((one, other) => other.rank - one.rank).map(({ candidate }) => candidate)
}

/** Shows the definition at the instance that this caller would reach. */
const toolJson = (registry: Registry, caller: Principal, candidate: Candidate): FoundTool | undefined => {
  const providers = candidate.routed.flatMap((entity) => {
    const tool = toolsOf(entity).get(candidate.name)
    return tool === undefined ? [] : [{ entity, tool }]
  })
  const allowed = inOrderFor(registry, caller, candidate, providers)
  const tool = (allowed.ok ? allowed.value : providers)[0]?.tool
  if (tool === undefined) return undefined
  return {
    id: idOfTool(registry, candidate),
    signature: signatureOf(tool),
    summary: firstSentence(tool.description || (typeof tool.title === 'string' ? tool.title : ''), SUMMARY_CHARS_MAX),
    callable: allowed.ok,
    ...(isReadOnly(tool) && { read_only: true }),
  }
}
