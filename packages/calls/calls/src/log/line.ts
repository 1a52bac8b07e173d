/** A line of the log of calls, as it is stored and sent to peers. It has neither arguments nor results. */
import type { Registry } from '@rollcall/core'
import { fromUtf8, parseDeveloperId, parseJsonObject, WALL_MS_MAX } from '@rollcall/protocol'
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'

export const NAME_CHARS_MAX = 200
export const PAGE_MAX = 1_000
export const AGE_MS_MAX: number = 90 * 86_400_000

const Ms = Type.Integer({ minimum: 0, maximum: WALL_MS_MAX })

export const Line = Type.Object({
  /** Counts the calls of one node. */
  number: Type.Integer({ minimum: 0 }),
  /** Absent in the lines of release 0.3. */
  id: Type.Optional(Type.String()),
  atMs: Ms,
  subject: Type.String(),
  note: Type.String(),
  address: Type.String(),
  /** Developer id of the service, or empty. */
  team: Type.String(),
  service: Type.String(),
  tool: Type.String(),
  /** Absent while the call runs, and if its node crashed meanwhile. */
  outcome: Type.Optional(Type.String()),
  durationMs: Type.Optional(Type.Integer()),
  traceparent: Type.Optional(Type.String()),
  /** This member and the next two are absent in the lines of release 0.4. */
  requestId: Type.Optional(Type.String()),
  /** Why the outcome is `forbidden`. */
  refusal: Type.Optional(Type.String()),
  /** Has a name, because the line outlasts the record of the instance. */
  instance: Type.Optional(Type.Object({ id: Type.String(), name: Type.String() })),
  /** Developer ids of the caller's teams. This member and the next are absent in the lines of release 0.5.0. */
  teams: Type.Optional(Type.Array(Type.String())),
  guard: Type.Optional(
    Type.Object({ verdict: Type.String(), durationMs: Type.Integer(), name: Type.Optional(Type.String()) }),
  ),
  /** Of the task that the call has begun. */
  taskKey: Type.Optional(Type.String()),
  /** Present if that task has outlasted the call: `open`, or the state in which it has ended. */
  task: Type.Optional(Type.String()),
  /**
   * Marks the second line of a task, at the node to which its end was reported. `atMs` is then the time of that report. Once the first
   * line has the end too, the second `isJoined`, and only collectors get it. Until then, it has only what the watcher has said.
   */
  end: Type.Optional(Type.Object({ startMs: Ms, isJoined: Type.Boolean() })),
})
export type Line = Static<typeof Line>

/** The number and the time of a line. A restored store counts again, so the number alone would not do. */
export const Position = Type.Tuple([Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }), Ms])
export type Position = Static<typeof Position>
export const START: Position = [0, 0]

export const Filter = Type.Object({
  sinceMs: Type.Number(),
  limit: Type.Integer({ minimum: 0, maximum: PAGE_MAX }),
  team: Type.Optional(Type.String()),
  name: Type.Optional(Type.String()),
  tool: Type.Optional(Type.String()),
  subject: Type.Optional(Type.String()),
  note: Type.Optional(Type.String()),
  /** An outcome, its kind, or a refusal. */
  outcome: Type.Optional(Type.String()),
  requestId: Type.Optional(Type.String()),
  /** Asks for the finished calls after this one, oldest first. */
  after: Type.Optional(Position),
  /** Asks for a summary with periods of this length, in place of lines. */
  periodMs: Type.Optional(Type.Integer({ minimum: 1_000 })),
  /** Sees its own calls, and those of the services of its teams. Absent for an admin. */
  reader: Type.Optional(Type.Object({ subject: Type.String(), teams: Type.Array(Type.String()) })),
})
export type Filter = Static<typeof Filter>

const Count = Type.Object({
  key: Type.Array(Type.String()),
  calls: Type.Integer(),
  failed: Type.Integer(),
  refused: Type.Integer(),
  /** Only of instances. */
  time: Type.Optional(Type.Object({ totalMs: Type.Integer(), maxMs: Type.Integer() })),
})
export type Count = Static<typeof Count>
const Counts = Type.Array(Count)
const Summary = Type.Object({
  times: Counts,
  services: Counts,
  tools: Counts,
  callers: Counts,
  instances: Type.Optional(Counts),
  /** The `serviceHash` of every service that has a call. `services` has only the busiest. */
  called: Type.Optional(Type.Array(Type.String())),
})
export type Summary = Static<typeof Summary>

const Gap = Type.Object({ nodeId: Type.String(), name: Type.String(), goneMs: Ms })
export type Gap = Static<typeof Gap>

/** Raise it with each new filter. A node ignores the filters that it does not know, and the one that asks must notice that. */
export const PAGE_VERSION = 2

export const Page = Type.Object({
  /** Without it, a node of 0.6.0 ignores the answer to a filter by outcome. */
  version: Type.Optional(Type.Integer()),
  lines: Type.Array(Line),
  /** Further lines were not read. */
  isCut: Type.Boolean(),
  /** Answers `after`: the last line that was read, whether or not it matched. */
  last: Type.Optional(Position),
  summary: Type.Optional(Summary),
  /** With a summary: the time of the oldest stored line. `isFull`: older ones were deleted to make room. */
  oldest: Type.Optional(Type.Object({ atMs: Ms, isFull: Type.Boolean() })),
  gaps: Type.Optional(Type.Array(Gap)),
})
export type Page = Static<typeof Page>

export const startOf = ({ atMs, end }: Pick<Line, 'atMs' | 'end'>): number => end?.startMs ?? atMs

export const titleIn = ({ cluster, names }: Registry, line: Pick<Line, 'team' | 'service'>): string => {
  const id = parseDeveloperId(line.team)
  const team = id && (cluster.teams.get(id)?.name ?? names.handleOf(id))
  return team === undefined ? line.service : `${team}/${line.service}`
}

export const toBytes = (value: object): Uint8Array => Buffer.from(JSON.stringify(value))

export const fromBytes = <Schema extends TSchema>(schema: Schema, bytes: Uint8Array): Static<Schema> | undefined => {
  const value: unknown = parseJsonObject(fromUtf8(bytes) ?? '')
  return Value.Check(schema, value) ? value : undefined
}
