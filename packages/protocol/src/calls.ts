/** Calls of tools through a watcher: what its owner offers, and what node and watcher tell each other (R8 to R11). */
import { isJsonObject, type Json, type JsonObject, parseJsonWithin, textsIn } from './canonical-json.ts'
import { ERRORS, type ErrorCode } from './errors.ts'
import type { FieldType } from './field-types.ts'
import type { DeveloperId, EntityId } from './ids.ts'
import { type Failure, fail, ok, type Result } from './result.ts'
import { sha256 } from './sha256.ts'
import { base16, utf8 } from './text.ts'
import { hashOfTools, normalTool, type Tool } from './tools.ts'
import { cutText } from './user-text.ts'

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

/** The field `callable` of a record. */
export interface Callable extends JsonObject {
  /** `callers`, or names and ids of teams. */
  readonly allow: readonly string[]
  /** Absent: all. */
  readonly tools?: readonly string[]
}

const readCallable = (value: Json): Callable | undefined =>
  isJsonObject(value) && Array.isArray(value.allow)
    ? { allow: textsIn(value.allow), ...(value.tools !== undefined && { tools: textsIn(value.tools) }) }
    : undefined

const TEXTS = { type: 'array', items: { type: 'string' } }

export const callable: FieldType<Callable | undefined> = {
  form: 'plain',
  schema: { type: 'object', properties: { allow: TEXTS, tools: TEXTS } },
  problem: (value, field) =>
    readCallable(value) === undefined
      ? fail('validation_failed', `${field} is not an object with a list allow`, { field })
      : undefined,
  read: readCallable,
}

/** Returns why an owner does not let a caller of these teams call a tool. */
export const offerDenial = (
  { allow, tools }: Callable,
  tool: string,
  teams: readonly string[],
): Failure | undefined => {
  if (tools?.includes(tool) === false) return fail('forbidden', 'its owner does not offer this tool')
  if (allow.some((entry) => entry === 'callers' || teams.includes(entry))) return undefined
  return fail('forbidden', `its owner allows only callers of ${cutText(allow.join(', '), 200)}`)
}

/** A tool without annotations may change anything. */
export const isReadOnly = ({ annotations }: Tool): boolean =>
  isJsonObject(annotations) && annotations.readOnlyHint === true

/** Equal for definitions with one meaning. */
export const meaningOfTool = (tool: Tool): string => hashOfTools([normalTool(tool)])

/** Names the tunnel of a watcher for one team. No key has this id, so no relayed request can enter that tunnel. */
export const callTunnelId = (watcher: EntityId, team: DeveloperId): EntityId =>
  `zns:${base16(sha256(utf8(`rollcall/call-tunnel/1 ${watcher} ${team}`))).slice(0, 32)}` as EntityId

/** What a node sends into that tunnel. */
export interface CallRequest extends JsonObject {
  readonly instance: string
  readonly caller: string
  /** Names and ids of the teams of the caller. */
  readonly teams: readonly string[]
  readonly tool: string
  /** `meaningOfTool` of the registered definition. */
  readonly definition: string
  readonly arguments: JsonObject
}

export const parseCallRequest = (text: string): CallRequest | undefined => {
  const given = parseCallJson(text) ?? {}
  const hasTexts = ['instance', 'caller', 'tool', 'definition'].every((member) => typeof given[member] === 'string')
  return hasTexts && isJsonObject(given.arguments)
    ? ({ ...given, teams: textsIn(given.teams) } as CallRequest)
    : undefined
}

export interface CallProgress extends JsonObject {
  readonly progress: number
  readonly total?: number
  readonly message?: string
}

/** An answer is lines of JSON: any number with progress, then one with the result of the tool or a failure. */
export type CallLine = CallProgress | Result<JsonObject>

export const isCallEnd = (line: CallLine): line is Result<JsonObject> => typeof line.ok === 'boolean'

export const formatCallLine = (line: CallLine): string => {
  if (!isCallEnd(line)) return `${JSON.stringify(line)}\n`
  const json = line.ok ? { result: line.value } : { error: line.code, message: line.message, details: line.details }
  return `${JSON.stringify(json)}\n`
}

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
  const line = (text !== '' && parseCallJson(text)) || {}
  const { result, error, message, details } = line
  if (isJsonObject(result)) return ok(result)
  if (typeof error !== 'string') return progressIn(line)
  const code = Object.hasOwn(ERRORS, error) ? (error as ErrorCode) : 'call_interrupted'
  const words = typeof message === 'string' ? cutText(message, MESSAGE_CHARS_MAX) : 'the call failed'
  return fail(code, words, isJsonObject(details) ? details : undefined)
}

export const CALL_BROKE: Failure = fail('call_interrupted', 'the connection broke; the call may have run')
export const RESULT_TOO_LARGE: Failure = fail(
  'payload_too_large',
  `the answer is larger than ${CALL_LIMITS.resultBytesMax / 2 ** 20} MiB; the call may have run`,
)

/** Reads an answer to its end. Never rejects. */
export const readCallAnswer = async (
  pieces: AsyncIterable<string>,
  onProgress?: (progress: CallProgress) => void,
): Promise<Result<JsonObject>> => {
  let end: Result<JsonObject> | undefined
  let rest = ''
  const take = (text: string): void => {
    const line = end === undefined ? parseCallLine(text) : undefined
    if (line !== undefined && isCallEnd(line)) end = line
    else if (line !== undefined) onProgress?.(line)
  }
  try {
    for await (const piece of pieces) {
      const lines = piece.split('\n')
      lines[0] = rest + lines[0]
      rest = lines.pop() ?? ''
      if (rest.length > CALL_LIMITS.resultBytesMax) return RESULT_TOO_LARGE
      lines.forEach(take)
    }
  } catch {
    return end ?? CALL_BROKE
  }
  take(rest)
  return end ?? CALL_BROKE
}
