/** Finds out what answers at a URL, and what it says about itself. */
import { type EndpointRequest, greetMcp } from '@rollcall/client'
import { describeCard, findCard, looksLikeCard } from './card.ts'
import { checkHttp, resultOfGreeting } from './check.ts'
import { probe } from './requests.ts'
import { type StdioOptions, StdioServer } from './stdio.ts'
import type { Detection, DetectOptions } from './types.ts'

const TIMEOUT_MS = 20_000

export const detect = async (url: string, options: DetectOptions = {}): Promise<Detection> => {
  // What was learned before a failure still counts.
  let known: Partial<Detection> = {}
  const result = await probe(url, { ...options, timeoutMs: options.timeoutMs ?? TIMEOUT_MS }, (request) =>
    detectWith(request, options, (learned) => {
      known = { ...known, ...learned }
    }),
  )
  return { target: { kind: options.kind ?? 'http', url }, ...known, ...result }
}

const detectWith = async (
  request: EndpointRequest,
  options: DetectOptions,
  learn: (part: Partial<Detection>) => void,
): Promise<Omit<Detection, 'target'>> => {
  const { url } = request
  const { kind = new URL(url).pathname.endsWith('.json') ? 'a2a' : undefined } = options
  const greeting = kind === undefined || kind === 'mcp' ? await greetMcp(request) : undefined
  const { dialect } = greeting ?? {}
  if (dialect !== undefined) {
    const transport = dialect === 'sse' ? 'sse' : 'streamable-http'
    learn({ kind: 'mcp', transport, target: { kind: 'mcp', url, transport, dialect } })
    return (await import('./mcp-http.ts')).readMcp(request, dialect, options, learn)
  }
  const asMcp = greeting && resultOfGreeting(url, greeting)
  if (asMcp !== undefined && kind === 'mcp') return asMcp
  if (kind !== 'http') {
    const { result, found } = await findCard(request, options.kind === 'a2a' ? () => true : looksLikeCard)
    if (found !== undefined) return describeCard(found.card, found.url)
    if (options.kind === 'a2a') return result
  }
  if (asMcp?.outcome === 'needs_login' && greeting?.namesMetadata) {
    learn({ kind: 'mcp', target: { kind: 'mcp', url } })
    return asMcp
  }
  const asHttp = await checkHttp(request)
  // Many web applications answer any POST with 403, and many MCP servers any GET with an error.
  if (asMcp?.outcome === 'needs_login' && (greeting?.status === 401 || asHttp.outcome !== 'answers')) {
    learn({ target: { kind: 'mcp', url } })
    return asMcp
  }
  return asHttp.outcome === 'answers' ? { ...asHttp, kind: 'http' } : asHttp
}

/** Starts a local MCP server, reads it and ends it. */
export const detectStdio = async (command: readonly string[], options: StdioOptions = {}): Promise<Detection> => {
  const server = new StdioServer(command, options)
  try {
    return await server.detect()
  } finally {
    await server.close()
  }
}
