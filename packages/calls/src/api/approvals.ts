/** `/v1/approvals`: what waits for an admin, and its approval. */
import {
  ApprovalSchema,
  ApprovalsSchema,
  ApprovedSchema,
  type DefinitionJson,
  RuleOutcomeSchema,
} from '@rollcall/answers'
import type { CatalogService, Registry, RulePlan, ToolSet } from '@rollcall/core'
import { type Field, field, inBody, inQuery, invalidField, mapResult } from '@rollcall/http'
import { changeRules, changerDenial, diffTools, type Route, route } from '@rollcall/module'
import { fingerprintOfText, meaningOfTool, ok, type Result, type Tool } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Approvals, Waiting, WaitingService } from '../rules/approvals.ts'
import { textsOf } from '../rules/definitions.ts'
import { APPROVAL, approvalsKey, needsApproval, scopeOf } from '../rules/policy.ts'
import { ID_CHARS_MAX, prefixOf, toolsOf } from '../tool-id.ts'
import { CHANGES_RULES, READS_RULES, refuseChange, texts } from './rules.ts'

const SERVICE = field.text(ID_CHARS_MAX, { description: 'Id, NAME or TEAM/NAME of a service.' })
const OF_ADMIN = 'Requires a token or login of an admin of the cluster.'
/** Earlier versions of a service in which the approved definitions are sought. */
const VERSIONS_MAX = 10
/** As many as fit into the body of a request. */
const FINGERPRINTS_MAX = 900

/** A request that lacks it must not turn approval off. */
const REQUIRED: Field<boolean> = {
  schema: Type.Boolean(),
  read: (value, name) => (typeof value === 'boolean' ? ok(value) : invalidField(name, 'true or false')),
}

export const approvalRoutes = (approvals: Approvals): readonly Route[] => [
  route({
    ...READS_RULES,
    id: 'listApprovals',
    endpoint: 'GET /v1/approvals',
    query: inQuery({ service: SERVICE }),
    docs: {
      summary: 'List the definitions that wait for approval',
      tag: 'search',
      responses: { 200: ApprovalsSchema },
    },
    handler: async ({ context: { registry }, query }) => {
      const required = needsApproval(registry)
      const json = ({ service, waiting }: WaitingService) => ({
        service: prefixOf(registry, service),
        service_id: service.id,
        waiting: waiting.length,
      })
      if (query.service === '') return mapResult(approvals.waiting(), (all) => ({ required, services: all.map(json) }))
      const found = registry.catalog.find(query.service)
      if (!found.ok) return found
      const one = { service: found.value, waiting: required ? approvals.waitingIn(found.value) : [] }
      const services =
        one.waiting.length === 0 ? [] : [{ ...json(one), definitions: await differencesIn(registry, one) }]
      return ok({ required, services })
    },
  }),
  route({
    ...CHANGES_RULES,
    id: 'approveDefinitions',
    endpoint: 'POST /v1/approvals',
    access: 'admin',
    body: inBody({
      service: SERVICE,
      fingerprints: texts(FINGERPRINTS_MAX, 'Of the definitions that the admin has seen. No other is approved.'),
    }),
    docs: {
      summary: 'Approve definitions of a service',
      description: OF_ADMIN,
      tag: 'search',
      responses: {
        200: Type.Composite([RuleOutcomeSchema, ApprovalSchema]),
      },
    },
    handler: async (call) => {
      const [{ registry }, seen] = [call.context, new Set(call.body.fingerprints)]
      const found = changerDenial(registry, call.request.principal) ?? registry.catalog.find(call.body.service)
      if (!found.ok) return refuseChange(call, found)
      const service = found.value
      let approved: readonly Waiting[] = []
      const outcome = await changeRules(call, () => {
        approved = approvals.waitingIn(service).filter(({ fingerprint }) => seen.has(fingerprint))
        const detail = approved
          .map(({ kind, name, fingerprint }) => `${name || kind} ${fingerprint.slice(0, 8)}`)
          .join(', ')
        const deed = { action: 'approve', subject: service.id, team: service.developerId, name: service.name, detail }
        return ok({ drafts: approvals.approve(service, approved), deed })
      })
      return mapResult(outcome, (done) => ({
        ...done,
        approved: approved.length,
        waiting: approvals.waitingIn(service).length,
      }))
    },
  }),
  route({
    ...CHANGES_RULES,
    id: 'requireApproval',
    endpoint: 'PUT /v1/approvals/required',
    access: 'admin',
    body: inBody({ required: REQUIRED }),
    docs: {
      summary: 'Turn approval on or off for the cluster',
      description: `Turning it on approves the definitions that run at that moment. ${OF_ADMIN}`,
      tag: 'search',
      responses: {
        200: Type.Composite([RuleOutcomeSchema, ApprovedSchema]),
      },
    },
    handler: async (call) => {
      const [{ registry }, { required }] = [call.context, call.body]
      const counts = { was_required: needsApproval(registry), services: 0, tools: 0 }
      const deed = { action: required ? 'require_approval' : 'end_approval', subject: 'approval' }
      const plan = (): Result<RulePlan> => {
        // A second `on` must not approve what waits.
        if (needsApproval(registry) || !required)
          return ok({ drafts: needsApproval(registry) ? [{ ...APPROVAL, isOn: required }] : [], deed })
        return mapResult(approvals.require(), ({ drafts, ...approved }) => {
          Object.assign(counts, approved)
          return { drafts, deed: { ...deed, detail: `${counts.tools} tools of ${counts.services} services` } }
        })
      }
      const outcome = await changeRules(call, () => changerDenial(registry, call.request.principal) ?? plan())
      return mapResult(outcome, (done) => ({ ...done, ...counts }))
    },
  }),
]

