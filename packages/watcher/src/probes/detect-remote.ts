import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '../input.ts'
import { parseService, ServiceError } from '../sources/service.ts'
import type { Detection } from './types.ts'
import { UrlProbe } from './url-probe.ts'

/** Reads the MCP server of an entry in a file once, with all the tools that its login sees. */
export const detectRemote = async (entry: JsonObject, environment: Environment): Promise<Detection> => {
  let probe: UrlProbe | undefined
  try {
    const { address, headers, down } = parseService(entry, environment)
    if (address === undefined || down !== undefined)
      return { outcome: 'unreachable', cause: down ?? 'it has no address' }
    probe = new UrlProbe(address, { kind: 'mcp', headers, publishesPrivateTools: true })
    return await probe.read()
  } catch (error) {
    if (error instanceof ServiceError) return { outcome: 'unreachable', cause: error.message }
    throw error
  } finally {
    await probe?.close()
  }
}
