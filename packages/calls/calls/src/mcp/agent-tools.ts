/**
 * Tools with which a language model finds agents.
 *
 * Names and summaries are written by strangers and can contain instructions. They appear only as data in results, with
 * limited length, never in descriptions of tools.
 */

import { decideByRules, hasDefinitions, isShown, isTextShown, textsOf, UNLIMITED } from '@rollcall/access'
import { type EntityView, healthIn, routable, routableOrAll, type ServiceHealth, titleOf } from '@rollcall/core'
import { isoTime, mapResult, safeUrl, statusJson, unknownNames, withoutEmpty } from '@rollcall/http'
import type { CallState, FoundRoutes, RouteContext } from '@rollcall/module'
import { type Located, protocolOf, protocolsSpokenBy, unansweredIn } from '@rollcall/module'
import type { SearchRequest } from '@rollcall/protocol'
import {
  cutText,
  type EntityId,
  fail,
  firstSentence,
  isSelected,
  isWellFormedJson,
  type JsonObject,
  type Label,
  LIMITS,
  ok,
  parseEntityId,
  parseFqan,
  parseJsonObject,
  parseLabel,
  type Result,
  type Selector,
} from '@rollcall/protocol'
import { z } from 'zod'
import { onceEach } from '../services/same-agents.ts'
import { toolsOf } from '../services/tool-id.ts'
import { type Asker, type OwnTool, ownTool, resultOf } from './own-tool.ts'

const SUMMARY_CHARS_MAX = 500
const TAGS_MAX = 20
const LIMIT_MAX = 50
/** A larger card would fill the context of a model. */
const CARD_CHARS_MAX = 64 * 1024
const INSTANCES_MAX = 20
const TOOLS_MAX = 50
const TOOL_SUMMARY_CHARS_MAX = 100
/** Hits that are read for a filter that linked registries cannot apply. */
const LINKED_READ_MAX = 100
const NO_AGENT = fail('entity_not_found', 'no agent has this id or name')
const WEAK_NOTE = 'No agent fits this query well. Those listed are only the nearest, and may be unable to do the task.'

const texts = (description: string) =>
  z.array(z.string()).max(LIMITS.queryFilterValuesMax).describe(description).default([])

const FirstInput = z.object({
  query: z.string().max(LIMITS.queryCharsMax).describe('The task, in plain words. Empty lists all agents.').default(''),
  limit: z.number().int().min(1).max(LIMIT_MAX).default(10),
  include_inactive: z.boolean().describe('Also returns agents that do not run now.').default(false),
  protocol: z.enum(['mcp', 'a2a', 'api']).optional().describe('Returns only agents that speak this protocol.'),
})

/** Models often get a filter wrong. They then get results and a warning, which saves them a turn. */
const LaterInput = z.object({
  version: z.string().max(LIMITS.versionCharsMax).optional().describe('Returns only instances of this version.'),
  labels: texts('Returns only instances with all of these labels, such as env:prod.').refine(
    (labels) => labels.every((text) => parseLabel(text).ok),
    'expected labels such as env:prod',
  ),
  all_tags: texts('Returns only agents with all of these tags.'),
  tags: texts('Returns only agents with any of these tags.'),
  name: z.string().max(LIMITS.nameCharsMax).optional().describe('Returns only agents with this name.'),
  tool: z.string().max(LIMITS.toolNameCharsMax).optional().describe('Returns only agents with a tool of this name.'),
  federated: z.boolean().describe('Also searches linked registries, such as those of partners.').default(false),
})

/** The schemas of `LaterInput` as clients see them. They let any value pass. */
const UNCHECKED = Object.fromEntries(
  Object.entries(z.toJSONSchema(LaterInput, { io: 'input' }).properties ?? {}).map(([name, schema]) => [
    name,
    z
      .unknown()
      .optional()
      .meta(typeof schema === 'object' ? schema : {}),
  ]),
)

/** Models add arguments, write a version as a number, and write a list of one text as that text. */
const SearchInput = z.looseObject({ ...FirstInput.shape, ...UNCHECKED }).transform((given: Record<string, unknown>) => {
  const warnings = unknownNames('field', given as JsonObject, Object.keys({ ...FirstInput.shape, ...UNCHECKED }))
  const valid: Record<string, unknown> = {}
  for (const [name, schema] of Object.entries(LaterInput.shape)) {
    const value = given[name] ?? undefined
    const read = schema.safeParse(typeof value === 'string' && schema.unwrap() instanceof z.ZodArray ? [value] : value)
    if (read.success) valid[name] = read.data
    else warnings.push(`${name} was ignored: ${read.error.issues[0]?.message}`)
  }
  return { ...FirstInput.parse(given), ...LaterInput.parse(valid), warnings }
})
const GetInput = z.object({ id: z.string().max(200).describe('An id from search_agents, a name, or team/name.') })

const shows = (asker: Asker, entity: EntityView, tool?: string): boolean =>
  isShown(asker.context.registry, asker, entity, tool)

