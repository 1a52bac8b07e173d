/** Reads the changes and calls in the logs of all nodes, which the node that answers has merged. */
import type { CallSummaryJson } from '@rollcall/answers'
import type { Connection } from '@rollcall/connection'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'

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
  readonly copy?: boolean
  readonly detail?: string
  readonly actor?: { readonly subject: string; readonly note: string; readonly address: string }
}

export interface ChangePage {
  /** Newest first. */
  readonly changes: readonly LoggedChange[]
  readonly has_more: boolean
  readonly unanswered: readonly LoggedNode[]
  /** Nodes that have left the cluster. */
  readonly gaps: readonly LoggedNode[]
}

export interface LoggedCall extends JsonObject, Pick<LoggedChange, 'at' | 'node' | 'actor'> {
  readonly service: string
  readonly tool: string
  readonly outcome: string
  readonly duration_ms?: number
  readonly refusal?: string
  readonly guard?: { readonly verdict: string; readonly duration_ms: number; readonly name?: string }
  readonly instance?: { readonly name: string }
  readonly request_id?: string
}

export interface CallPage extends Omit<ChangePage, 'changes'> {
  /** Newest first. */
  readonly calls: readonly LoggedCall[]
}

/** The node waits up to 12 s for the others. */
const TIMEOUT_MS = 20_000

type Query = Readonly<Record<string, string>>

export const readChanges = async (
  connection: Connection,
  query: Query,
  token?: string,
  urls?: readonly string[],
): Promise<ChangePage> => {
  const answer = await ask(connection, 'log', query, token, urls)
  return { changes: objectsIn<LoggedChange>(answer.changes), ...gapsIn(answer) }
}

/** @param token is sent instead of the command's usual token or login. */
export const readCalls = async (connection: Connection, query: Query, token?: string): Promise<CallPage> => {
  const answer = await ask(connection, 'calls', query, token)
  return {
    calls: objectsIn<LoggedCall>(answer.calls),
    ...gapsIn(answer),
  }
}

export const readCallSummary = async (connection: Connection, query: Query, token?: string): Promise<CallSummaryJson> =>
  (await ask(connection, 'calls/summary', query, token)) as unknown as CallSummaryJson

const ask = (
  connection: Connection,
  log: string,
  query: Query,
  token?: string,
  urls: readonly string[] = connection.registries.urls,
): Promise<JsonObject> =>
  connection
    .clientOf(urls, undefined, { timeoutMs: TIMEOUT_MS, token })
    .read(`/v1/audit/${log}?${new URLSearchParams(query)}`)

const gapsIn = (answer: JsonObject): Omit<ChangePage, 'changes'> => ({
  has_more: answer.has_more === true,
  unanswered: objectsIn<LoggedNode>(answer.unanswered),
  gaps: objectsIn<LoggedNode>(answer.gaps),
})

const objectsIn = <T extends JsonObject>(list: Json | undefined): readonly T[] =>
  (Array.isArray(list) ? list : []).filter((one): one is T => isJsonObject(one))

export const fullName = ({ team, name, subject }: LoggedChange): string =>
  team !== undefined && name !== '' ? `${team}/${name}` : name || subject

export const warnOfUnanswered = (terminal: Terminal, nodes: readonly LoggedNode[]): void => {
  if (nodes.length > 0)
    terminal.warn(`no answer from ${nodes.map(({ name }) => name).join(', ')}; what callers did there is missing`)
}

export const gapOfChanges = ({ name, gone_at: at }: JsonObject): string =>
  `${name} left the cluster at ${at} with its audit log, so who registered or changed services there is missing, as is anything that it logged before an upgrade to 0.5`

export const gapOfCalls = ({ name, gone_at: at }: JsonObject): string =>
  `${name} left the cluster at ${at}, and the calls that entered there are missing for good`
