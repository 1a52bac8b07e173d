/** `GET /v1/approvals`: what waits for an admin, and how it differs from what is approved. */

import { fingerprintOfText, needsApproval, scopeOf, textsOf } from '@rollcall/access'
import { ApprovalsSchema, type DefinitionJson } from '@rollcall/answers'
import type { Registry, ToolSet } from '@rollcall/core'
import { field, inQuery, mapResult, warn } from '@rollcall/http'
import { diffTools, type Route, route } from '@rollcall/module'
import { meaningOfTool, ok, type Tool } from '@rollcall/protocol'
import type { Approvals, Waiting, WaitingService } from '../approval/approvals.ts'
import { disabledCopyWarning, disabledServices } from '../approval/disabled-copies.ts'
import { earlierOf } from '../approval/earlier.ts'
import { lookAlikeWarning } from '../approval/look-alikes.ts'
import { NOTHING_REPORTED, type ReportedSkill, unlistedWarnings } from '../approval/reported.ts'
import { comparedSkill, unshownWarning } from '../approval/skill-review.ts'
import { ID_CHARS_MAX, prefixOf, toolsOf } from '../services/tool-id.ts'
import { READS_RULES } from './rules.ts'

export const SERVICE = field.text(ID_CHARS_MAX, { description: 'Id, NAME or TEAM/NAME of a service.' })

export const reviewRoute = (approvals: Approvals): Route =>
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
    handler: async ({ context: { registry }, request: { principal }, query, reply }) => {
      const required = needsApproval(registry)
      const json = ({ service, waiting }: WaitingService) => ({
        service: prefixOf(registry, service),
        service_id: service.id,
        waiting: waiting.length,
      })
      const found = query.service === '' ? ok(undefined) : registry.catalog.find(query.service)
      if (!found.ok) return found
      const service = found.value
      const reported = required ? await approvals.reported(principal, service, service !== undefined) : NOTHING_REPORTED
      warn(reply, unlistedWarnings(registry, reported))
      if (service === undefined)
        return mapResult(approvals.waiting(reported), (all) => ({ required, services: all.map(json) }))
      const one = { service, waiting: required ? approvals.waitingIn(service, reported) : [] }
      const services =
        one.waiting.length === 0 ? [] : [{ ...json(one), definitions: await differencesIn(registry, one) }]
      return ok({ required, services })
    },
  })

/** Approvals are only fingerprints. The definitions come from other instances, and from the history of this node. */
const differencesIn = async (registry: Registry, { service, waiting }: WaitingService): Promise<DefinitionJson[]> => {
  const approved = new Set(registry.rules.get({ kind: 'approved', ...scopeOf(registry, service) })?.fingerprints)
  const earlier = await earlierOf(registry, service)
  const compared = (one: Waiting): readonly [before: ToolSet, after: ToolSet] => {
    const { kind, name, entity, skill } = one
    if (kind === 'skill') return comparedSkill(skill as ReportedSkill, approved)
    if (kind === 'tool') {
      const isApproved = (tool: Tool): boolean => tool.name === name && approved.has(meaningOfTool(tool))
      const before = earlier.flatMap(({ tools }) => tools.filter(isApproved))
      return [{ tools: before.slice(0, 1) }, { tools: [one.own ?? toolsOf(entity).get(name) ?? { name }] }]
    }
    const before = earlier.map((texts) => texts[kind]).find((text) => text && approved.has(fingerprintOfText(text)))
    return [
      { tools: [], instructions: before },
      { tools: [], instructions: textsOf(entity)[kind] },
    ]
  }
  const disabled = disabledServices(registry, service)
  const definitions: DefinitionJson[] = []
  for (const one of waiting) {
    const [{ kind, name, fingerprint }, [found]] = [one, await diffTools(...compared(one))]
    const hasName = kind === 'tool' || kind === 'skill'
    const fields = found?.fields.map(({ field, parts }) => ({ field: hasName ? field : kind, parts })) ?? []
    const warnings = [
      kind === 'tool' ? disabledCopyWarning(disabled, one) : one.skill && unshownWarning(one.skill),
      lookAlikeWarning(name),
    ].filter((warning) => warning !== undefined)
    definitions.push({
      kind,
      ...(hasName && { name }),
      fingerprint,
      change: found?.change ?? 'added',
      fields,
      ...(warnings.length > 0 && { warnings }),
    })
  }
  return definitions
}
