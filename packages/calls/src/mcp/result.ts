import type { CallToolResult } from '@modelcontextprotocol/server'
import type { Result } from '@rollcall/protocol'

/** A failure is a result too, so that the model reads it. */
export const resultOf = (result: Result<object>): CallToolResult => {
  if (result.ok)
    return { content: [{ type: 'text', text: JSON.stringify(result.value) }], structuredContent: { ...result.value } }
  const { input_schema: schema, tool } = result.details ?? {}
  const more =
    (schema === undefined ? '' : `\nThe schema of the arguments: ${JSON.stringify(schema)}`) +
    (tool === undefined ? '' : `\nThe new definition: ${JSON.stringify(tool)}`)
  return { isError: true, content: [{ type: 'text', text: `${result.code}: ${result.message}${more}` }] }
}
