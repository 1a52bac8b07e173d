/** Calls of tools through a watcher: what its owner offers, and the lines in which `POST /v1/calls` answers (R8 to R11). */

import { isJsonObject, type Json, type JsonObject, parseJsonWithin, textsIn } from '../encoding/canonical-json.ts'
import { jsonObjectProblem } from '../encoding/json-problem.ts'
import { textAt } from '../encoding/json-text.ts'
import { fail, ok } from '../errors/result.ts'
import type { FieldType } from '../fields/field-types.ts'
import { hashOfTools, normalTool, type Tool } from '../fields/tools.ts'
import { objectAt } from '../mcp/mcp-message.ts'
import type { DeveloperId, EntityId } from '../signing/ids.ts'
import { sha256 } from '../signing/sha256.ts'
import { base16, utf8 } from '../text/text.ts'
import { cutText } from '../text/user-text.ts'
import { type Attempt, type CallFailure, callFailureIn, mayHaveRun, notRun } from './call-failure.ts'
import { LOGIN_KINDS, LOGIN_LIMITS, type LoginKind } from './logins.ts'

export const CALL_LIMITS = {
  argumentsBytesMax: 4 * 1024 * 1024,
  resultBytesMax: 8 * 1024 * 1024,
  depthMax: 500,
  durationMsMax: 600_000,
  /** An empty line at this interval keeps proxies from closing a call that takes long. */
  keepAliveMs: 10_000,
} as const

/** Like `parseJsonObject`. Arguments and results, such as syntax trees, can be deeper than records. */
export const parseCallJson = (text: string): JsonObject | undefined => {
  const value = parseJsonWithin(text, CALL_LIMITS.depthMax)
  return isJsonObject(value) ? value : undefined
}

/** Returns why `parseCallJson` rejected a text. */
export const callJsonProblem = (text: string): string => jsonObjectProblem(text, CALL_LIMITS.depthMax)

/** The field `callable` of a record. */
export interface Callable extends JsonObject {
  /** `callers`, or names and ids of teams. */
  readonly allow: readonly string[]
  /** Absent: all. */
  readonly tools?: readonly string[]
  /** Prompts, resources, completions and methods that we do not know pass too. */
  readonly resources?: true
  /** The server may learn the caller's roots. */
  readonly roots?: true
  /** Every watcher sets this member and the next. No node needs them, but the API shows them. */
  readonly address?: true
  readonly envelope?: true
  /** The watcher knows the steps of a program that holds a task (R14b). An earlier one would take them for calls of the tool. */
  readonly tasks?: true
  /** It is an A2A agent, whose skills are its tools (R14). */
  readonly agent?: true
  /** The agent also lists itself, with this key, which has signed `sameAgentText`. */
  readonly same_as?: { readonly public_key: string; readonly signature: string }
  /** A call needs a login or a key that a person has given to the watcher (R15). */
  readonly login?: LoginKind
  /** The owner's sentence that says where to get it. */
  readonly login_hint?: string
  /** Why the watcher cannot use the server, although its check passes. A later release may add to `CallObstacle`. */
  readonly obstacle?: string
}

export type CallObstacle =
  | 'login_refused'
  | 'login_missing'
  | 'login_awaited'
  | 'private_tools'
  | 'no_answer'
  | 'no_start'
  | 'no_extension'
  | 'reads_secrets'

const FLAGS = ['resources', 'roots', 'address', 'envelope', 'tasks', 'agent']

const sameAsIn = ({ public_key: key, signature }: JsonObject): Pick<Callable, 'same_as'> =>
  typeof key === 'string' && typeof signature === 'string' ? { same_as: { public_key: key, signature } } : {}

const loginIn = ({ login: given, login_hint: hint }: JsonObject): Pick<Callable, 'login' | 'login_hint'> => {
  const login = LOGIN_KINDS.find((kind) => kind === given)
  if (login === undefined) return {}
  return { login, ...(typeof hint === 'string' && { login_hint: cutText(hint, LOGIN_LIMITS.hintCharsMax) }) }
}

const readCallable = (value: Json): Callable | undefined =>
  isJsonObject(value) && Array.isArray(value.allow)
    ? {
        allow: textsIn(value.allow),
        ...(value.tools !== undefined && { tools: textsIn(value.tools) }),
        ...Object.fromEntries(FLAGS.flatMap((flag) => (value[flag] === true ? [[flag, true]] : []))),
        ...sameAsIn(objectAt(value, 'same_as')),
        ...loginIn(value),
        ...(typeof value.obstacle === 'string' && { obstacle: value.obstacle }),
      }
    : undefined

const TEXTS = { type: 'array', items: { type: 'string' } }

