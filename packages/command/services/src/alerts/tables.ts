/** Tables of the answers of `/v1/alerts`. */
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { ago, table } from '@rollcall/terminal'

export const objectsIn = (list: Json | undefined): JsonObject[] =>
  Array.isArray(list) ? list.filter(isJsonObject) : []

const about = ({ events, event_count }: JsonObject): string => {
  const [first] = objectsIn(events)
  const more = Number(event_count) - 1
  if (first === undefined) return 'test'
  return more > 0 ? `${String(first.text).replace(/\.$/, '')}, and ${more} more` : String(first.text)
}

export const outcomeOf = ({ state, error }: JsonObject): string =>
  error === undefined ? String(state) : `${state}: ${error}`

export const alertTables = (answer: JsonObject, nowMs: number): string[] => {
  const section = (head: readonly string[], list: Json | undefined, row: (one: JsonObject) => readonly unknown[]) => {
    const rows = objectsIn(list).map((one) => row(one).map(String))
    return rows.length === 0 ? [] : ['', ...table(head, rows)]
  }
  return [
    ...section(['RECEIVER', 'FORMAT', 'WAITING', 'NODES'], answer.receivers, ({ name, format, waiting, nodes }) => [
      name,
      format,
      waiting,
      [nodes].flat().join(', ') || 'none: it answered that it is gone',
    ]),
    ...section(['MUTED', 'EXPIRES', 'REASON'], answer.mutes, (one) => [
      one.name,
      ago(String(one.until), nowMs),
      one.reason,
    ]),
    ...section(['SENT', 'RECEIVER', 'NODE', 'OUTCOME', 'MESSAGE'], answer.deliveries, (one) => [
      ago(String(one.at), nowMs),
      one.receiver,
      one.node,
      outcomeOf(one),
      about(one),
    ]),
  ].slice(1)
}
