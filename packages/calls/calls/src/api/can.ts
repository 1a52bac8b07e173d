/** `GET /v1/can`: whether a caller may call a tool, and which rule decides that. */

import { explain, parseTarget, type Target, titleOfTools } from '@rollcall/access'
import { type CanJson, CanSchema } from '@rollcall/answers'
import { holder, type Principal, type Registry } from '@rollcall/core'
import { field, inQuery, readDenial } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { ALL_CALLERS, fail, foldHandle, identityOf, nearestName, ok, quoteText, type Result } from '@rollcall/protocol'
import type { Callability } from '../callability/callability.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'
import { READS_RULES, ruleJson } from './rules.ts'

export const canRoute = (callability: Callability): Route =>
  route({
    ...READS_RULES,
    admitsCallers: true,
    id: 'explainAccess',
    endpoint: 'GET /v1/can',
    query: inQuery({
      target: field.text(ID_CHARS_MAX, { description: 'TEAM/NAME:TOOL, or TEAM/NAME for any use of the service.' }),
      caller: field.text(ID_CHARS_MAX, {
        description: 'The name of a team, or callers for a token without one. Default: whoever asks.',
      }),
    }),
    docs: { summary: 'Say whether a caller may call a tool, and why', tag: 'search', responses: { 200: CanSchema } },
    handler: (call) => {
      const {
        context: { registry },
        request,
        query,
      } = call
      const denial = readDenial(call.context, request)
      if (denial !== undefined)
        return query.caller === '' ? ok(concealedJson(callability, request.principal, query.target)) : denial
      const caller = query.caller === '' ? ok(request.principal) : callerNamed(registry, query.caller)
      if (!caller.ok) return caller
      const target = parseTarget(registry, query.target)
      if (!target.ok) return target
      if (target.value.service === '' || query.target.includes('*'))
        return fail(
          'validation_failed',
          `invalid target ${quoteText(query.target)}: expected one service or one tool, and no pattern`,
        )
      return ok(canJson(callability, caller.value, target.value))
    },
  })

/** Stands for every token of a team that has the scope `call` and is not limited to tools. */
const callerNamed = ({ cluster }: Registry, given: string): Result<Principal> => {
  const name = foldHandle(given)
  // A team that was removed and created again can have several ids under one name.
  const teams = cluster.teams.list().flatMap((team) => (team.name === name ? team.id : []))
  if (teams.length > 0 || name === ALL_CALLERS) return ok(holder({ subject: name, scopes: ['call'], teams }))
  const meant = nearestName(
    name,
    cluster.teams.list().map((team) => team.name),
  )
  return fail(
    'not_found',
    `no team has the name ${quoteText(given)}; ${meant ? `did you mean ${meant}?` : '`rollcall team list` shows them'}`,
  )
}

/** A token that may not read cannot tell what is refused from what does not exist. */
const concealedJson = (callability: Callability, caller: Principal, given: string): CanJson => {
  const target = parseTarget(callability.registry, given)
  const answer = target.ok ? canJson(callability, caller, target.value) : undefined
  const common = { caller: caller.subject, target: given, guards: [] }
  if (answer?.allowed) return { ...common, allowed: true, reason: 'the token and the rules allow it' }
  return {
    ...common,
    allowed: false,
    reason: 'nothing that you may use has this name',
    remedy: 'Ask with a token that has the scope search to learn why.',
  }
}

const FAILING = 'the latest calls have failed at each instance that would get it'

const canJson = (callability: Callability, caller: Principal, target: Target): CanJson => {
  const { registry } = callability
  const { isAllowed, rule, guards, instances, ...words } = explain(registry, caller, target)
  const obstacle = callability.areFailing(instances) ? FAILING : callability.faultAmong(instances)?.obstacle.cause
  return {
    allowed: isAllowed,
    caller: caller.subject,
    target: titleOfTools(target, target.tools),
    ...words,
    ...(rule && rule.kind !== 'limit' && { rule: ruleJson(rule) }),
    guards: guards.map(identityOf),
    ...(obstacle && { obstacle }),
  }
}