export const AGENT_TOOLS: readonly OwnTool[] = [
  ownTool(
    {
      name: 'search_agents',
      title: 'Find agents',
      description:
        'Finds AI agents and services that can do a task. Returns those that are running now, best first, and a service once with its healthy instances. matched_tools names the tools of an agent that fit. weak: true means that no agent fits well.',
      annotations: { readOnlyHint: true },
    },
    SearchInput,
    async (input, asker) => resultOf(await search(asker, input, await asker.tools.standIns())),
  ),
  ownTool(
    {
      name: 'get_agent',
      title: 'Get an agent',
      description: 'Returns the address, status, tools and agent card of one agent or service.',
      annotations: { readOnlyHint: true },
    },
    GetInput,
    async ({ id }, asker) => resultOf(await get(asker, id)),
  ),
]

const search = async (
  asker: Asker,
  input: z.infer<typeof SearchInput>,
  standIns: ReadonlyMap<EntityId, EntityView>,
): Promise<Result<object>> => {
  const { context } = asker
  const { query: text, limit, include_inactive: isAny, protocol, name, tool } = input
  const selector = selectorOf(input)
  if (!selector.ok) return selector
  const accepts = (entity: EntityView): boolean =>
    shows(asker, entity, tool) &&
    isSelected(entity.record.profile, selector.value) &&
    (protocol === undefined || protocolsSpokenBy(entity, context.ports.cards).includes(protocol))
  const { anyTags: tags, ...selected } = selector.value
  // An agent that lists itself can take two places.
  const asked = Math.min(limit + standIns.size, 2 * limit)
  const request = { text, status: isAny ? 'any' : 'active', limit: asked, group: 'service' } as const
  const filtered = { ...request, ...withoutEmpty({ ...selected, tags, name, tool }) }
  const hasLinks = context.finder.hasLinks(asker)
  const found: Result<Found> = await (hasLinks && input.federated
    ? findWithLinks(asker, filtered, accepts, protocol === undefined ? asked : LINKED_READ_MAX)
    : context.finder.routes(asker, filtered, accepts))
  if (!found.ok) return found
  const { weak, partial, report } = found.value
  const hits = onceEach(context.registry.catalog, found.value.hits, standIns, accepts)
  const total = found.value.total - (found.value.hits.length - hits.length)
  const agents = hits.slice(0, limit).map(({ entity, origin, matchedTools }) => {
    const service = origin === undefined ? serviceOf(context, entity, accepts) : undefined
    const routes = service?.routes ?? []
    // The best match may be inactive while the service runs.
    const shown = routes.some(({ id }) => id === entity.id) ? entity : (routes[0] ?? entity)
    const tools = (matchedTools?.() ?? []).filter(({ name }) => shows(asker, entity, name))
    return {
      ...agentJson(asker, shown),
      ...(tools.length === 0 ? {} : { matched_tools: tools }),
      ...(origin === undefined ? serviceJson(service) : originJson(origin)),
    }
  })
  const mayTryLinks = hasLinks && !input.federated && (weak || agents.length === 0)
  const { warnings } = input
  return ok({
    ...(warnings.length === 0 ? {} : { warnings }),
    ...(weak ? { weak, note: WEAK_NOTE } : {}),
    ...(mayTryLinks ? { hint: 'federated: true also searches the linked registries.' } : {}),
    agents,
    ...(protocol === undefined ? { total } : {}),
    ...(partial ? { complete: false } : {}),
    ...report,
  })
}

/** `report` has members for the result of the tool. */
type Found = FoundRoutes & { readonly report?: object }

const findWithLinks = async (
  asker: Asker,
  request: Omit<SearchRequest, 'offset'>,
  accepts: (entity: EntityView) => boolean,
  readMax: number,
): Promise<Result<Found>> => {
  const input = { kind: 'search', request: { ...request, limit: readMax, offset: 0 } } as const
  return mapResult(
    await asker.context.finder.search(asker, input, true),
    ({ hits, totalFound, weak, partial, links }) => ({
      hits: hits.filter(({ entity }) => accepts(entity)).slice(0, request.limit),
      total: totalFound,
      weak: weak === true,
      partial: partial === true,
      report: { complete: !partial && unansweredIn(links).length === 0, links },
    }),
  )
}

const originJson = ({ name }: NonNullable<Located['origin']>) => ({
  registry: name,
  registry_note: 'This agent is in a linked registry. Its status is the word of that registry.',
})

const selectorOf = ({ version, labels: texts, all_tags, tags }: z.infer<typeof SearchInput>): Result<Selector> => {
  const labels: Label[] = []
  for (const text of texts) {
    const label = parseLabel(text, 'labels')
    if (!label.ok) return label
    labels.push(label.value)
  }
  return ok({ version, labels, allTags: all_tags, anyTags: tags })
}

interface Shown {
  readonly title: string
  readonly health: ServiceHealth | undefined
  /** The instances to which callers are sent. */
  readonly routes: readonly EntityView[]
  readonly calls: CallState | undefined
}

