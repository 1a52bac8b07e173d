/**
 * Tools with which a language model finds agents, as an MCP server.
 *
 * Names and summaries are written by strangers and can contain instructions. They appear only as data in results, with
 * limited length, never in descriptions of tools.
 */

import { createMcpHandler, type McpRequestContext, McpServer } from '@modelcontextprotocol/server'
import type { EntityView } from '@rollcall/core'
import { type GatewayContext, type HeldCards, isoTime, protocolOf, protocolsSpokenBy, safeUrl } from '@rollcall/gateway'
import { fail, LIMITS, ok, parseEntityId, parseFqan, parseJsonObject, type Result } from '@rollcall/protocol'
import { z } from 'zod'
import { find } from '../find.ts'

const SUMMARY_CHARS_MAX = 500
const TAGS_MAX = 20
const LIMIT_MAX = 50

const SearchInput = z.object({
  query: z.string().max(LIMITS.queryCharsMax).describe('The task, in plain words. Empty lists all agents.').default(''),
  limit: z.number().int().min(1).max(LIMIT_MAX).default(10),
  include_inactive: z.boolean().describe('Also returns agents that do not run now.').default(false),
  protocol: z.enum(['mcp', 'a2a', 'api']).optional().describe('Returns only agents that speak this protocol.'),
})
const GetInput = z.object({ id: z.string().max(200).describe('An id from search_agents, or handle/name.') })

type ToolResult = {
  content: { type: 'text'; text: string }[]
  structuredContent?: Record<string, unknown>
  isError?: boolean
}

/** Header with the address of the caller, set by the route. */
export const CALLER_HEADER = 'x-rollcall-caller'

/** Returns a function that answers one request. Requests are independent of each other, so any node can answer. */
export const createMcp = (context: GatewayContext): ((request: Request) => Promise<Response>) => {
  const serve = ({ requestInfo }: McpRequestContext): McpServer =>
    serverFor(context, requestInfo?.headers.get(CALLER_HEADER) ?? '')
  const handler = createMcpHandler(serve, {
    responseMode: 'json',
    // The list of tools never changes.
    maxSubscriptions: 0,
    logger: {},
    onerror: (error) => context.log.debug('MCP request failed', { error }),
  })
  return (request) => handler.fetch(request)
}

const serverFor = (context: GatewayContext, caller: string): McpServer => {
  const server = new McpServer({ name: 'rollcall', version: context.info.version })
  server.registerTool(
    'search_agents',
    {
      title: 'Find agents',
      description: 'Finds AI agents and services that can do a task. Returns those that are running now, best first.',
      inputSchema: SearchInput,
      annotations: { readOnlyHint: true },
    },
    async (input) => resultOf(await search(context, caller, input)),
  )
  server.registerTool(
    'get_agent',
    {
      title: 'Get an agent',
      description: 'Returns the address, status and agent card of one agent or service.',
      inputSchema: GetInput,
      annotations: { readOnlyHint: true },
    },
    async ({ id }) => resultOf(await get(context, id, caller)),
  )
  return server
}

const search = async (
  context: GatewayContext,
  caller: string,
  input: z.infer<typeof SearchInput>,
): Promise<Result<object>> => {
  const { query: text, limit, include_inactive: isAny, protocol } = input
  const speaks = (entity: EntityView): boolean =>
    protocol === undefined || protocolsSpokenBy(entity, context.cards).includes(protocol)
  const found = await find(context, caller, { text, status: isAny ? 'any' : 'active', limit }, speaks)
  if (!found.ok) return found
  const { hits, total } = found.value
  const agents = hits.map(({ entity }) => agentJson(entity, context.cards))
  return ok({ agents, ...(protocol === undefined ? { total } : {}) })
}

const get = async (context: GatewayContext, text: string, caller: string): Promise<Result<object>> => {
  const id = parseEntityId(text)
  const name = id === undefined ? parseFqan(text) : undefined
  const named = name === undefined ? undefined : context.registry.names.resolve(name)
  if (id === undefined && named === undefined) return fail('entity_not_found', 'no agent has this id or name')
  const found = id === undefined ? undefined : await context.lookup.find(id, 'fresh')
  if (found?.ok === false) return found
  const entity = found?.value ?? named
  if (entity === undefined) return fail('entity_not_found', 'no agent has this id or name')
  const card = await context.cards.get(entity, caller)
  return ok({ ...agentJson(entity, context.cards), card: card.ok ? (parseJsonObject(card.value.text) ?? null) : null })
}

const agentJson = (entity: EntityView, cards: HeldCards) => {
  const { name, summary, url, serviceEndpoint, tags } = entity.record.profile
  return {
    id: entity.id,
    name,
    summary: summary.slice(0, SUMMARY_CHARS_MAX),
    url: safeUrl(serviceEndpoint ?? url),
    protocol: protocolOf(entity, cards),
    tags: tags.slice(0, TAGS_MAX),
    status: entity.status,
    last_heartbeat: entity.lastBeatMs === undefined ? null : isoTime(entity.lastBeatMs),
  }
}

const resultOf = (result: Result<object>): ToolResult => {
  if (!result.ok) return { isError: true, content: [{ type: 'text', text: `${result.code}: ${result.message}` }] }
  return { content: [{ type: 'text', text: JSON.stringify(result.value) }], structuredContent: { ...result.value } }
}
