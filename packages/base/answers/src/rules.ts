/** The rules of services, and what waits for approval. */
import { type Static, Type } from '@sinclair/typebox'
import { ToolChangeSchema } from './tools.ts'

const kinds = <Kind extends string>(all: readonly Kind[]) => Type.Unsafe<Kind>({ type: 'string', enum: all })

export const RuleSchema = Type.Object({
  kind: kinds(['allow', 'disable', 'watcher', 'guard']),
  service: Type.String({ description: 'TEAM/NAME, or TEAM/* for all services of a team.' }),
  tools: Type.Optional(Type.String({ description: 'A name, or a pattern with *. Absent for the whole service.' })),
  team: Type.Optional(Type.String({ description: 'Who is allowed: the name of a team, or callers.' })),
  watcher: Type.Optional(Type.Object({ id: Type.String(), name: Type.String() })),
  guard: Type.Optional(Type.String({ description: 'Id of the tool that is asked before each call.' })),
  reason: Type.Optional(Type.String()),
  unmatched: Type.Optional(Type.Boolean({ description: 'No such service or tool is registered now.' })),
  by: kinds(['admin', 'team']),
  at: Type.String({ format: 'date-time' }),
})
export type RuleJson = Static<typeof RuleSchema>

export const ServiceRulesSchema = Type.Object({
  service: Type.String(),
  rules: Type.Array(RuleSchema, { description: 'Those that count now.' }),
  only_allowed: Type.Boolean({ description: 'Whatever no rule allows is refused.' }),
  only_watchers: Type.Boolean({ description: 'Only instances of the watchers in its rules get calls.' }),
  waiting: Type.Integer({ description: 'Definitions that wait for approval.' }),
  unmatched: Type.Optional(Type.String({ description: 'Why the service or tool in the request matches nothing now.' })),
  unmatched_names: Type.Optional(
    Type.Array(Type.String(), { description: 'The names of a removal that had no rule.' }),
  ),
})
export type ServiceRulesJson = Static<typeof ServiceRulesSchema>

export const RuleListSchema = Type.Object({
  services: Type.Array(ServiceRulesSchema, { description: 'By name. Without a filter, those that have rules.' }),
  total: Type.Integer(),
  approval_required: Type.Boolean(),
})
export type RuleListJson = Static<typeof RuleListSchema>

const unconfirmed = Type.Array(Type.String(), {
  description: 'Nodes that have not confirmed the change, and fetch it when they can.',
})

/** How far a change has spread. */
export const ConfirmationSchema = Type.Object({
  unconfirmed: Type.Optional(unconfirmed),
  stored: Type.Optional(Type.Integer({ description: 'Number of the full nodes that have the change on disk.' })),
  full_nodes: Type.Optional(Type.Integer()),
})
export type ConfirmationJson = Static<typeof ConfirmationSchema>

export const RuleOutcomeSchema = Type.Object({ changed: Type.Boolean(), ...ConfirmationSchema.properties, unconfirmed })
export type RuleOutcomeJson = Static<typeof RuleOutcomeSchema>

export const RevokedSchema = Type.Object({
  ...RuleOutcomeSchema.properties,
  has_instances: Type.Optional(
    Type.Union([Type.Boolean(), Type.Null()], {
      description: 'For the token itself or its parent, which cannot list the instances. Null if the node cannot tell.',
    }),
  ),
})
export type RevokedJson = Static<typeof RevokedSchema>

export const UnroutedSchema = Type.Object({
  ...RuleOutcomeSchema.properties,
  unrouted: Type.Array(Type.String(), {
    description: 'Ids of the instances that this request has taken out of routing.',
  }),
})
export type UnroutedJson = Static<typeof UnroutedSchema>

const DefinitionSchema = Type.Object({
  kind: kinds(['tool', 'instructions', 'summary', 'tags', 'skill']),
  name: Type.Optional(Type.String({ description: 'Of a tool, or the URI of a skill.' })),
  fingerprint: Type.String(),
  /** `added` also if this node lacks the approved definition. */
  change: ToolChangeSchema.properties.change,
  fields: ToolChangeSchema.properties.fields,
  warnings: Type.Optional(
    Type.Array(Type.String(), {
      description: 'A tool resembles a disabled one, a name imitates another, or a file of a skill is not shown.',
    }),
  ),
})
export type DefinitionJson = Static<typeof DefinitionSchema>

export const ApprovalsSchema = Type.Object({
  required: Type.Boolean(),
  services: Type.Array(
    Type.Object({
      service: Type.String(),
      service_id: Type.String(),
      waiting: Type.Integer(),
      definitions: Type.Optional(Type.Array(DefinitionSchema, { description: 'Only with the filter service.' })),
    }),
    { description: 'Those in which something waits, by name.' },
  ),
})
export type ApprovalsJson = Static<typeof ApprovalsSchema>

export const ApprovalSchema = Type.Object({
  approved: Type.Integer(),
  waiting: Type.Integer({ description: 'Definitions of the service that still wait.' }),
})
export type ApprovalJson = Static<typeof ApprovalSchema> & RuleOutcomeJson

export const ApprovedSchema = Type.Object({
  was_required: Type.Boolean(),
  services: Type.Integer({ description: 'Those whose definitions were approved as they run now.' }),
  tools: Type.Integer(),
  skills: Type.Optional(Type.Integer({ description: 'Absent if there are none.' })),
})
export type ApprovedJson = Static<typeof ApprovedSchema> & RuleOutcomeJson

export const CanSchema = Type.Object({
  allowed: Type.Boolean(),
  caller: Type.String(),
  target: Type.String(),
  reason: Type.String({ description: 'Why, in words.' }),
  refusal: Type.Optional(Type.String({ description: 'As in the log of calls, or not_found.' })),
  remedy: Type.Optional(Type.String()),
  rule: Type.Optional(
    Type.Object(RuleSchema.properties, { description: 'The rule that decides, if a single one does.' }),
  ),
  guards: Type.Array(Type.String(), { description: 'The tools that still decide each allowed call.' }),
  obstacle: Type.Optional(Type.String({ description: 'Why an allowed call would fail now.' })),
})
export type CanJson = Static<typeof CanSchema>
