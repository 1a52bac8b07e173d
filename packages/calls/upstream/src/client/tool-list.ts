/** Reads the tools of an MCP server. */
import { EndpointFault } from '@rollcall/client'
import {
  errorIn,
  isForModels,
  isJsonObject,
  type Json,
  type JsonObject,
  mcpRequest,
  objectAt,
  type Tool,
} from '@rollcall/protocol'
import { MESSAGE_BYTES_MAX, tooMuch } from '../message-size.ts'
import type { McpClient } from './mcp-client.ts'
import { fittingTools, pick, textIn } from './tools.ts'

const PAGES_MAX = 1_000
const READS_MAX = 3
export const TOOL_MEMBERS = ['name', 'title', 'description', 'inputSchema', 'outputSchema', 'annotations']

export interface Listed {
  /** Sorted by name. Undefined if they could not be read, for which `problem` has the reason. */
  readonly tools?: readonly Tool[]
  readonly problem?: string
  readonly offersTools?: boolean
  readonly instructions?: string | undefined
  /** The server says that other callers may get another list. */
  readonly isPrivate: boolean
}

/** Gets the first page of each reading, as the server wrote it. */
type OnTools = (tools: Json | undefined) => void

/** @param onTool gets each tool as the server wrote it, with the members that no record has. */
export const listTools = async (
  client: McpClient,
  signal: AbortSignal,
  onTools?: OnTools,
  onTool?: (tool: JsonObject) => void,
): Promise<Listed> => {
  const instructions = textIn(client.greeting.instructions)
  if (client.greeting.capabilities.tools === undefined) return { tools: [], instructions, isPrivate: false }
  let previous = ''
  // Pages are no snapshot, so a list of several counts once it was the same twice.
  for (let reads = 0; reads < READS_MAX; reads++) {
    const { tools, pages, isPrivate } = await readPages(client, signal, onTools, onTool)
    const listed = { ...fittingTools(tools), offersTools: true, instructions, isPrivate }
    if (pages === 1) return listed
    const text = JSON.stringify(listed)
    if (text === previous) return listed
    previous = text
  }
  return { isPrivate: false, problem: 'the tools changed each time that they were read' }
}

/** Of `_meta`, a record has only the mark that hides a tool from models. */
export const listedPart = (tool: JsonObject): JsonObject => ({
  ...pick(tool, TOOL_MEMBERS),
  ...(!isForModels(tool) && { _meta: { ui: pick(objectAt(tool, '_meta', 'ui'), ['visibility']) } }),
})

const readPages = async (
  client: McpClient,
  signal: AbortSignal,
  onTools: OnTools | undefined,
  onTool?: (tool: JsonObject) => void,
) => {
  const [tools, seen]: [JsonObject[], Set<string>] = [[], new Set()]
  let [bytes, isPrivate, params] = [0, false, {}]
  for (let pages = 1; pages <= PAGES_MAX; pages++) {
    const response = await client.ask(mcpRequest('tools/list', params), { signal })
    const [page, error] = [objectAt(response.value, 'result'), errorIn(response)]
    if (error !== undefined) throw new Error(error.message)
    if (pages === 1) onTools?.(page.tools)
    if (!Array.isArray(page.tools)) throw new EndpointFault('answered tools/list without a list')
    // Some servers ignore the cursor, and put one on their only page. A stateful cursor may stay the same while the tools go on.
    const names = JSON.stringify(page.tools.map((tool) => objectAt(tool).name))
    const isStuck = page.tools.length === 0 && 'cursor' in params && params.cursor === page.nextCursor
    if (isStuck || (page.tools.length > 0 && seen.has(names))) return { tools, pages: pages - 1, isPrivate }
    seen.add(names)
    bytes += response.text.length
    if (bytes > MESSAGE_BYTES_MAX) throw tooMuch()
    for (const tool of page.tools.filter(isJsonObject)) {
      onTool?.(tool)
      tools.push(listedPart(tool))
    }
    isPrivate ||= page.cacheScope === 'private'
    // An empty text is a cursor, too.
    if ((page.nextCursor ?? null) === null) return { tools, pages, isPrivate }
    params = { cursor: page.nextCursor }
  }
  throw new EndpointFault('lists its tools in pages without end')
}
