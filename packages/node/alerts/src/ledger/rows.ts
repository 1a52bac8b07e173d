/** Rows of the ledger, as they are stored and sent to peers. Members that a later version adds are kept. */
import { LIMITS } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'

export const MESSAGE_EVENTS_MAX = 5_000
export const ROW_BYTES_MAX: number = 160 * 1024

const Id = Type.String({ pattern: '^[\\w:]{1,100}$' })
export const TEXT_CHARS_MAX = 1_000
const Text = Type.String({ maxLength: TEXT_CHARS_MAX })
/** The maximum is in the year 2500, so that every value is a date. */
const Ms = Type.Integer({ minimum: 0, maximum: 2 ** 44 })
const Count = Type.Integer({ minimum: 0, maximum: 2 ** 32 })

const Names = Type.Array(Text)

const EventRow = Type.Object({
  kind: Type.Literal('event'),
  id: Id,
  /** An `AlertType`, or one of these: `closed` ends an alert without a recovery, `left` excuses a node, and `known` an old use of the key. */
  type: Type.String({ maxLength: 64 }),
  /** Id of an entity, a service, a watcher or a node. For calls, `calls:` and the id of a service or a tunnel; for approvals, `approval:` and that of a service. */
  subject: Id,
  name: Text,
  atMs: Ms,
  reason: Type.Optional(Text),
  /** The reason in the words of the check. */
  cause: Type.Optional(Text),
  remedy: Type.Optional(Text),
  /** Of a problem of the cluster: its severity, and the members that it is about. Its kind is the `reason`. */
  severity: Type.Optional(Text),
  nodes: Type.Optional(Type.Array(Id, { maxItems: LIMITS.membersMax + 1 })),
  /** Of the end of an alert: the type of that alert. */
  ends: Type.Optional(Text),
  address: Type.Optional(Text),
  container: Type.Optional(Text),
  /** Estimated time of the failure. */
  sinceMs: Type.Optional(Ms),
  expiresAtMs: Type.Optional(Ms),
  lastBeatMs: Type.Optional(Ms),
  serviceId: Type.Optional(Id),
  team: Type.Optional(Id),
  handle: Type.Optional(Text),
  /** Of a watcher or a token: ids and handles of its other teams. */
  otherTeams: Type.Optional(Type.Array(Text, { maxItems: 2 * LIMITS.teamsMax })),
  /** Of a service, those of all its instances. */
  labels: Type.Optional(Type.Array(Type.Tuple([Text, Text]))),
  healthy: Type.Optional(Count),
  failed: Type.Optional(Count),
  /** Instances that should run; of a watcher or of calls, the services. */
  total: Type.Optional(Count),
  /** Services that nobody observes without this watcher. */
  unobserved: Type.Optional(Count),
  /** The first names of the tools that differ, and the number of all. */
  tools: Type.Optional(
    Type.Object({ added: Names, removed: Names, changed: Names, total: Count, instructions: Type.Boolean() }),
  ),
  toolsHash: Type.Optional(Text),
  previousToolsHash: Type.Optional(Text),
  /** Repeats what was just reported, and causes no message of its own for a while. */
  isRepeat: Type.Optional(Type.Boolean()),
})

const DeliveryRow = Type.Object({
  kind: Type.Literal('delivery'),
  /** Id of the message. */
  id: Id,
  receiver: Id,
  receiverName: Text,
  eventIds: Type.Array(Id, { maxItems: MESSAGE_EVENTS_MAX }),
  state: Type.Union([
    Type.Literal('sending'),
    Type.Literal('retrying'),
    Type.Literal('failed'),
    Type.Literal('delivered'),
  ]),
  attempts: Count,
  node: Id,
  nodeName: Text,
  atMs: Ms,
  nextMs: Type.Optional(Ms),
  error: Type.Optional(Text),
  /** The receiver found the message too large. */
  isShort: Type.Optional(Type.Boolean()),
})

const MuteRow = Type.Object({
  kind: Type.Literal('mute'),
  serviceId: Id,
  name: Text,
  reason: Text,
  fromMs: Ms,
  untilMs: Ms,
  /** Start of the first mute, if this one replaced another. */
  sinceMs: Type.Optional(Ms),
  /** The team of the service can neither end nor replace it. */
  isOfAdmin: Type.Optional(Type.Boolean()),
})

/** Time at which the first node had this receiver. It gets nothing earlier. */
const ReceiverRow = Type.Object({ kind: Type.Literal('receiver'), id: Id, atMs: Ms })

/** Time before which a full ledger has forgotten what was delivered. */
const HorizonRow = Type.Object({ kind: Type.Literal('horizon'), atMs: Ms })

const AnyRow = Type.Union([EventRow, DeliveryRow, MuteRow, ReceiverRow, HorizonRow])

export type AlertEvent = Readonly<Static<typeof EventRow>>
export type Delivery = Readonly<Static<typeof DeliveryRow>>
export type MutePeriod = Readonly<Static<typeof MuteRow>>
export type Row = Readonly<Static<typeof AnyRow>>

export const isRow = (value: unknown): value is Row => Value.Check(AnyRow, value)

export const keyOf = (row: Row): string => {
  if (row.kind === 'horizon') return row.kind
  return row.kind === 'mute' ? `mute/${row.serviceId}/${row.fromMs}` : `${row.kind}/${row.id}`
}

export const isSettled = ({ state }: Delivery): boolean => state === 'delivered' || state === 'failed'

const rankOf = (row: Row): number => {
  if (row.kind === 'horizon') return row.atMs
  // A mute can only be shortened. A longer one is a new row.
  if (row.kind === 'mute') return -row.untilMs
  if (row.kind !== 'delivery') return -row.atMs
  if (isSettled(row)) return row.state === 'delivered' ? 2 ** 41 : 2 ** 40
  return 2 * row.attempts + Number(row.state === 'retrying')
}

/** Orders two rows with one key, in the same way on all nodes (W3). */
export const supersedes = (row: Row, held: Row): boolean =>
  rankOf(row) === rankOf(held) ? JSON.stringify(row) > JSON.stringify(held) : rankOf(row) > rankOf(held)
