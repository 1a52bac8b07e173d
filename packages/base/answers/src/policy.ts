/** What `rollcall cluster apply` and `rollcall cluster export` read and send. */
import { type Static, Type } from '@sinclair/typebox'
import { ConfirmationSchema } from './rules.ts'

const settings = Type.String({ description: 'JSON, as in a decision of the kind policy.' })

export const ClusterPolicySchema = Type.Object({
  applied: Type.Array(Type.Object({ id: Type.String(), at: Type.String({ format: 'date-time' }), settings }), {
    description: 'The policies that count, the latest first. Several did not see each other.',
  }),
  nodes: Type.Array(
    Type.Object({
      name: Type.String(),
      settings: Type.Optional(settings),
      unset: Type.Optional(
        Type.Array(Type.String(), { description: 'Settings that are only defaults there, and give way to a policy.' }),
      ),
      keys_in_files: Type.Array(Type.String(), { description: 'Issuers for which the node has a keys_file.' }),
    }),
    { description: 'What the own file of each node says. A node that does not answer has no settings.' },
  ),
  ...ConfirmationSchema.properties,
})
export type ClusterPolicyJson = Static<typeof ClusterPolicySchema>

/** The rules that admins have set, or want, for one service. A list that is absent limits nothing, and an empty one admits nobody. */
export const AdminRulesSchema = Type.Object({
  service: Type.String({ description: 'TEAM/NAME, or TEAM/* for disables and guards.' }),
  allow: Type.Optional(Type.Array(Type.Object({ team: Type.String(), tools: Type.String() }))),
  watchers: Type.Optional(Type.Array(Type.Object({ id: Type.String(), name: Type.String() }))),
  guards: Type.Optional(
    Type.Array(Type.String(), { description: 'Ids of the tools that are asked before each call.' }),
  ),
  disable: Type.Array(
    Type.Object({
      tools: Type.String({ description: '* for the whole service.' }),
      reason: Type.String(),
      by_command: Type.Optional(Type.Boolean()),
    }),
  ),
})
export type AdminRulesJson = Static<typeof AdminRulesSchema>

export const AdminRuleListSchema = Type.Object({
  services: Type.Array(AdminRulesSchema),
  approval_required: Type.Boolean(),
})
export type AdminRuleListJson = Static<typeof AdminRuleListSchema>

/** What `rollcall can` must answer once the rules are applied. */
export const AssertedSchema = Type.Object({
  team: Type.String(),
  target: Type.String({ description: 'TEAM/NAME or TEAM/NAME:TOOL.' }),
  can: Type.Boolean(),
})
export type AssertedJson = Static<typeof AssertedSchema>

/** The body of `PUT /v1/rules/admins`. */
export interface WantedRulesJson {
  /** They need not exist yet. The rules of other teams are left alone, so that removing a team opens nothing. */
  readonly teams: readonly string[]
  readonly services: readonly AdminRulesJson[]
  readonly asserted?: readonly AssertedJson[]
  readonly check?: boolean
  readonly prune?: boolean
  readonly may_widen?: boolean
}

export const PolicyDifferenceSchema = Type.Object({
  change: Type.Union([Type.Literal('add'), Type.Literal('remove'), Type.Literal('extra'), Type.Literal('keep')], {
    description: 'extra is not in the file, and goes only with prune. keep is not in the file, and always stays.',
  }),
  text: Type.String(),
  widens: Type.Boolean({ description: 'It lets somebody do more, or logs less.' }),
  irreversible: Type.Optional(Type.Boolean({ description: 'Applying the earlier file does not take it back.' })),
})
export type PolicyDifferenceJson = Static<typeof PolicyDifferenceSchema>

export const RulesAppliedSchema = Type.Object({
  differences: Type.Array(PolicyDifferenceSchema, {
    description: 'With check, all. Otherwise those that this request has ended.',
  }),
  unmatched: Type.Array(Type.String(), { description: 'With check: the listed rules that match nothing.' }),
  asserted: Type.Optional(
    Type.Integer({
      description: 'With check: the number of asserted answers that hold.',
    }),
  ),
  has_more: Type.Boolean({ description: 'Further services need a change, which another request makes.' }),
  held_back: Type.Optional(Type.Boolean({ description: 'Some services change only with may_widen.' })),
  ...ConfirmationSchema.properties,
})
export type RulesAppliedJson = Static<typeof RulesAppliedSchema>
