/** `GET /v1/approvals`: what waits for an admin, and how it differs from what is approved. */

import { fingerprintOfText, needsApproval, scopeOf, textsOf } from '@rollcall/access'
import { ApprovalsSchema, type DefinitionJson } from '@rollcall/answers'
import type { CatalogService, Registry, ToolSet } from '@rollcall/core'
import { field, inQuery, mapResult } from '@rollcall/http'
import { diffTools, type Route, route } from '@rollcall/module'
import { meaningOfTool, ok, type Tool } from '@rollcall/protocol'
import type { Approvals, Waiting, WaitingService } from '../approval/approvals.ts'
import { disabledCopyWarning, disabledServices } from '../approval/disabled-copies.ts'
import { lookAlikeWarning } from '../approval/look-alikes.ts'
import { ID_CHARS_MAX, prefixOf, toolsOf } from '../tool-id.ts'
import { READS_RULES } from './rules.ts'

export const SERVICE = field.text(ID_CHARS_MAX, { description: 'Id, NAME or TEAM/NAME of a service.' })
/** Earlier versions of a service in which the approved definitions are sought. */
const VERSIONS_MAX = 10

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
    handler: async ({ context: { registry }, request: { principal }, query }) => {
      const required = needsApproval(registry)
      const json = ({ service, waiting }: WaitingService) => ({
        service: prefixOf(registry, service),
        service_id: service.id,
        waiting: waiting.length,
      })
      if (query.service === '')
        return mapResult(approvals.waiting(await approvals.refusedIn(principal)), (all) => ({
          required,
          services: all.map(json),
        }))
      const found = registry.catalog.find(query.service)
      if (!found.ok) return found
      const refused = await approvals.refusedIn(principal, found.value)
      const one = { service: found.value, waiting: required ? approvals.waitingIn(found.value, refused) : [] }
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
    const { kind, name, entity } = one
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
    const fields = found?.fields.map(({ field, parts }) => ({ field: kind === 'tool' ? field : kind, parts })) ?? []
    const warnings =
      kind === 'tool' ? [disabledCopyWarning(disabled, one) ?? [], lookAlikeWarning(name) ?? []].flat() : []
    definitions.push({
      kind,
      ...(kind === 'tool' && { name }),
      fingerprint,
      change: found?.change ?? 'added',
      fields,
      ...(warnings.length > 0 && { warnings }),
    })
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
