import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '../input.ts'
import { parseService } from '../sources/service.ts'
import type { Detection } from './types.ts'
import { UrlProbe } from './url-probe.ts'

/** Reads the MCP server of an entry in a file once, with all the tools that its login sees. @throws ServiceError */
export const detectRemote = async (entry: JsonObject, environment: Environment): Promise<Detection> => {
  const { address, headers, down } = parseService(entry, environment)
  if (address === undefined || down !== undefined) return { outcome: 'unreachable', cause: down ?? 'it has no address' }
  const probe = new UrlProbe(address, { kind: 'mcp', headers, publishesPrivateTools: true })
  try {
    return await probe.read()
  } finally {
    await probe.close()
  }
}
