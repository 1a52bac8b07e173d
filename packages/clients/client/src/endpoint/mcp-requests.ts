/** The requests with which an MCP server is greeted and checked. */
import type { JsonObject } from '@rollcall/protocol'

export const MCP_VERSION = '2026-07-28'
const CLIENT = { name: 'rollcall', version: '1' }
/** Python's server opens a session for every request that names none, also for one that it rejects. */
const NO_SESSION = { 'mcp-session-id': '00000000-0000-4000-8000-000000000000' }

const post = (method: string, params: JsonObject, headers: Record<string, string> = {}): RequestInit => ({
  method: 'POST',
  headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json', ...headers },
  body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
})

/** The greeting of each dialect, and two requests that open no session. */
export const MCP_REQUESTS = {
  stateless: post(
    'server/discover',
    {
      _meta: {
        'io.modelcontextprotocol/protocolVersion': MCP_VERSION,
        'io.modelcontextprotocol/clientCapabilities': {},
        'io.modelcontextprotocol/clientInfo': CLIENT,
      },
    },
    { 'mcp-protocol-version': MCP_VERSION, 'mcp-method': 'server/discover', ...NO_SESSION },
  ),
  sessions: post('initialize', { protocolVersion: '2025-11-25', capabilities: {}, clientInfo: CLIENT }),
  sse: { headers: { accept: 'text/event-stream' } },
  ping: post('ping', {}, NO_SESSION),
  /** Accepts no stream, so that servers refuse it. */
  get: { headers: { accept: 'application/json', ...NO_SESSION } },
} as const satisfies Record<string, RequestInit>

/** Returns the session that the server has opened for a request. Some repeat the id that they were sent. */
export const openedSession = ({ headers }: Response): string | undefined => {
  const session = headers.get('mcp-session-id')
  return session === null || session === NO_SESSION['mcp-session-id'] ? undefined : session
}
