import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '../input.ts'
import type { Detection } from '../probes/types.ts'
import { UrlProbe } from '../probes/url-probe.ts'
import { parseService, ServiceError } from '../sources/service.ts'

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

/** A server that is slower is left to the watcher, which reports that it wants a login. */
const OAUTH_MS = 5_000

/** Returns the `login` that the server of an entry needs, if it names a provider for OAuth. */
export const detectOAuth = async (
  entry: JsonObject,
  environment: Environment,
): Promise<'shared' | 'optional' | undefined> => {
  try {
    const { address, headers } = parseService(entry, environment)
    const { wantsOAuth } = await import('@rollcall/serving/oauth')
    return address === undefined ? undefined : await wantsOAuth({ address, headers, timeoutMs: OAUTH_MS })
  } catch (error) {
    if (error instanceof ServiceError) return undefined
    throw error
  }
}
