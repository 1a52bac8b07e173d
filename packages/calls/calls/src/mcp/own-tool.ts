/** The tools that `/mcp` itself has. */

import type { Call } from '@rollcall/module'
import type { JsonObject, McpMessage, Result, Tool } from '@rollcall/protocol'
import type { z } from 'zod'
import type { Caller, ToolResult } from '../requests/request.ts'
import type { SelectedTools } from '../selections/selections.ts'
import type { Tools } from '../tools/tools.ts'

/** Who has sent a request, and what. */
export interface Asker extends Caller, Pick<Call, 'context' | 'request'> {
  readonly message: McpMessage
  readonly tools: Tools
  /** Present if the caller gets real tools instead of the general ones. */
  readonly selected: SelectedTools | undefined
}

/** A result that the node has written, or one of a server. */
export type McpResult = { readonly own: JsonObject } | { readonly passed: ToolResult }

export interface OwnTool {
  readonly definition: Tool
  run(values: JsonObject, asker: Asker): Promise<McpResult> | McpResult
}

export const ownTool = <Input extends z.ZodType>(
  { name, title, description, ...more }: Tool,
  input: Input,
  run: (values: z.infer<Input>, asker: Asker) => ReturnType<OwnTool['run']>,
): OwnTool => {
  const inputSchema = { type: 'object', ...input['~standard'].jsonSchema.input({ target: 'draft-2020-12' }) }
  return {
    definition: { name, title, description, inputSchema, ...more } as Tool,
    // Gemini CLI adds an argument to the schema of every tool, for its own use, and then sends it on.
    run: ({ wait_for_previous: _, ...values }, asker) => {
      const read = input.safeParse(values)
      if (read.success) return run(read.data, asker)
      const issues = read.error.issues.map(
        ({ path, message }) => (path.length > 0 ? `${path.join('.')}: ` : '') + message,
      )
      return errorResult(`Input validation error: Invalid arguments for tool ${name}: ${issues.join(', ')}`)
    },
  }
}

const errorResult = (text: string): McpResult => ({ own: { isError: true, content: [{ type: 'text', text }] } })

/** A failure is a result too, so that the model reads it. */
export const resultOf = (result: Result<object>, isStructured = true): McpResult => {
  if (result.ok) {
    const structuredContent = isStructured ? (result.value as JsonObject) : undefined
    return { own: { content: [{ type: 'text', text: JSON.stringify(result.value) }], structuredContent } }
  }
  const { input_schema: schema, tool } = result.details ?? {}
  const more =
    (schema === undefined ? '' : `\nThe schema of the arguments: ${JSON.stringify(schema)}`) +
    (tool === undefined ? '' : `\nThe new definition: ${JSON.stringify(tool)}`)
  return errorResult(`${result.code}: ${result.message}${more}`)
}
