/** `rollcall search --tools`: finds single tools instead of their servers. */
import { RollcallError } from '@rollcall/client'
import type { Answer, Connection } from '@rollcall/connection'
import { isJsonObject, type JsonObject } from '@rollcall/protocol'
import { EXIT, shellQuote, type Terminal } from '@rollcall/terminal'
import { describeTool } from '../call/tool-id.ts'

interface ToolSearch {
  readonly words: readonly string[]
  /** Default: that of the node. */
  readonly limit: number | undefined
  readonly service: string | undefined
}

/** The most that a node returns at once. */
const PAGE = 50

export const searchTools = async (
  terminal: Terminal,
  connection: Connection,
  { words, limit, service }: ToolSearch,
  signal: AbortSignal,
): Promise<Answer> => {
  const tools: JsonObject[] = []
  let page: JsonObject
  do {
    const query = new URLSearchParams({
      q: words.join(' '),
      ...(limit !== undefined && { limit: String(Math.min(PAGE, limit - tools.length)) }),
      ...(tools.length > 0 && { offset: String(tools.length) }),
      ...(service !== undefined && { service }),
    })
    page = await terminal.progress('searching', connection.client().read(`/v1/tools?${query}`, { signal }))
    tools.push(...(Array.isArray(page.tools) ? page.tools.filter(isJsonObject) : []))
  } while (page.next_offset === tools.length && tools.length < (limit ?? 0))
  const json: JsonObject = { ...page, tools }
  const note = json.next_offset === undefined ? json.note : 'There are more tools. Raise --limit, or search with words.'
  if (json.complete === false) terminal.warn('results may be incomplete; the node is still indexing tools')
  return {
    exit: EXIT.ok,
    json,
    quiet: tools.map(({ id }) => String(id)),
    human: tools.length === 0 ? ['no results'] : tools.flatMap((tool) => linesOf(terminal, tool)),
    notes: [...(typeof note === 'string' ? [note] : []), ...(await refusalAmong(connection, tools, signal))],
  }
}

/** Says why the best tool that is not callable is not. The others mostly have the same reason. */
const refusalAmong = async (
  connection: Connection,
  tools: readonly JsonObject[],
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const refused = tools.find(({ callable }) => callable === false)
  if (refused === undefined) return []
  try {
    const { reason, remedy, service } = await describeTool(connection, String(refused.id), signal)
    if (typeof reason !== 'string') return []
    if (typeof remedy === 'string') return [`${refused.id} is not callable: ${reason}. ${remedy}`]
    if (reason.includes('missing token')) return [reason, 'set ROLLCALL_TOKEN or pass --token.']
    return [
      reason,
      `\`rollcall info ${shellQuote(String(service))}\` shows who owns the service, where it runs, and who may call it`,
    ]
  } catch (error) {
    // The service may have gone since the search, whose results still hold.
    if (error instanceof RollcallError) return []
    throw error
  }
}

/** A table of these texts would be wider than a terminal. */
const linesOf = ({ style }: Terminal, { id, signature, summary, callable, read_only }: JsonObject): string[] => [
  `${style.bold(String(id))}  ${callable ? 'callable' : 'not callable through a node'}${read_only ? ', read-only' : ''}`,
  `  ${signature}`,
  ...(summary ? [`  ${summary}`] : []),
]
