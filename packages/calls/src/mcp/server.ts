/** The MCP server of a node. Requests are independent of each other, so any node can answer. */

import type { IncomingHttpHeaders } from 'node:http'
import {
  createMcpHandler,
  isInitializeRequest,
  isJSONRPCRequest,
  type McpRequestContext,
  McpServer,
  SUPPORTED_PROTOCOL_VERSIONS,
} from '@modelcontextprotocol/server'
import type { Principal } from '@rollcall/core'
import type { RouteContext } from '@rollcall/module'
import { CALL_LIMITS, type JsonObject, objectAt } from '@rollcall/protocol'
import type { Caller, Tools } from '../tools.ts'
import { addAgentTools, type McpAsker } from './agent-tools.ts'
import { addCallTools, addLinkedResources, type ToolCaller } from './call-tools.ts'
import { eventOf, type McpAnswer, PlainCalls, plainCallIn, takesBothTypes } from './plain-call.ts'

export type Asker = ToolCaller & McpAsker

/** The two revisions of MCP begin with these. No other answer has the instructions. */
const GREETINGS: readonly unknown[] = ['initialize', 'server/discover']

export type ServeMcp = (request: Request, message: JsonObject | undefined, asker: Asker) => Promise<Response>

export interface Mcp {
  readonly serve: ServeMcp
  /**
   * Returns the event that answers an ordinary `initialize`, or undefined for any other request. The streams with which the library
   * answers outlive a collection of young objects, which then takes several times as long as the request.
   */
  greet(message: JsonObject | undefined, headers: IncomingHttpHeaders, caller: Principal): string | undefined
  /** Answers an ordinary call of a tool. Returns undefined for any other request. */
  call(message: JsonObject, headers: IncomingHttpHeaders, body: string, caller: Caller): Promise<McpAnswer> | undefined
}

const CAPABILITIES = { tools: { listChanged: true }, resources: {} }

export const createMcp = (context: RouteContext, tools: Tools): Mcp => {
  const serverInfo = { name: 'rollcall', version: context.info.version }
  const serverFor = ({ authInfo }: McpRequestContext): McpServer => {
    const asker = authInfo?.extra?.asker as Asker
    const options = authInfo?.extra?.isGreeting === true ? { instructions: tools.instructions(asker.caller) } : {}
    const server = new McpServer(serverInfo, options)
    // These tools show every service, so they are only for a caller who may read.
    if (asker.sees !== 'usable') addAgentTools(server, asker, tools)
    addCallTools(server, tools, asker, context.log)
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
  const serve: ServeMcp = (request, message, asker) => {
    const extra = { asker, isGreeting: GREETINGS.includes(message?.method) }
    const authInfo = { token: '', clientId: '', scopes: [], extra }
    return handler.fetch(request, { parsedBody: message && withoutHostArguments(message), authInfo })
  }
  const greet: Mcp['greet'] = (message, headers, caller) => {
    if (message?.method !== 'initialize' || !isJSONRPCRequest(message) || !isInitializeRequest(message))
      return undefined
    const { protocolVersion, _meta: meta } = message.params
    const isPlain = meta === undefined && !Object.keys(headers).some((name) => name.startsWith('mcp-'))
    if (!isPlain || !takesBothTypes(headers) || !SUPPORTED_PROTOCOL_VERSIONS.includes(protocolVersion)) return undefined
    const result = { protocolVersion, capabilities: CAPABILITIES, serverInfo, instructions: tools.instructions(caller) }
    return eventOf(JSON.stringify({ result, jsonrpc: '2.0', id: message.id }))
  }
  const plainCalls = new PlainCalls(tools, context, serverInfo)
  const call: Mcp['call'] = (message, headers, body, caller) => {
    const plain = plainCallIn(withoutHostArguments(message), headers, body)
    return plain && plainCalls.answer(plain, caller)
  }
  return { serve, greet, call }
}

/** Gemini CLI adds an argument to the schema of every tool, for its own use, and then sends it on. */
const withoutHostArguments = (message: JsonObject): JsonObject => {
  const { wait_for_previous: added, ...rest } = objectAt(message, 'params', 'arguments')
  return added === undefined ? message : { ...message, params: { ...objectAt(message, 'params'), arguments: rest } }
}
