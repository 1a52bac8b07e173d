/** Services, their instances and their watchers. */
import type { ServiceState } from '@rollcall/protocol'
import { SERVICE_STATES } from '@rollcall/protocol'
import type { TInteger } from '@sinclair/typebox'
import { type Static, Type } from '@sinclair/typebox'
import { EntityRef } from './entities.ts'
import { UptimePercent } from './history.ts'
import { OneOf, RelayUrl, Time } from './parts.ts'

const Count = (description: string) => Type.Integer({ description })

export const SERVICE_STATUSES = ['down', 'degraded', 'healthy'] as const

const CallsSchema = Type.Object(
  {
    callable: Type.Boolean({ description: 'A call through a node could pass now, if its caller is allowed.' }),
    reason: Type.Optional(
      Type.String({
        description:
          'not_running, no_tunnel, login_refused, login_missing, login_awaited, private_tools, no_answer, no_start, no_extension, reads_secrets, disabled, not_allowed, other_watcher, not_approved, only_for_nodes, guarded or guard_down.',
      }),
    ),
    cause: Type.Optional(Type.String({ description: 'The reason in words.' })),
    remedy: Type.Optional(Type.String({ description: 'What its team can do.' })),
    warning: Type.Optional(Type.String({ description: 'Its instances allow different callers or tools.' })),
    login: Type.Optional(
      Type.String({ description: 'The account that it asks for: each, shared or key, as at /v1/connections.' }),
    ),
    allowed: Type.Optional(
      Type.Boolean({ description: 'The caller of this request may call it. Absent in the answer to a write.' }),
    ),
    refusal: Type.Optional(
      Type.Object(
        { cause: Type.String(), remedy: Type.String() },
        { description: 'Why that caller may not, as /v1/can says it.' },
      ),
    ),
    failing: Type.Optional(
      Type.Boolean({ description: 'The calls of that caller would pass, but only to failing instances.' }),
    ),
    tools: Type.Optional(
      Type.Object(
        { allowed: Type.Integer(), total: Type.Integer() },
        { description: 'Present if that caller may call only some of its tools.' },
      ),
    ),
  },
  { description: 'Present if its team offers it for calls.' },
)

export const ServiceSchema = Type.Object({
  service_id: Type.String({ description: 'Derived from the owner and the name.' }),
  name: Type.String(),
  title: Type.String({ description: 'TEAM/NAME, or the name if the owner has no handle.' }),
  implied: Type.Boolean({ description: 'Nobody declared it. It consists of the entities with this owner and name.' }),
  developer_id: Type.String({ description: 'Empty for an implied service without a developer.' }),
  developer_handle: Type.Optional(Type.String()),
  fqan: Type.Optional(Type.String({ description: 'registry-host/handle/name. Absent if the owner has no handle.' })),
  relay_url: RelayUrl,
  holds_name: Type.Boolean({ description: 'True if the name without a handle reaches this service.' }),
  name_rival: Type.Optional(
    Type.Object(
      {
        id: Type.String({ description: 'Id of a service or of an entity.' }),
        name: Type.String(),
        developer_id: Type.Optional(Type.String()),
        developer_handle: Type.Optional(Type.String()),
      },
      {
        description:
          'The holder of the name without a handle. If holds_name is true: an older claim, which gets the name when the entities of the owner with this name are gone.',
      },
    ),
  ),
  state: OneOf(SERVICE_STATES),
  cause: Type.Optional(Type.String({ description: 'Of the latest instance that failed, starts or is unknown.' })),
  since: Type.Optional(Type.String({ format: 'date-time', description: 'Absent while all is well.' })),
  calls: Type.Optional(CallsSchema),
  relay: Type.Optional(
    Type.Object(CallsSchema.properties, { description: 'In place of calls, if it is only exposed through the relay.' }),
  ),
  idle: Type.Boolean({ description: 'It has been stopped for more than a day.' }),
  status: OneOf(SERVICE_STATUSES, {
    description: 'The state in three words: stopped and unknown are down, and not_checked is healthy.',
  }),
  counts: Type.Object({
    total: Count('Instances that should run: all but the stopped ones.'),
    healthy: Count('Active, and neither suspect nor failing.'),
    not_checked: Count('Registered by a watcher that has no check for them.'),
    failing: Count('Active, but their calls fail.'),
    suspect: Count('Active, but their connection is lost.'),
    unknown: Count('Their watchers are gone.'),
    failed: Count('Inactive after a silence, a failed check or an exit.'),
    stopped: Count('Signed off as planned, replaced, or not yet started.'),
    starting: Count('Those of the stopped ones that have not been healthy yet.'),
  }),
  down: Type.Optional(
    Type.Object(
      {
        since: Type.String({
          ...Time,
          description: 'When the service got this state. An instance can have failed earlier.',
        }),
        state: Type.String({ description: 'suspect, failed, stopped or unknown.' }),
        reason: Type.Optional(Type.String({ description: 'As in the periods of the history.' })),
      },
      {
        description:
          'Why a service has no healthy instance: how it lost the last one. If that one stopped as planned, but another has failed and nothing has replaced it, this describes the failure. Absent if no instance has run yet.',
      },
    ),
  ),
  uptime_percent: UptimePercent,
  flapping: Type.Boolean({ description: 'Instances failed three times in 15 minutes, and came back in between.' }),
  summary: Type.String({ description: 'Of the newest instance.' }),
  entity_url: Type.Optional(Type.String({ description: 'Of the newest instance, a healthy one if there is any.' })),
  tools_count: Count('Of the newest instance.'),
  versions: Type.Array(Type.String(), { description: 'Of the active instances, or of all if none is active.' }),
  protocols: Type.Array(Type.String()),
  keys: Type.Array(Type.Object({ public_key: Type.String(), until: Type.Optional(Time) }), {
    description: 'Keys of the secrets that may create instances. The keys of earlier secrets expire.',
  }),
  revoked_keys: Type.Optional(
    Type.Array(Type.String(), { description: 'Keys of the latest secrets that were rotated without an overlap.' }),
  ),
  expire_seconds: Type.Number({
    description:
      "Time after which inactive instances disappear, unless a team's watcher keeps them registered. 0: never.",
  }),
  mcp_name: Type.Optional(Type.String({ description: 'Name in the MCP registry that the owner has reserved.' })),
  created_at: Time,
  updated_at: Time,
})
export type ServiceJson = Static<typeof ServiceSchema>

