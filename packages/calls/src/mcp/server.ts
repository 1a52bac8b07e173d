/** The MCP server of a node. Requests are independent of each other, so any node can answer. */

import { createMcpHandler, type McpRequestContext, McpServer } from '@modelcontextprotocol/server'
import type { RouteContext } from '@rollcall/module'
import { CALL_LIMITS, type JsonObject } from '@rollcall/protocol'
import type { Tools } from '../tools.ts'
import { addAgentTools, type McpAsker } from './agent-tools.ts'
import { addCallTools, addLinkedResources, type ToolCaller } from './call-tools.ts'

export type Asker = ToolCaller & McpAsker
export type ServeMcp = (request: Request, message: JsonObject | undefined, asker: Asker) => Promise<Response>

export const createMcp = (context: RouteContext, tools: Tools): ServeMcp => {
  const serverFor = ({ authInfo }: McpRequestContext): McpServer => {
    const asker = authInfo?.extra?.asker as Asker
    const server = new McpServer({ name: 'rollcall', version: context.info.version })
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
  return (request, parsedBody, asker) =>
    handler.fetch(request, { parsedBody, authInfo: { token: '', clientId: '', scopes: [], extra: { asker } } })
}
