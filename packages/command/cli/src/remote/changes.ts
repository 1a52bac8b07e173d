/** Reads the changes and calls in the logs of all nodes, which the node that answers has merged. */
import type { CallSummaryJson } from '@rollcall/answers'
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
  context: Context,
  query: Query,
  token?: string,
  urls?: readonly string[],
): Promise<ChangePage> => {
  const answer = await ask(context, 'log', query, token, urls)
  return { changes: objectsIn<LoggedChange>(answer.changes), ...gapsIn(answer) }
}

/** @param token is sent instead of the command's usual token or login. */
export const readCalls = async (context: Context, query: Query, token?: string): Promise<CallPage> => {
  const answer = await ask(context, 'calls', query, token)
  return {
    calls: objectsIn<LoggedCall>(answer.calls),
    ...gapsIn(answer),
  }
}

export const readCallSummary = async (context: Context, query: Query, token?: string): Promise<CallSummaryJson> =>
  (await ask(context, 'calls/summary', query, token)) as unknown as CallSummaryJson

const ask = (
  context: Context,
  log: string,
  query: Query,
  token?: string,
  urls: readonly string[] = context.registries.urls,
): Promise<JsonObject> =>
  context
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

export const warnOfUnanswered = (context: Context, nodes: readonly LoggedNode[]): void => {
  if (nodes.length > 0)
    context.warn(`no answer from ${nodes.map(({ name }) => name).join(', ')}; what callers did there is missing`)
}

export const gapOfChanges = ({ name, gone_at: at }: JsonObject): string =>
  `${name} left the cluster at ${at} with its audit log, so who registered or changed services there is missing, as is anything that it logged before an upgrade to 0.5`

export const gapOfCalls = ({ name, gone_at: at }: JsonObject): string =>
  `${name} left the cluster at ${at}, and the calls that entered there are missing for good`