export const RouteSchema = Type.Object({
  entity_id: Type.String(),
  entity_url: Type.String(),
  relay_url: RelayUrl,
  public_key: Type.String(),
  version: Type.Optional(Type.String()),
  labels: Type.Optional(Type.Record(Type.String(), Type.String())),
  suspect: Type.Boolean(),
  failing: Type.Optional(Type.Boolean({ description: 'Present if its calls fail.' })),
})

export const routesSchema = (max: number) => ({
  instances: Type.Array(RouteSchema, {
    description: `Up to ${max} of the selected active instances. Suspect and failing ones only if no healthy one is selected.`,
  }),
  instances_total: Type.Integer({ description: 'Number of these instances, also beyond the length of the list.' }),
})

const InstanceMembers = Type.Object({
  since: Type.Optional(Type.String({ format: 'date-time', description: 'Since when it is not healthy.' })),
  checked_at: Type.Optional(
    Type.String({ format: 'date-time', description: 'Latest heartbeat that confirmed its state at this node.' }),
  ),
  container: Type.Optional(Type.String({ description: 'Name of its container, or the id that its owner gave it.' })),
  observers: Type.Array(Type.Object({ name: Type.String(), entity_id: Type.String(), state: Type.String() }), {
    description: 'The watchers, each with its entity and its verdict. Empty if the instance reports on itself.',
  }),
})

export const InstanceSchema = Type.Intersect([EntityRef, InstanceMembers])

export const ServiceDetailSchema = Type.Object({
  ...ServiceSchema.properties,
  contested: Type.Boolean({
    description:
      'Anybody can register under this name, and its instances may have different owners. Call one by its id.',
  }),
  instances: Type.Array(InstanceSchema, {
    description: 'The selected instances, each as the entity whose verdict counts: healthy ones first, then by id.',
  }),
  instances_total: Type.Integer({ description: 'Number of selected instances on all pages.' }),
})

export const CHOICES_MAX = 200
const Choices = Type.Array(Type.String(), { description: `The first ${CHOICES_MAX} in alphabetical order.` })

const STATE_COUNTS = Object.fromEntries([...SERVICE_STATES, 'idle'].map((state) => [state, Type.Integer()])) as Record<
  ServiceState | 'idle',
  TInteger
>

export const ServiceListSchema = Type.Object({
  services: Type.Array(ServiceSchema),
  total: Type.Integer(),
  states: Type.Optional(
    Type.Object(STATE_COUNTS, {
      description: 'Numbers of all services, whatever the filters. Idle ones do not count as stopped.',
    }),
  ),
  not_callable: Type.Optional(
    Type.Integer({
      description: 'Services that run, but to which no call passes, whatever the filters. Absent if none.',
    }),
  ),
  overview: Type.Optional(
    Type.Object(
      {
        down: Type.Integer(),
        degraded: Type.Integer(),
        healthy: Type.Integer(),
        flapping: Type.Integer(),
        owners: Choices,
        protocols: Choices,
        versions: Choices,
      },
      { description: 'Describes all services, whatever the filters.' },
    ),
  ),
})

export const WatcherSchema = Type.Object({
  entity_id: Type.String(),
  name: Type.String(),
  developer_handle: Type.Optional(Type.String()),
  version: Type.Optional(Type.String()),
  sources: Type.String({ description: 'What it reads, such as docker or the name of a file.' }),
  mark: Type.String({ description: 'Tells watchers with one key and name apart.' }),
  present: Type.Boolean(),
  revoked: Type.Optional(Type.Boolean({ description: 'It is stopped, because an admin has taken it out of routing.' })),
  since: Type.Optional(Type.String({ format: 'date-time', description: 'Since when it is gone.' })),
  last_heartbeat: Type.Optional(Time),
  home_node: Type.Optional(Type.String()),
  services: Type.Integer({ description: 'Services in which it has entries.' }),
  unobserved: Type.Integer({ description: 'Those of them with an instance that nobody observes, while it is gone.' }),
})