/** Approvals are only fingerprints. The definitions come from other instances, and from the history of this node. */
const differencesIn = async (registry: Registry, { service, waiting }: WaitingService): Promise<DefinitionJson[]> => {
  const approved = new Set(registry.rules.get(approvalsKey(scopeOf(registry, service)))?.values)
  const earlier = await earlierOf(registry, service)
  const compared = (one: Waiting): readonly [before: ToolSet, after: ToolSet] => {
    const { kind, name, entity } = one
    if (kind === 'tool') {
      const isApproved = (tool: Tool): boolean => tool.name === name && approved.has(meaningOfTool(tool))
      const before = earlier.flatMap(({ tools }) => tools.filter(isApproved))
      return [{ tools: before.slice(0, 1) }, { tools: [toolsOf(entity).get(name) ?? { name }] }]
    }
    const before = earlier.map((texts) => texts[kind]).find((text) => text && approved.has(fingerprintOfText(text)))
    return [
      { tools: [], instructions: before },
      { tools: [], instructions: textsOf(entity)[kind] },
    ]
  }
  const definitions: DefinitionJson[] = []
  for (const one of waiting) {
    const [{ kind, name, fingerprint }, [found]] = [one, await diffTools(...compared(one))]
    const fields = found?.fields.map(({ field, parts }) => ({ field: kind === 'tool' ? field : kind, parts })) ?? []
    definitions.push({ kind, ...(kind === 'tool' && { name }), fingerprint, change: found?.change ?? 'added', fields })
  }
  return definitions
}

type Earlier = ToolSet & { readonly summary?: string; readonly tags?: string }

const earlierOf = async ({ catalog, tools }: Registry, { id }: CatalogService): Promise<readonly Earlier[]> => {
  const entities = catalog.entities(id).toSorted((one, other) => (other.lastBeatMs ?? 0) - (one.lastBeatMs ?? 0))
  const recent = entities.slice(0, VERSIONS_MAX)
  const versions = [id, ...recent.map((entity) => entity.id)]
    .flatMap((owner) => tools.versions(owner).map((version) => ({ owner, ...version })))
    .sort((one, other) => other.atMs - one.atMs)
  const distinct = [...new Map(versions.map((version) => [version.hash, version])).values()].slice(0, VERSIONS_MAX)
  const stored = await Promise.all(distinct.map(({ owner, hash }) => tools.read(owner, hash)))
  return [
    ...recent.map((entity) => ({ ...textsOf(entity), tools: [...toolsOf(entity).values()] })),
    ...stored.filter((one) => one !== undefined),
  ]
}
