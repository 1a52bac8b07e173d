/** A line of the log of calls, as it is stored and sent to peers. It has neither arguments nor results. */
import { foldText, fromUtf8, parseJsonObject, utf8, WALL_MS_MAX } from '@rollcall/protocol'
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'

export const NAME_CHARS_MAX = 200
export const PAGE_MAX = 1_000

export const Line = Type.Object({
  /** Counts the calls of one node. */
  number: Type.Integer({ minimum: 0 }),
  atMs: Type.Integer({ minimum: 0, maximum: WALL_MS_MAX }),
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
})
export type Line = Static<typeof Line>

export const Filter = Type.Object({
  sinceMs: Type.Number(),
  limit: Type.Integer({ minimum: 0, maximum: PAGE_MAX }),
  team: Type.Optional(Type.String()),
  name: Type.Optional(Type.String()),
  /** Sees its own calls, and those of the services of its teams. Absent for an admin. */
  reader: Type.Optional(Type.Object({ subject: Type.String(), teams: Type.Array(Type.String()) })),
})
export type Filter = Static<typeof Filter>

/** `isCut`: older lines were not read. */
export const Page = Type.Object({ lines: Type.Array(Line), isCut: Type.Boolean() })
export type Page = Static<typeof Page>

export const matches = (line: Line, { team, name, reader }: Filter): boolean =>
  (reader === undefined || line.subject === reader.subject || reader.teams.includes(line.team)) &&
  (team === undefined || line.team === team) &&
  (name === undefined || foldText(line.service) === foldText(name))

export const toBytes = (value: object): Uint8Array => utf8(JSON.stringify(value))

export const fromBytes = <Schema extends TSchema>(schema: Schema, bytes: Uint8Array): Static<Schema> | undefined => {
  const value: unknown = parseJsonObject(fromUtf8(bytes) ?? '')
  return Value.Check(schema, value) ? value : undefined
}
