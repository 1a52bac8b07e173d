/**
 * How a watcher answers an envelope (R9). Each frame is a line of JSON, and then as many bytes as its field `length` says. The line has
 * all that a node must know, so that it can pass the bytes on unread. A later release may add fields that a node can ignore.
 */

import { isJsonObject, type JsonObject } from '../encoding/canonical-json.ts'
import { membersIn, objectText } from '../encoding/json-text.ts'
import { MCP_META, objectAt } from '../mcp/mcp-message.ts'
import type { CallProgress, CallResult } from './calls.ts'

/** `resumable`: the server has ended the stream, and the client can ask for the rest. */
export const CALL_OUTCOMES = ['ok', 'tool_error', 'agent_error', 'forbidden', 'canceled', 'resumable'] as const
export type CallOutcome = (typeof CALL_OUTCOMES)[number]

export interface AnswerHead {
  readonly statusCode: number
  readonly headers: Readonly<Record<string, string>>
  /** The id of a session that this answer begins. */
  readonly session?: string | undefined
}

/** What stands beside the result of a call in a window. */
export interface ResultFacts {
  /** The text of its `_meta`, to which a node may add. The body lacks it. */
  readonly meta: string | undefined
  /** The URIs of the resources to which it links. */
  readonly links: readonly string[]
  /** It is the result of a tool in a form that all revisions of MCP take. */
  readonly isUsual: boolean
  /** `new_session`, and for an error of the tool also `input_schema` or `needs_input`. */
  readonly notes: JsonObject
  /** Names the run of the watcher that holds the session. Undefined if the server keeps nothing for it. */
  readonly holder: string | undefined
}

/** A client gets a head and then bodies; a window gets progress and then a result. An empty frame keeps the connection alive. */
export interface Frame<Body = string | readonly string[]> {
  readonly head?: AnswerHead | undefined
  readonly progress?: CallProgress | undefined
  /** The id of a task, as soon as its agent has named it. */
  readonly task?: string | undefined
  /** Whole events of a stream, the whole body of an answer, a chunk of a task, or a result. A watcher may give it in pieces. */
  readonly body?: Body | undefined
  readonly facts?: ResultFacts | undefined
  /** Only the last frame has it. */
  readonly outcome?: CallOutcome | undefined
  /** Beside the outcome, if a task goes on after the call. `isNew`: this call has begun it, and the watcher will report its end. */
  readonly open?: { readonly key: string; readonly isNew: boolean } | undefined
}

/** So that one result does not push the links of all other callers out of a node's memory. */
export const RESULT_LINKS_MAX = 1_000

/** Leaves out what describes the connection to the server, because the caller has another one. */
export const resultFrame = (
  { text, value, notes }: CallResult,
  holder?: string,
): Frame<string> & { readonly body: string } => {
  const { content, structuredContent = {}, resultType, _meta, isError } = value
  const members = resultType === undefined && _meta === undefined && text[0] === '{' ? undefined : membersIn(text)
  const meta = membersIn(new Map(members).get('_meta')).filter(([name]) => !name.startsWith(MCP_META))
  const links = [content].flat().flatMap((part) => (objectAt(part).type === 'resource_link' ? objectAt(part).uri : []))
  return {
    body: members ? objectText(members.filter(([name]) => name !== 'resultType' && name !== '_meta')) : text,
    facts: {
      meta: meta.length > 0 ? objectText(meta) : undefined,
      links: links.filter((uri) => typeof uri === 'string').slice(0, RESULT_LINKS_MAX),
      isUsual: Array.isArray(content) && isJsonObject(structuredContent),
      notes,
      holder,
    },
    outcome: isError === true ? 'tool_error' : 'ok',
  }
}
