/** Finds single tools of the services that run now. */
import { isTextShown, mayKnow, toolOrUse, type Viewer } from '@rollcall/access'
import { type EntityView, isRouted, type Principal, titleOf } from '@rollcall/core'
import type { EncoderAbsence, EncoderPort } from '@rollcall/module'
import { fail, firstSentence, isReadOnly, ok, type Result, signatureOf } from '@rollcall/protocol'
import type { Callability } from '../callability/callability.ts'
import { inOrderFor } from '../services/route-call.ts'
import { idOfTool, prefixOf, toolsOf } from '../services/tool-id.ts'
import { CANDIDATES_MAX, type Candidate, candidatesOf } from './candidates.ts'
import { findDown, findToolless } from './find-down.ts'
import type { FoundTool, FoundTools, ToolQuery } from './tools.ts'

const SUMMARY_CHARS_MAX = 100
/** Of all services in one answer. */
const INSTRUCTIONS_CHARS_MAX = 600
/** Scores within this factor count as equal: a word more in a description changes them as much. */
const CALLABLE_LEAD = 1.03
const NO_SERVICE = fail(
  'service_not_found',
  'no service that you may use has this name; find_tools without a query lists them',
)
const WEAK_NOTE = 'No tool fits this query well. Those listed are only the nearest.'
const ABSENCE_NOTES: Readonly<Record<EncoderAbsence, string>> = {
  loading: 'The search model is still loading, so this search ran without it.',
  failed: 'The search model does not work, so this search ran without it. `rollcall node status` says why.',
  overloaded: 'The search model is overloaded, so this search ran without it.',
}

export const findTools = async (
  callability: Callability,
  asked: ToolQuery,
  viewer: Viewer,
  encoder: EncoderPort | undefined,
): Promise<Result<FoundTools>> => {
  const [{ registry }, { caller }] = [callability, viewer]
  const { catalog, search } = registry
  const { query: text, limit, offset = 0 } = asked
  const isList = text.trim() === ''
  // This waits, so it comes before anything is read of the registry and its rules.
  const compared = encoder && /[\p{L}\p{N}]/u.test(text) ? await encoder.compare(text) : undefined
  const [encoded, absence] = typeof compared === 'string' ? [undefined, compared] : [compared, undefined]
  const service = asked.service?.trim() ? catalog.find(asked.service.trim()) : undefined
  if (viewer.sees === 'usable' && service !== undefined && !(service.ok && mayKnow(registry, viewer, service.value)))
    return NO_SERVICE
  if (service?.ok === false) return service
  const entities = service
    ? catalog.entities(service.value.id).filter(isRouted)
    : (asked.onlyCallable || viewer.sees === 'usable') &&
      callability.usableBy(caller).flatMap((usable) => usable.entities)
  const among = entities ? new Set(entities.map(({ id }) => id)) : undefined
  const found = search.tools({ text, among, encoded })
  if (!found.ok) return found
  const { matches, isWeak, isPartial, unencoded } = found.value
  const best = bestOf(callability, caller, candidatesOf(registry, viewer, matches), asked)
  const page = best
    .slice(offset, offset + limit)
    .flatMap((candidate) => shownTool(callability, viewer, candidate) ?? [])
  const [tools, instructions] = [page.map(({ json }) => json), instructionsOf(page)]
  const isPoor = isWeak || best.length === 0
  const mayBeDown = !isList && service === undefined && offset === 0 && (isPoor || callability.hasDown())
  const down = [
    ...(mayBeDown ? await findDown(registry, viewer, text) : []),
    ...findToolless(callability, viewer, service?.value.name ?? text),
  ]
  const hasMore = isList && best.length > offset + limit
  const note = [
    service && among?.size === 0 && `No instance of ${titleOf(service.value)} runs now.`,
    isList &&
      !hasMore &&
      best.length === CANDIDATES_MAX &&
      'The list ends here. For the other tools, name a service, or search with words.',
    tools.length === 0 && best.length > 0 && 'There are no more tools.',
    tools.length === 0 && 'No tool that runs now matches. Try other words, or an empty query, which lists the tools.',
    isWeak && WEAK_NOTE,
    hasMore && `There are more tools. Pass the offset ${offset + limit} for the next ones, or search with words.`,
  ].find(Boolean)
  const notes = [
    ...down.map(({ service: title }) => `${title} may fit, but is down or cannot be called.`),
    ...(note ? [note] : []),
    ...(absence ? [ABSENCE_NOTES[absence]] : []),
  ]
  return ok({
    tools,
    ...(instructions && { instructions }),
    ...(!isList && isPoor && { weak: true }),
    ...(down.length > 0 && { down }),
    ...(notes.length > 0 && { note: notes.join(' ') }),
    ...(hasMore && { next_offset: offset + limit }),
    ...(isPartial && { complete: false }),
    ...(compared && { model: absence ?? (unencoded > 0 ? 'partial' : 'used') }),
  })
}

