/** `/v1/rules/admins`: all rules of admins at once, as a policy file has them (Q8). */
import {
  AdminRuleListSchema,
  type AdminRulesJson,
  AdminRulesSchema,
  type PolicyDifferenceJson,
  RulesAppliedSchema,
} from '@rollcall/answers'
import type { Registry, RulePlan } from '@rollcall/core'
import { type Field, field, inBody, invalidField, mapResult } from '@rollcall/http'
import { changeRules, changerDenial, type Route, route } from '@rollcall/module'
import { LIMITS, ok, type Result, RULE_LIMITS } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'
import { deedsOfPlan, planFile, scopesOfAdmins, unmatchedIn } from '../rules/file-plan.ts'
import { needsApproval } from '../rules/policy.ts'
import { titleOfTarget } from '../rules/target.ts'
import { adminRulesOf, type ServicePlan } from '../rules/wanted.ts'
import { texts } from './rules.ts'

const OF_OPERATORS = { access: 'admin', admitsClusterKey: true, served: 'local', needsReady: true } as const
const description = 'Requires an admin or the cluster key, and a full node.'
/** Signing more in one request would hold up heartbeats. */
const DRAFTS_AT_ONCE = 500

const ServicesSchema = Type.Array(AdminRulesSchema, { maxItems: RULE_LIMITS.rulesMax })
const SERVICES: Field<readonly AdminRulesJson[]> = {
  schema: ServicesSchema,
  read: (value, name) =>
    Value.Check(ServicesSchema, value) ? ok(value) : invalidField(name, 'a list as GET returns it'),
}

export const adminRuleRoutes: readonly Route[] = [
  route({
    ...OF_OPERATORS,
    id: 'listAdminRules',
    endpoint: 'GET /v1/rules/admins',
    cost: 'read',
    docs: {
      summary: 'List all rules that admins have set',
      description,
      tag: 'search',
      responses: { 200: AdminRuleListSchema },
    },
    handler: ({ context: { registry } }) =>
      ok({
        services: Array.from(scopesOfAdmins(registry).values(), (scope) => adminRulesOf(registry, scope)),
        approval_required: needsApproval(registry),
      }),
  }),
  route({
    ...OF_OPERATORS,
    id: 'applyAdminRules',
    endpoint: 'PUT /v1/rules/admins',
    cost: 'write',
    takesContents: true,
    body: inBody({
      teams: texts(LIMITS.decisionsMax, 'The teams whose services are all listed.'),
      services: SERVICES,
      check: field.flag({ description: 'Changes nothing.' }),
      prune: field.flag({
        description:
          'Also removes the limits and disables that are not listed, apart from disables that were set singly. An allow or a watcher that a list lacks ends without it.',
      }),
      may_widen: field.flag({
        description: 'Without it, a service at which somebody could do more afterwards stays as it is.',
      }),
    }),
    docs: {
      summary: 'Compare the rules of admins with a list, and make them equal',
      description: `Each service changes as a whole. ${description}`,
      tag: 'search',
      responses: { 200: RulesAppliedSchema },
    },
    handler: async (call) => {
      const [{ registry }, { body }] = [call.context, call]
      if (body.check)
        return mapResult(planFile(registry, body), (plans) => ({
          differences: plans.flatMap(differencesOf),
          unmatched: plans.flatMap((plan) => unmatchedIn(registry, plan)),
          has_more: plans.some(({ drafts }) => drafts.length > 0),
        }))
      const done = { differences: [] as PolicyDifferenceJson[], unmatched: [], has_more: false }
      const outcome = await changeRules(call, (): Result<RulePlan> => {
        const plans = changerDenial(registry, call.request.principal) ?? planFile(registry, body)
        if (!plans.ok) return plans
        const due = plans.value.filter((plan) => plan.drafts.length > 0 && (body.may_widen || !widens(plan)))
        const first = firstOf(due)
        Object.assign(done, {
          differences: first.flatMap(differencesOf),
          has_more: first.length < due.length,
          held_back: !body.may_widen && plans.value.some(widens),
        })
        return ok(rulePlanOf(registry, first))
      })
      return mapResult(outcome, ({ changed: _, ...confirmation }) => ({ ...done, ...confirmation }))
    },
  }),
]

const widens = ({ differences }: ServicePlan): boolean => differences.some((one) => one.widens)

const differencesOf = ({ scope, differences }: ServicePlan): readonly PolicyDifferenceJson[] =>
  differences.map((one) => ({ ...one, text: `${titleOfTarget(scope)}: ${one.text}` }))

const firstOf = (plans: readonly ServicePlan[]): readonly ServicePlan[] => {
  let count = 0
  return plans.filter(({ drafts }, at) => {
    count += drafts.length
    return at === 0 || count <= DRAFTS_AT_ONCE
  })
}

const rulePlanOf = (registry: Registry, plans: readonly ServicePlan[]): RulePlan => ({
  drafts: plans.flatMap(({ drafts }) => drafts),
  deeds: plans.flatMap((plan) => deedsOfPlan(registry, plan)),
})
