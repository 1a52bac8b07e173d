/** `/v1/tools`: the tools of an entity or a service, their versions, and what changed between two of them. */
import { ToolsDiffSchema, ToolsSchema } from '@rollcall/answers'
import { type EntityView, isRouted, NO_TOOLS, onePerInstance, type ToolSet, type ToolVersion } from '@rollcall/core'
import {
  field,
  filtersInQuery,
  ID_SEGMENT,
  idOfPath,
  inPath,
  isoTime,
  payForList,
  REGISTRY_FIELD,
} from '@rollcall/http'
import { diffTools } from '@rollcall/module'
import {
  type EntityId,
  fail,
  LIMITS,
  ok,
  type Profile,
  parseServiceId,
  quoteText,
  type Result,
  signatureOf,
  toolsHashOf,
  toolsIn,
  toolsMeaningOf,
  toolsSetAtMs,
} from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'
import { type Call, type Route, route } from '../route.ts'
import { omittedOf } from '../views/foreign-view.ts'

/** Variants of a service, and instances of a variant, in an answer. */
const SHOWN_MAX = 20

const RULES = {
  access: 'everyone',
  cost: 'read',
  served: 'forwarded',
  params: inPath({
    id: field.convert(ID_SEGMENT, (text) => {
      const service = parseServiceId(text)
      return service === undefined ? idOfPath(text) : ok<EntityId>(service)
    }),
  }),
} as const

const hashField = (description: string) => field.text(LIMITS.nameCharsMax, { description })

export const toolRoutes: readonly Route[] = [
  route({
    id: 'getTools',
    endpoint: 'GET /v1/tools/:id',
    ...RULES,
    query: filtersInQuery({
      hash: hashField('Start of the hash of a version. Default: the latest.'),
      registry: REGISTRY_FIELD,
    }),
    docs: {
      summary: 'Get the tools of an entity or a service, and their versions',
      tag: 'entities',
      responses: { 200: ToolsSchema },
    },
    handler: async ({ context, request, params: { id }, query }) => {
      const subject = await subjectOf({ context, request }, id, query.registry)
      if (!subject.ok) return subject
      const { name, versions, variants } = subject.value
      const shown = await open(context, subject.value, query.hash)
      if (!shown.ok) return shown
      const { catalog } = context.registry
      const service =
        query.hash === '' && query.registry === '' ? (parseServiceId(id) ?? catalog.of(id)?.id) : undefined
      return ok({
        id,
        name,
        hash: shown.value.version.hash,
        ...shown.value.set,
        signatures: shown.value.set.tools.map(signatureOf),
        refused: service && context.calls?.refusedTools(catalog.entities(service), request.principal),
        versions: versions.map(versionJson).reverse(),
        disagree: variants.length > 1,
        variants: variants.slice(0, SHOWN_MAX).map(({ ids, ...version }) => ({
          ...versionJson(version),
          instances_total: ids.length,
          instances: ids.slice(0, SHOWN_MAX),
        })),
      })
    },
  }),
  route({
    id: 'compareTools',
    endpoint: 'GET /v1/tools/:id/diff',
    ...RULES,
    query: filtersInQuery({
      from: hashField('Start of the hash of a version. Default: the one before `to`.'),
      to: hashField('Default: the latest.'),
      registry: REGISTRY_FIELD,
    }),
    docs: {
      summary: 'Compare two versions of the tools of an entity or a service',
      tag: 'entities',
      responses: { 200: ToolsDiffSchema },
    },
    handler: async ({ context, request, params: { id }, query }) => {
      const subject = await subjectOf({ context, request }, id, query.registry)
      if (!subject.ok) return subject
      const to = await open(context, subject.value, query.to)
      if (!to.ok) return to
      const earlier = subject.value.versions.slice(0, Math.max(0, subject.value.versions.indexOf(to.value.version)))
      const asked = query.from || earlier.at(-1)?.hash
      if (asked === undefined) return ok({ from: null, to: versionJson(to.value.version), changes: [] })
      const from = await open(context, subject.value, asked)
      if (!from.ok) return from
      // A tool takes about as long as an entity of a list.
      const paid = payForList(context, request.callerAddress, from.value.version.count + to.value.version.count)
      if (!paid.ok) return paid
      const { hash } = from.value.version
      return ok({
        from: versionJson(earlier.findLast((one) => one.hash === hash) ?? from.value.version),
        to: versionJson(to.value.version),
        changes: await diffTools(from.value.set, to.value.set),
      })
    },
  }),
]

