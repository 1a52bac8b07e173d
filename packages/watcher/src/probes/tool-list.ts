/** Reads the tools of an MCP server, through whichever client. */
import { EndpointFault } from '@rollcall/client'
import { errorIn, isForModels, isJsonObject, type Json, type JsonObject, objectAt } from '@rollcall/protocol'
import { MESSAGE_BYTES_MAX, tooMuch } from '../channels/channel.ts'
import type { OwnSession } from '../channels/own-session.ts'
import { fittingTools, pick, textIn } from './tools.ts'
import type { Detection } from './types.ts'

const PAGES_MAX = 1_000
const READS_MAX = 3
export const TOOL_MEMBERS = ['name', 'title', 'description', 'inputSchema', 'outputSchema', 'annotations']

export interface Listed extends Pick<Detection, 'tools' | 'offersTools' | 'instructions' | 'problem'> {
  /** The server says that other callers may get another list. */
  readonly isPrivate: boolean
}

export interface ToolSource {
  readonly hasTools: boolean
  readonly instructions: unknown
  /** Returns the result of `tools/list`. */
  page(params: JsonObject): Promise<JsonObject>
  /** Called before each reading of the whole list. */
  onList?: (() => void) | undefined
}

export const describeServer = (
  info: Readonly<Record<string, unknown>>,
): Pick<Detection, 'name' | 'description' | 'version'> => ({
  name: textIn(info.name) ?? textIn(info.title),
  description: textIn(info.description),
  version: textIn(info.version),
})

export const readTools = async (source: ToolSource): Promise<Listed> => {
  const instructions = textIn(source.instructions)
  if (!source.hasTools) return { tools: [], instructions, isPrivate: false }
  let previous = ''
  // Pages are no snapshot, so a list of several counts once it was the same twice.
  for (let reads = 0; reads < READS_MAX; reads++) {
    source.onList?.()
    const { tools, pages, isPrivate } = await readPages(source)
    const listed = { ...fittingTools(tools), offersTools: true, instructions, isPrivate }
    if (pages === 1) return listed
    const text = JSON.stringify(listed)
    if (text === previous) return listed
    previous = text
  }
  return { isPrivate: false, problem: 'the tools changed each time that they were read' }
}

/** @param onTools gets the first page as the server wrote it. */
export const toolsOfSession = (
  session: OwnSession,
  signal: AbortSignal,
  onTools?: (tools: Json | undefined) => void,
): Promise<Listed> =>
  readTools({
    hasTools: session.greeting.capabilities.tools !== undefined,
    instructions: session.greeting.instructions,
    page: async (params) => {
      const response = await session.ask('tools/list', JSON.stringify(params), { signal })
      const error = errorIn(response)
      if (error !== undefined) throw new Error(error.message)
      const result = objectAt(response.value, 'result')
      if (params.cursor === undefined) onTools?.(result.tools)
      return result
    },
  })

/** Of `_meta`, a record has only the mark that hides a tool from models. */
export const listedPart = (tool: JsonObject): JsonObject => ({
  ...pick(tool, TOOL_MEMBERS),
  ...(!isForModels(tool) && { _meta: { ui: pick(objectAt(tool, '_meta', 'ui'), ['visibility']) } }),
})

const readPages = async (source: ToolSource) => {
  const tools: JsonObject[] = []
  let [bytes, isPrivate, params] = [0, false, {}]
  for (let pages = 1; pages <= PAGES_MAX; pages++) {
    const page = await source.page(params)
    if (!Array.isArray(page.tools)) throw new EndpointFault('answered tools/list without a list')
    bytes += JSON.stringify(page).length
    if (bytes > MESSAGE_BYTES_MAX) throw tooMuch()
    for (const tool of page.tools) if (isJsonObject(tool)) tools.push(listedPart(tool))
    isPrivate ||= page.cacheScope === 'private'
    // An empty text is a cursor, too.
    if ((page.nextCursor ?? null) === null) return { tools, pages, isPrivate }
    if ('cursor' in params && params.cursor === page.nextCursor && page.tools.length === 0) break
    params = { cursor: page.nextCursor }
  }
  throw new EndpointFault('lists its tools in pages without end')
}