export const callable: FieldType<Callable | undefined> = {
  form: 'plain',
  schema: {
    type: 'object',
    properties: {
      allow: TEXTS,
      tools: TEXTS,
      ...Object.fromEntries(FLAGS.map((flag) => [flag, { type: 'boolean' }])),
      same_as: { type: 'object', properties: { public_key: { type: 'string' }, signature: { type: 'string' } } },
      login: { type: 'string' },
      login_hint: { type: 'string' },
      obstacle: { type: 'string' },
    },
  },
  problem: (value, field) =>
    readCallable(value) === undefined
      ? fail('validation_failed', `${field} is not an object with a list allow`, { field })
      : undefined,
  read: readCallable,
}

/** A tool without annotations may change anything. */
export const isReadOnly = ({ annotations }: Tool): boolean =>
  isJsonObject(annotations) && annotations.readOnlyHint === true

/** A server can mark a tool as one that only its own user interface calls (MCP Apps). */
export const isForModels = (tool: JsonObject): boolean => {
  const { visibility } = objectAt(tool, '_meta', 'ui')
  return !Array.isArray(visibility) || visibility.includes('model')
}

/** Equal for definitions with one meaning. */
export const meaningOfTool = (tool: Tool): string => hashOfTools([normalTool(tool)])

/** Names the tunnel of a watcher for one team. No key has this id, so no relayed request can enter that tunnel. */
export const callTunnelId = (watcher: EntityId, team: DeveloperId): EntityId =>
  `zns:${base16(sha256(utf8(`rollcall/call-tunnel/1 ${watcher} ${team}`))).slice(0, 32)}` as EntityId

export interface CallProgress extends JsonObject {
  readonly progress: number
  readonly total?: number
  readonly message?: string
}

/** The result of a tool, and what the watcher says about it. */
export interface CallResult {
  /** As the server wrote it. */
  readonly text: string
  /** Only for reading: its large numbers are rounded. */
  readonly value: JsonObject
  /** `new_session`, and for an error of the tool also `input_schema` or `needs_input`. */
  readonly notes: JsonObject
}

/** An answer is lines of JSON: any number with progress, then one with the result of the tool or a failure. */
type CallLine = CallProgress | Attempt<CallResult>

const isCallEnd = (line: CallLine): line is Attempt<CallResult> => typeof line.ok === 'boolean'

const MESSAGE_CHARS_MAX = 2_000

export const progressIn = ({
  progress,
  total,
  message,
}: Readonly<Record<string, unknown>>): CallProgress | undefined =>
  typeof progress === 'number'
    ? {
        progress,
        ...(typeof total === 'number' && { total }),
        ...(typeof message === 'string' && { message: cutText(message, MESSAGE_CHARS_MAX) }),
      }
    : undefined

const parseCallLine = (text: string): CallLine | undefined => {
  const { result, ...rest } = (text !== '' && parseCallJson(text)) || {}
  if (isJsonObject(result)) return ok({ text: textAt(text, 'result') ?? '', value: result, notes: rest })
  return callFailureIn(rest) ?? progressIn(rest)
}

export const MAY_WRITE: CallFailure = notRun(
  'forbidden',
  'the tool is not marked as read-only, and was not called; use call_tool',
)
export const CALL_BROKE: CallFailure = mayHaveRun('call_interrupted', 'the connection broke; the call may have run')
export const RESULT_TOO_LARGE: CallFailure = mayHaveRun(
  'payload_too_large',
  `the answer is larger than ${CALL_LIMITS.resultBytesMax / 2 ** 20} MiB; the call may have run`,
)

/** Collects the pieces of a text, and returns its lines. */
export class Lines {
  readonly #charsMax: number
  #rest = ''

  constructor(charsMax: number) {
    this.#charsMax = charsMax
  }

  /** Returns the lines that this piece completes, or undefined if one is too long. */
  push(piece: string): readonly string[] | undefined {
    const lines = piece.split('\n')
    lines[0] = this.#rest + lines[0]
    if (lines[0].length > this.#charsMax) return undefined
    this.#rest = lines.pop() ?? ''
    return lines
  }
}

/** Reads an answer to its end. Never rejects. */
export const readCallAnswer = async (
  pieces: AsyncIterable<string>,
  onProgress?: (progress: CallProgress) => void,
): Promise<Attempt<CallResult>> => {
  const collected = new Lines(CALL_LIMITS.resultBytesMax)
  let end: Attempt<CallResult> | undefined
  const take = (text: string): void => {
    const line = end === undefined ? parseCallLine(text) : undefined
    if (line !== undefined && isCallEnd(line)) end = line
    else if (line !== undefined) onProgress?.(line)
  }
  try {
    for await (const piece of pieces) {
      const lines = collected.push(piece)
      if (lines === undefined) return RESULT_TOO_LARGE
      lines.forEach(take)
    }
  } catch {
    return end ?? CALL_BROKE
  }
  collected.push('\n')?.forEach(take)
  return end ?? CALL_BROKE
}
