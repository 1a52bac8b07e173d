/** The result of a tool or of a task, in the forms that programs want. */
import {
  CALL_LIMITS,
  callJsonProblem,
  isJsonObject,
  type Json,
  type JsonObject,
  parseCallJson,
  parseJsonWithin,
  textAt,
} from '@rollcall/protocol'
import { RollcallError } from '../errors.ts'
import type { Line } from './call-transport.ts'

/** Arguments by name. As a JSON text, they keep the digits of numbers that JavaScript would round. */
export type Arguments = JsonObject | string

/** @throws RollcallError `validation_failed` */
export const textOfArguments = (values: Arguments): string => {
  if (typeof values !== 'string') return JSON.stringify(values)
  if (parseCallJson(values) !== undefined) return values
  throw new RollcallError('validation_failed', `invalid arguments: ${callJsonProblem(values)}`, { ran: 'no' })
}

/** Returns the texts among these parts of MCP content. */
export const textsOf = (content: readonly JsonObject[]): readonly string[] =>
  content.flatMap(({ text }) => (typeof text === 'string' ? text : []))

export class ToolResult {
  /** The parts, as MCP defines them: texts, images and files. */
  readonly content: readonly JsonObject[]
  readonly isError: boolean
  /** What the node says beside the result, such as `new_session` or `warning`. */
  readonly notes: JsonObject
  readonly #line: string
  readonly #structured: Json | undefined

  constructor({ text, value: { result, ...notes } }: Line) {
    const { content, isError, structuredContent } = isJsonObject(result) ? result : ({} as JsonObject)
    this.content = [content].flat().filter(isJsonObject)
    this.isError = isError === true
    this.notes = notes
    this.#line = text
    this.#structured = structuredContent
  }

  /** All texts, each on a line of its own. */
  get text(): string {
    return textsOf(this.content).join('\n')
  }

  /** The structured result, or else the value of a text that is JSON. */
  get data(): Json | undefined {
    return this.#structured ?? parseJsonWithin(this.text, CALL_LIMITS.depthMax)
  }

  /** The whole MCP result as its server wrote it, with all digits of large numbers. */
  get json(): string {
    return textAt(this.#line, 'result') ?? '{}'
  }
}

/** The tool has run and reports an error, or a task has not come to a good end. */
export class ToolError extends RollcallError {
  readonly result: ToolResult

  constructor(message: string, result: ToolResult, details?: JsonObject) {
    super('tool_error', result.text === '' ? message : `${message}: ${result.text}`, { details, ran: 'maybe' })
    this.name = 'ToolError'
    this.result = result
  }
}