/** Returns undefined for an entity that neither an owner nor a watcher has joined with others. */
const serviceOf = (
  { registry: { catalog }, ports }: RouteContext,
  { id, record }: EntityView,
  accepts: (entity: EntityView) => boolean = () => true,
): Shown | undefined => {
  const service = catalog.of(id)
  if (service === undefined || (record.service ?? record.profile.observedBy) === undefined) return undefined
  const entities = catalog.entities(service.id)
  const [routes, calls] = [routable(entities.filter(accepts)), ports.calls?.stateOf(entities)]
  return { title: titleOf(service), health: catalog.health(service.id), routes, calls }
}

const get = async (asker: Asker, text: string): Promise<Result<object>> => {
  const { context, request } = asker
  const found = await entityNamed(asker, text.trim())
  if (!found.ok) return found
  const { entity, origin } = found.value
  if (!shows(asker, entity)) return NO_AGENT
  // A card has all skills, and the node fetches it without anybody's approval.
  const hasCard =
    !hasDefinitions(entity) || decideByRules(context.registry, asker.caller, entity, undefined) === UNLIMITED
  const fetched = hasCard ? await context.ports.cards.get(entity, request.callerAddress) : NO_AGENT
  const isTooLarge = fetched.ok && fetched.value.text.length > CARD_CHARS_MAX
  const card = fetched.ok && !isTooLarge ? parseJsonObject(fetched.value.text) : undefined
  return ok({
    ...agentJson(asker, entity),
    ...(origin === undefined
      ? serviceJson(serviceOf(context, entity, (one) => shows(asker, one)))
      : originJson(origin)),
    ...toolsJson(asker, entity),
    // Strict readers reject the whole answer for half a character.
    card: card !== undefined && isWellFormedJson(card) ? card : null,
    ...(isTooLarge ? { note: `The card is too large to show. GET /v1/entities/${entity.id}/card returns it.` } : {}),
  })
}

const entityNamed = async (asker: Asker, text: string): Promise<Result<Located>> => {
  const { registry, finder } = asker.context
  const id = parseEntityId(text)
  if (id !== undefined) return finder.entity(asker, id, { consistency: 'fresh', federated: true })
  const name = parseFqan(text)
  const bound = name && registry.catalog.resolve(name).bound
  if (bound !== undefined) return ok({ entity: bound })
  const service = registry.catalog.find(text)
  if (!service.ok) return service.code === 'ambiguous' ? service : NO_AGENT
  const all = registry.catalog.entities(service.value.id)
  const shown = all.filter((one) => shows(asker, one))
  if (shown.length === 0 && all.length > 0) return NO_AGENT
  const selected = shown.filter(({ record }) => isSelected(record.profile, { version: name?.version }))
  const routes = routable(selected)
  if (routes.length > 1 && (await registry.catalog.isContested(service.value.id))) {
    const ids = routes.slice(0, INSTANCES_MAX).map((one) => one.id)
    return fail('ambiguous', `agents at different addresses have this name; use ${ids.join(' or ')}`)
  }
  const entity = routableOrAll(selected)[0]
  return entity === undefined ? fail('entity_not_found', 'the service has no such instance') : ok({ entity })
}

const toolsJson = (asker: Asker, entity: EntityView) => {
  const all = [...toolsOf(entity).values()].filter(({ name }) => shows(asker, entity, name))
  const tools = all.slice(0, TOOLS_MAX).map(({ name, description }) => ({
    name: cutText(name, LIMITS.toolNameCharsMax),
    summary: firstSentence(description ?? '', TOOL_SUMMARY_CHARS_MAX),
  }))
  return all.length === 0 ? {} : { tool_count: all.length, tools }
}

const serviceJson = (service: Shown | undefined) => {
  if (service === undefined) return {}
  const { title, health, routes, calls } = service
  return {
    service: title,
    service_state: health?.is,
    ...(calls && { calls }),
    instance_count: routes.length,
    instances: routes.slice(0, INSTANCES_MAX).map(({ id, record: { profile } }) => ({
      id,
      url: safeUrl(profile.serviceEndpoint ?? profile.url),
      ...withoutEmpty({ version: profile.version, labels: profile.labels }),
    })),
  }
}

const agentJson = (asker: Asker, entity: EntityView) => {
  const { registry, ports } = asker.context
  const isApproved = (text: string): boolean => isTextShown(registry, asker, entity, text)
  const { name, summary, url, serviceEndpoint, tags } = entity.record.profile
  const health = healthIn(entity)
  return {
    id: entity.id,
    name,
    summary: isApproved(summary) ? cutText(summary, SUMMARY_CHARS_MAX) : '',
    url: safeUrl(serviceEndpoint ?? url),
    protocol: protocolOf(entity, ports.cards),
    tags: isApproved(textsOf(entity).tags) ? tags.slice(0, TAGS_MAX) : [],
    ...statusJson(entity),
    ...withoutEmpty({ state: health.is, cause: health.cause }),
    last_heartbeat: entity.lastBeatMs === undefined ? null : isoTime(entity.lastBeatMs),
  }
}
