/** The MCP server of a node. Requests are independent of each other, so any node can answer. */

import { createMcpHandler, type McpRequestContext, McpServer } from '@modelcontextprotocol/server'
import type { RouteContext } from '@rollcall/module'
import { CALL_LIMITS, type JsonObject, objectAt } from '@rollcall/protocol'
import type { Tools } from '../tools.ts'
import { addAgentTools, type McpAsker } from './agent-tools.ts'
import { addCallTools, addLinkedResources, type ToolCaller } from './call-tools.ts'

export type Asker = ToolCaller & McpAsker

/** The two revisions of MCP begin with these. No other answer has the instructions. */
const GREETINGS: readonly unknown[] = ['initialize', 'server/discover']

export type ServeMcp = (request: Request, message: JsonObject | undefined, asker: Asker) => Promise<Response>

export const createMcp = (context: RouteContext, tools: Tools): ServeMcp => {
  const serverFor = ({ authInfo }: McpRequestContext): McpServer => {
    const asker = authInfo?.extra?.asker as Asker
    const options = authInfo?.extra?.isGreeting === true ? { instructions: tools.instructions(asker.caller) } : {}
    const server = new McpServer({ name: 'rollcall', version: context.info.version }, options)
    addAgentTools(server, asker)
    addCallTools(server, tools, asker)
    addLinkedResources(server, tools, asker)
    return server
  }
  const handler = createMcpHandler(serverFor, {
    // The list of tools never changes.
    maxSubscriptions: 0,
    keepAliveMs: CALL_LIMITS.keepAliveMs,
    logger: {},
    onerror: (error) => context.log.debug('MCP request failed', { error }),
  })
  return (request, message, asker) => {
    const extra = { asker, isGreeting: GREETINGS.includes(message?.method) }
    const authInfo = { token: '', clientId: '', scopes: [], extra }
    return handler.fetch(request, { parsedBody: message && withoutHostArguments(message), authInfo })
  }
}

/** Gemini CLI adds an argument to the schema of every tool, for its own use, and then sends it on. */
const withoutHostArguments = (message: JsonObject): JsonObject => {
  const { wait_for_previous: added, ...rest } = objectAt(message, 'params', 'arguments')
  return added === undefined ? message : { ...message, params: { ...objectAt(message, 'params'), arguments: rest } }
}
