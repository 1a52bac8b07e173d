import { listTools, type McpClient } from '@rollcall/upstream'
import type { CalledServer, Visitor } from './called-server.ts'

/** Makes a harmless request in the way of a call, and says what it has seen. @throws Error */
export const tryServer = async (server: CalledServer, visitor: Visitor, signal: AbortSignal): Promise<string> => {
  if (server.agent !== undefined) return server.agent.as(visitor.identity).tryAddress(signal)
  if (server.target.openapi !== undefined) return server.apiChannel(visitor.identity).tryAddress(signal)
  const link = await server.open(visitor, false, signal)
  const { tools = [] } = await listTools(link.client as McpClient, signal).finally(() => link.release())
  return `its server opens a session, and lists ${tools.length} tool${tools.length === 1 ? '' : 's'}`
}
