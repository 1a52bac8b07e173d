/** `/v1/rules/admins`: all rules of admins at once, as a policy file has them (Q8). */
import {
  adminRulesOf,
  type Batch,
  changerDenial,
  deedsOf,
  differencesOf,
  draftsOf,
  dueBatches,
  needsApproval,
  planRules,
  scopesWithRules,
  unmatchedAssertions,
  unmatchedIn,
} from '@rollcall/access'
import {
  AdminRuleListSchema,
  AdminRulesSchema,
  AssertedSchema,
  type PolicyDifferenceJson,
  RulesAppliedSchema,
} from '@rollcall/answers'
import type { RulePlan } from '@rollcall/core'
import { type Field, field, inBody, invalidField, mapResult } from '@rollcall/http'
import { changeRules, type Route, route } from '@rollcall/module'
import { LIMITS, ok, type Result, RULE_LIMITS } from '@rollcall/protocol'
import type { Static, TSchema } from '@sinclair/typebox'
import { Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'
import { texts } from './rules.ts'

const OF_OPERATORS = {
  access: 'admin',
  admitsClusterKey: true,
  admitsScope: 'check',
  served: 'local',
  needsReady: true,
} as const
const description =
  'Requires an admin or the cluster key, and a full node. The scope check is enough for what changes nothing.'
/** Signing more in one request would hold up heartbeats. */
const DRAFTS_AT_ONCE = 500

/** @param absent the value without the field. Without one, the field is required. */
const listOf = <Item extends TSchema>(item: Item, absent?: readonly Static<Item>[]): Field<readonly Static<Item>[]> => {
  const schema = Type.Array(item, { maxItems: RULE_LIMITS.rulesMax })
  return {
    schema: absent ? Type.Optional(schema) : schema,
    read: (value, name) => {
      const given: unknown = value ?? absent
      return Value.Check(schema, given)
        ? ok(given)
        : invalidField(name, `a list of at most ${RULE_LIMITS.rulesMax} objects, as OpenAPI describes them`)
    },
  }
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
        services: Array.from(scopesWithRules(registry, 'admins').values(), (scope) => adminRulesOf(registry, scope)),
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
      services: listOf(AdminRulesSchema),
      asserted: listOf(AssertedSchema, []),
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
        return mapResult(planRules(registry, body), (plans) => ({
          differences: plans.flatMap(({ batches }) => batches).flatMap(differencesOf),
          asserted: body.asserted.length,
          unmatched: [
            ...plans.flatMap((plan) => unmatchedIn(registry, plan)),
            ...unmatchedAssertions(registry, body.asserted),
          ],
          has_more: dueBatches(plans, true).length > 0,
        }))
      const done = { differences: [] as PolicyDifferenceJson[], unmatched: [], has_more: false }
      const outcome = await changeRules(call, (): Result<RulePlan> => {
        const plans = changerDenial(registry, call.request.principal) ?? planRules(registry, body)
        if (!plans.ok) return plans
        const due = dueBatches(plans.value, body.may_widen)
        const first = firstOf(due)
        Object.assign(done, {
          differences: first.flatMap(differencesOf),
          has_more: first.length < due.length,
          held_back: due.length < dueBatches(plans.value, true).length,
        })
        return ok({ drafts: first.flatMap(draftsOf), deeds: first.flatMap((batch) => deedsOf(registry, batch)) })
      })
      return mapResult(outcome, ({ changed: _, ...confirmation }) => ({ ...done, ...confirmation }))
    },
  }),
]

const firstOf = (batches: readonly Batch[]): readonly Batch[] => {
  let count = 0
  return batches.filter(({ steps }, at) => {
    count += steps.length
    return at === 0 || count <= DRAFTS_AT_ONCE
  })
}