/** Tools that entities have now. */
interface Variant extends ToolVersion {
  readonly profile: Profile
  readonly ids: EntityId[]
}

interface Subject {
  /** Under which the versions are kept. */
  readonly id: EntityId
  readonly name: string
  /** Oldest first. */
  readonly versions: readonly ToolVersion[]
  readonly variants: readonly Variant[]
  /** Also those of inactive entities. */
  readonly held: readonly Variant[]
}

const subjectOf = async (
  call: Pick<Call, 'context' | 'request'>,
  id: EntityId,
  link: string,
): Promise<Result<Subject>> => {
  const { registry, finder } = call.context
  const serviceId = parseServiceId(id)
  if (serviceId === undefined) {
    const found = await finder.entity(call, id, { federated: true, registry: link })
    if (!found.ok) return found
    const { entity, origin } = found.value
    if (origin !== undefined && omittedOf(entity).some((name) => name === 'tools' || name === 'instructions'))
      return fail('not_found', `the link ${quoteText(origin.name)} did not send the tools of ${id}`)
    const [held, kept] = [variantsOf([entity]), origin === undefined ? registry.tools.versions(id) : []]
    const versions = kept.at(-1)?.hash === held[0]?.hash ? kept : [...kept, ...held]
    return ok({ id, name: entity.record.name, versions, variants: [], held })
  }
  const service = registry.catalog.get(serviceId)
  if (service === undefined) return fail('service_not_found', `the service ${id} does not exist`)
  const instances = registry.catalog.entities(serviceId)
  const paid = payForList(call.context, call.request.callerAddress, instances.length)
  if (!paid.ok) return paid
  // An instance without tools may not have read them yet.
  const equipped = instances.filter(({ record: { profile } }) => (profile.tools ?? profile.instructions) !== undefined)
  const [held, own] = [variantsOf(equipped), registry.tools.versions(id)]
  // An implied service may have had its changes as those of an entity.
  const older =
    service.declared === undefined && own.length < 2
      ? equipped.find((one) => registry.tools.versions(one.id).length > 1)
      : undefined
  const kept = older === undefined ? own : registry.tools.versions(older.id)
  const variants = variantsOf(onePerInstance(equipped.filter(isRouted)))
  const createdMs = (service.declared ?? instances[0])?.record.registeredAtMs ?? 0
  const versions = kept.length > 0 ? kept : [variants[0] ?? held[0] ?? { hash: NO_TOOLS, count: 0, atMs: createdMs }]
  return ok({ id: older?.id ?? id, name: service.name, versions, variants, held })
}

const variantsOf = (entities: readonly EntityView[]): readonly Variant[] => {
  const byMeaning = new Map<string, Variant>()
  for (const { id, record } of entities) {
    const { profile } = record
    const hash = toolsHashOf(profile) ?? NO_TOOLS
    const meaning = toolsMeaningOf(profile) ?? NO_TOOLS
    const variant = byMeaning.get(meaning) ?? {
      hash,
      atMs: toolsSetAtMs(record),
      count: profile.tools?.count ?? 0,
      profile,
      ids: [],
    }
    byMeaning.set(meaning, variant)
    variant.ids.push(id)
  }
  return [...byMeaning.values()].sort((a, b) => b.ids.length - a.ids.length)
}

/** Reads the latest version whose hash starts with `start`. */
const open = async (
  { registry }: GatewayContext,
  { id, versions, held }: Subject,
  start: string,
): Promise<Result<{ readonly version: ToolVersion; readonly set: ToolSet }>> => {
  const matches = [...held, ...versions].filter(({ hash }) => hash.startsWith(start.toLowerCase()))
  const version = matches.at(-1)
  if (start !== '' && matches.some(({ hash }) => hash !== version?.hash))
    return fail('validation_failed', `several versions have a hash that starts with ${quoteText(start)}`)
  const unknown = fail('not_found', `this node kept no version of these tools with the hash ${quoteText(start)}`)
  if (version === undefined) {
    const approved = await registry.tools.approved(registry.catalog.of(id)?.id ?? id, start.toLowerCase())
    return approved ? ok(approved) : unknown
  }
  if (version.hash === NO_TOOLS) return ok({ version, set: { tools: [] } })
  const profile = held.find(({ hash }) => hash === version.hash)?.profile
  const set = profile
    ? { tools: toolsIn(profile.tools), instructions: profile.instructions }
    : await registry.tools.read(id, version.hash)
  return set === undefined ? unknown : ok({ version, set })
}

const versionJson = ({ hash, atMs, count }: ToolVersion) => ({ hash, at: isoTime(atMs), count })