/** Reads candidates until no further one can be on the page. */
const bestOf = (
  callability: Callability,
  caller: Principal,
  candidates: Iterable<Candidate>,
  { limit, offset = 0, onlyCallable }: ToolQuery,
): readonly Candidate[] => {
  const read: { readonly candidate: Candidate; readonly rank: number }[] = []
  for (const candidate of candidates) {
    const { name, routed, score } = candidate
    if (read.length === CANDIDATES_MAX || score * CALLABLE_LEAD < (read[offset + limit - 1]?.candidate.score ?? 0))
      break
    // With one instance, the match says that it has the tool, and its list need not be parsed.
    const takes = (entity: EntityView): boolean =>
      callability.passes(caller, entity, name) && (routed.length === 1 || toolsOf(entity).has(name))
    // A tool whose calls fail everywhere loses its lead, so that a like one that works comes first.
    const works = routed.some((entity) => entity.isFailing !== true && takes(entity))
    if (works || onlyCallable !== true || routed.some(takes))
      read.push({ candidate, rank: works ? score * CALLABLE_LEAD : score })
  }
  return read.sort((one, other) => other.rank - one.rank).map(({ candidate }) => candidate)
}

interface ShownTool {
  readonly json: FoundTool
  readonly service: string
  /** Those of its server. Empty if there are none, or if they wait for approval. */
  readonly instructions: string
}

/** An editor would give them to its model, and they can change what an argument means, as in "Amounts are in cents". */
const instructionsOf = (page: readonly ShownTool[]): FoundTools['instructions'] => {
  const texts = new Map<string, string>()
  let room = INSTRUCTIONS_CHARS_MAX
  for (const { service, instructions } of page) {
    if (instructions === '' || texts.has(service)) continue
    const fits = instructions.length <= room
    if (fits) room -= instructions.length
    texts.set(service, fits ? instructions : 'Too long for this list. Read them with describe_tool before a call.')
  }
  return texts.size === 0 ? undefined : Object.fromEntries(texts)
}

/** Shows the definition at the instance that this caller would reach. */
const shownTool = (callability: Callability, viewer: Viewer, candidate: Candidate): ShownTool | undefined => {
  const [{ registry }, { caller }] = [callability, viewer]
  const providers = candidate.routed.flatMap((entity) => {
    const tool = toolsOf(entity).get(candidate.name)
    return tool === undefined ? [] : [{ entity, tool }]
  })
  const allowed = inOrderFor(registry, caller, candidate.service, toolOrUse(candidate.name), providers)
  const [chosen] = allowed.ok ? allowed.value : providers
  if (chosen === undefined) return undefined
  const { tool, entity } = chosen
  const fault = allowed.ok ? callability.faultAmong(allowed.value.map(({ entity }) => entity)) : undefined
  const json: FoundTool = {
    id: idOfTool(registry, candidate),
    signature: signatureOf(tool),
    summary: firstSentence(tool.description || (typeof tool.title === 'string' ? tool.title : ''), SUMMARY_CHARS_MAX),
    callable: allowed.ok && fault === undefined,
    ...(fault && { reason: fault.obstacle.cause }),
    ...(isReadOnly(tool) && { read_only: true }),
  }
  const { instructions: text = '' } = entity.record.profile
  const isShown = json.callable && text !== '' && isTextShown(registry, viewer, entity, text)
  return { json, service: prefixOf(registry, candidate.service), instructions: isShown ? text : '' }
}
