/** Finds the instances that a token keeps registered, and takes those of a revoked one out of routing (P4d). */

import { changerDenial } from '@rollcall/access'
import { UnroutedSchema } from '@rollcall/answers'
import type { ChangeList, Registry, RulePlan } from '@rollcall/core'
import { field, inBody, mapResult } from '@rollcall/http'
import { type CallsPort, changeRules } from '@rollcall/module'
import { fail, ok, parseEntityId, setRule, TOKEN_ID_CHARS, TOKEN_SUBJECT } from '@rollcall/protocol'
import { type Route, route } from '../route.ts'

export interface TokenInstances extends ChangeList {
  /** Nodes that have left the cluster with their logs, in the life of the token. */
  readonly gone: ReturnType<CallsPort['goneNodes']>
}

/** Signing more in one request would hold up heartbeats. */
const AT_ONCE = 500

/** Only the node that has accepted a registration knows its token, so the answer also says whose logs are missing. */
export const instancesOfToken = async (
  { registry, calls }: { readonly registry: Registry; readonly calls?: CallsPort | undefined },
  id: string,
  filter: Parameters<Registry['audit']['changes']>[0],
): Promise<TokenInstances> => {
  const { tokens } = registry.cluster
  const found = await registry.audit.changes({ ...filter, registeredBy: TOKEN_SUBJECT + id })
  const mayRegister = tokens.get(id)?.scopes.some((scope) => scope === 'register' || scope === 'admin') ?? true
  // No instance owes its place to a token that had no right to register, so missing logs hide nothing of it.
  if (!mayRegister) return { ...found, hasMore: found.hasMore && found.changes.length > 0, unanswered: [], gone: [] }
  const createdMs = Math.min(...tokens.withPredecessors(id).map((one) => tokens.get(one)?.createdAtMs ?? 0))
  const gone = (calls?.goneNodes() ?? []).filter(({ goneMs }) => goneMs >= Math.max(createdMs, filter.sinceMs))
  return { ...found, gone }
}

export const unroutingRoute: Route = route({
  id: 'unrouteInstances',
  endpoint: 'POST /v1/cluster/revocations/instances',
  access: 'admin',
  cost: 'write',
  served: 'local',
  body: inBody({ id: field.text(TOKEN_ID_CHARS, { description: 'Id of a revoked token of the cluster.' }) }),
  docs: {
    summary: 'Take the instances of a revoked token out of routing, at all nodes',
    description: `Requires the token or login of an admin of the cluster. It takes up to ${AT_ONCE} of those that GET /v1/audit/log lists for registered_by=token:ID. They stay registered, and count as stopped.`,
    tag: 'node',
    responses: { 200: UnroutedSchema },
  },
  handler: async (call) => {
    const { registry } = call.context
    const { id } = call.body
    const denial = changerDenial(registry, call.request.principal)
    if (denial !== undefined) return denial
    if (!registry.cluster.tokens.isRevoked(id)) return fail('not_found', `the cluster has no revoked token ${id}`)
    const plan = planFor(id, await instancesOfToken(call.context, id, { sinceMs: 0, limit: AT_ONCE }))
    const outcome = await changeRules(call, () => ok(plan))
    return mapResult(outcome, (made) => ({ ...made, unrouted: plan.deeds.map(({ subject }) => subject) }))
  },
})

const planFor = (tokenId: string, { changes }: ChangeList): RulePlan => {
  // One token can both register an instance and take it over. The later write comes first, and covers the earlier one.
  const latest = [...new Map(changes.toReversed().map((change) => [change.subject, change])).values()]
  return {
    drafts: latest.flatMap(({ subject, changedAtMs }) => {
      const id = parseEntityId(subject)
      return id === undefined ? [] : setRule({ kind: 'unrouted', instance: id, writtenMs: changedAtMs })
    }),
    deeds: latest.map(({ subject, team, name }) => ({ action: 'unroute', subject, team, name, detail: tokenId })),
  }
}
