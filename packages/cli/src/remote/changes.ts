/** Reads the changes in the audit logs of all nodes, which the node that answers has merged. */
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import type { Context } from '../program/context.ts'

export interface LoggedNode extends JsonObject {
  readonly name: string
}

export interface LoggedChange extends JsonObject {
  readonly at: string
  readonly action: string
  readonly subject: string
  readonly name: string
  readonly team?: string
  readonly developer_id?: string
  readonly node: LoggedNode
  readonly detail?: string
  readonly actor?: { readonly subject: string; readonly note: string; readonly address: string }
}

export interface ChangePage {
  /** Newest first. */
  readonly changes: readonly LoggedChange[]
  readonly has_more: boolean
  readonly unanswered: readonly LoggedNode[]
}

/** The node waits up to 12 s for the others. */
const TIMEOUT_MS = 20_000

export const readChanges = async (context: Context, query: Readonly<Record<string, string>>): Promise<ChangePage> => {
  const client = context.clientOf(context.registries.urls, undefined, { timeoutMs: TIMEOUT_MS })
  const answer = await client.read(`/v1/audit/log?${new URLSearchParams(query)}`)
  return {
    changes: objectsIn<LoggedChange>(answer.changes),
    has_more: answer.has_more === true,
    unanswered: objectsIn<LoggedNode>(answer.unanswered),
  }
}

const objectsIn = <T extends JsonObject>(list: Json | undefined): readonly T[] =>
  (Array.isArray(list) ? list : []).filter((one): one is T => isJsonObject(one))

export const fullName = ({ team, name, subject }: LoggedChange): string =>
  team !== undefined && name !== '' ? `${team}/${name}` : name || subject

export const warnOfUnanswered = (context: Context, nodes: readonly LoggedNode[]): void => {
  if (nodes.length > 0)
    context.warn(`no answer from ${nodes.map(({ name }) => name).join(', ')}; what callers changed there is missing`)
}
