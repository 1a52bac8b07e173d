/** The nodes of a cluster, their differences, and the check of an audit chain. */
import { type Static, Type } from '@sinclair/typebox'
import { Nullable, Time } from './parts.ts'

export const ClusterNodeSchema = Type.Object({
  node_id: Type.String(),
  name: Type.String(),
  url: Type.String(),
  mode: Type.String(),
  version: Type.String(),
  self: Type.Boolean(),
  state: Type.Union([Type.Literal('alive'), Type.Literal('suspect'), Type.Literal('dead')]),
  ready: Type.Boolean(),
  connected: Type.Boolean(),
  last_seen: Time,
  clock_offset_ms: Type.Number(),
  round_trip_ms: Nullable(Type.Number()),
  attached_entities: Nullable(Type.Integer(), {
    description: 'Active entities whose latest heartbeats arrived at this node; null while they are counted.',
  }),
  digest: Type.String(),
  full: Type.Boolean({ description: 'True if the node rejects new registrations.' }),
  entities: Type.Object({
    active: Type.Integer(),
    inactive: Type.Integer(),
    tombstones: Type.Integer(),
    dormant: Type.Integer({ description: 'Purged tombstones, which exist only on disk.' }),
  }),
  audit: Nullable(
    Type.Object({
      number: Type.Integer(),
      hash: Type.String({ description: 'Hexadecimal.' }),
      signature: Type.Optional(
        Type.String({ description: 'Signature of the listed node; absent for the responding node.' }),
      ),
    }),
    { description: 'Latest head of the audit chain that the listed node signed for the responding node.' },
  ),
})
export type ClusterNodeJson = Static<typeof ClusterNodeSchema>

export const ComparisonSchema = Type.Object({
  compared_at: Time,
  node_ids: Type.Array(Type.String(), { description: 'Compared nodes. The others did not answer.' }),
  complete: Type.Boolean({ description: 'False if more records may differ than are listed.' }),
  differences: Type.Array(
    Type.Object({
      entity_id: Type.String({ description: 'Id of an entity or a developer.' }),
      name: Type.String(),
      replicas: Type.Array(
        Type.Object({
          node_id: Type.String(),
          status: Type.Union(
            (['active', 'inactive', 'registered', 'deregistered', 'missing'] as const).map((one) => Type.Literal(one)),
            { description: 'Developers are registered; they have no heartbeats.' },
          ),
          changed_at: Nullable(Time, { description: 'Time of the latest update; null if missing.' }),
        }),
      ),
    }),
  ),
})
export type ComparisonJson = Static<typeof ComparisonSchema>

const ProblemSchema = Type.Object({
  kind: Type.String({ description: 'For example member_missing, rules_differ or backup_failed.' }),
  severity: Type.Union([Type.Literal('error'), Type.Literal('warning')], {
    description: 'An error makes the cluster unhealthy, and a warning does not.',
  }),
  key: Type.String({ description: 'The same at all nodes, and for as long as the problem lasts.' }),
  nodes: Type.Array(Type.String(), { description: 'Ids of the members that it is about; none for the whole cluster.' }),
  text: Type.String(),
  remedy: Type.String(),
  since: Time,
})

export const ClusterSchema = Type.Object({
  problems: Type.Array(ProblemSchema, {
    description: 'The problems of all nodes, the errors first. The verdicts, reasons and warnings derive from them.',
  }),
  converged: Type.Boolean({
    description:
      'True if the reachable nodes have the same registrations, rules, tokens and policy. Also true on each side of a network partition.',
  }),
  reasons: Type.Array(Type.String()),
  lag_seconds: Type.Number({
    description: 'Age of the oldest change that this node or a reachable one may still lack.',
  }),
  missing: Type.Array(Type.String(), { description: 'Ids of the members from which no status arrives.' }),
  whole: Type.Boolean({ description: 'True if no member is missing.' }),
  healthy: Type.Boolean({ description: 'True if no problem is an error.' }),
  warnings: Type.Array(
    Type.Object({
      kind: Type.String({ description: 'For example duplicate_node, settings_differ or clock_differs.' }),
      nodes: Type.Array(Type.String(), { description: 'Ids of the members that the warning is about.' }),
      text: Type.String({ description: 'Cause and remedy.' }),
    }),
  ),
  refused_without_token: Type.Optional(
    Type.Array(Type.Object({ node: Type.String(), addresses: Type.Array(Type.String()) }), {
      description: 'For each node, up to 20 addresses that it has refused in the last 15 minutes for lack of a token.',
    }),
  ),
  node_id: Type.String(),
  nodes: Type.Array(ClusterNodeSchema),
  search_model: Type.Optional(
    Type.Object(
      {
        name: Type.String(),
        fingerprint: Type.String({ description: 'A hash of its files. Empty while it is not loaded.' }),
        progress: Type.String({ description: 'For people, such as "80 of 83 tools encoded".' }),
      },
      { description: 'Present if this node has search.model.' },
    ),
  ),
})

export const AuditGapsSchema = Type.Array(
  Type.Object({ node_id: Type.String(), name: Type.String(), gone_at: Type.String({ format: 'date-time' }) }),
  {
    description:
      'Full nodes that have left with their chains in the last 90 days. The others have copies only of changes of control.',
  },
)

export const AuditReportSchema = Type.Object({
  node_id: Type.String(),
  ok: Type.Boolean({ description: 'True if the chain is intact and a peer confirms its head.' }),
  result: Type.Union([Type.Literal('ok'), Type.Literal('broken'), Type.Literal('tail_unwitnessed')]),
  length: Type.Integer(),
  oldest: Type.Integer({ description: 'Number of the oldest stored link; earlier ones were pruned.' }),
  first_broken_id: Type.Optional(Type.Integer()),
  broken_after: Type.Optional(
    Type.String({
      format: 'date-time',
      description: 'When a peer last saw the chain as it was before a restore or a rewrite.',
    }),
  ),
  gaps: Type.Optional(AuditGapsSchema),
  reason: Type.Optional(Type.String()),
  witnesses: Type.Array(Type.String(), { description: 'Nodes that store a signed head of this chain.' }),
})
