/**
 * Serves a client with a handshake from a session without one. A server that speaks both revisions would adapt its answers to that
 * client, but here it sees only the watcher. So the watcher adapts them, as the official library does.
 */
import {
  changedMessage,
  errorTo,
  itemsIn,
  type Json,
  MCP_META,
  type McpMessage,
  mcpMessage,
  objectAt,
  objectText,
  RPC_CODE,
  textAt,
  withStrings,
  withTextAt,
} from '@rollcall/protocol'

const ONLY_NEWER = ['resultType', 'ttlMs', 'cacheScope']
const WANTS_INPUT = 'the server asked for more input, which cannot be passed on to a client of this revision of MCP'

/** With a handshake, a server logs unless it is told not to. Without one, it logs only for a request that asks. */
export const withLogs = (request: McpMessage): McpMessage =>
  changedMessage(request, ['params', '_meta', `${MCP_META}logLevel`], '"debug"')

/** @param outputSchema of the tool that was called. */
export const asOlderResponse = (response: McpMessage, outputSchema: Json | undefined): McpMessage => {
  const { resultType, tools, structuredContent } = objectAt(response.value, 'result')
  if (resultType === 'input_required') return mcpMessage(errorTo(response, RPC_CODE.internal, WANTS_INPUT))
  const written = textAt(response.text, 'result')
  if (written === undefined) return response
  let result = ONLY_NEWER.reduce((rest, member) => withTextAt(rest, [member], undefined), written)
  if (Array.isArray(tools))
    result = withTextAt(result, ['tools'], `[${itemsIn(textAt(result, 'tools')).map(asOlderTool).join(',')}]`)
  const content = structuredContent === undefined ? undefined : textAt(result, 'structuredContent')
  const isWrapped = outputSchema !== undefined && objectAt(outputSchema).type !== 'object'
  if (content !== undefined && (isWrapped || !content.startsWith('{')))
    result = withTextAt(result, ['structuredContent'], `{"result":${content}}`)
  return changedMessage(response, ['result'], result)
}

/** Structured content had to be an object, and such a client refuses the whole list for one schema that says otherwise. */
const asOlderTool = (tool: string): string => {
  const schema = textAt(tool, 'outputSchema')
  if (!schema?.startsWith('{') || textAt(schema, 'type') === '"object"') return tool
  // The references of a schema with an id start from that schema, wherever it is.
  const moved = textAt(schema, '$id') === undefined ? withStrings(schema, movedReference) : schema
  const wrapper = objectText([
    ['type', '"object"'],
    ['properties', `{"result":${moved}}`],
    ['required', '["result"]'],
  ])
  return withTextAt(tool, ['outputSchema'], withTextAt(wrapper, ['$schema'], textAt(schema, '$schema')))
}

const movedReference = (value: string, name: string): string =>
  name === '$ref' ? value.replace(/^#(?=\/|$)/, '#/properties/result') : value
