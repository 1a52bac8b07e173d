import { isJsonObject, type JsonObject, parseDeveloperId, parseHttpUrl, quoteText, splitUrl } from '@rollcall/protocol'

/** The local HTTP server of an agent. A tunnel connects to nothing else. */
export interface ExposedPort {
  readonly host: string
  readonly port: number
  readonly origin: string
  /** Path and query of the endpoint that the record names. Callers reach only this path, and those below it. */
  readonly path: string
}

/** Reads `5000`, `5000/mcp`, `app:5000` or `http://127.0.0.1:5000/mcp`. @throws RangeError */
export const parseExposed = (expose: number | string): ExposedPort => {
  const text = String(expose)
    .trim()
    .replace(/^:?(?=\d+(?:\/|$))/, 'localhost:')
  const url = parseHttpUrl(text.replace(/^(http:\/\/)?0\.0\.0\.0:/, '127.0.0.1:'), {
    defaultScheme: 'http',
    field: 'invalid port to expose: the address',
  })
  if (!url.ok) throw new RangeError(url.message)
  const { scheme, host, port, origin, path, query } = url.value
  if (scheme !== 'http' || !/^(?:http:\/\/|[^/]*:\d)/i.test(text))
    throw new RangeError('invalid port to expose: expected PORT, PORT/PATH or HOST:PORT of a server without TLS')
  const [secret] = splitUrl(origin + path + query, 'evident')?.hidden ?? []
  if (secret !== undefined)
    throw new RangeError(
      `invalid port to expose: ${secret.place} looks like a secret, which the relayed address would show to every reader; remove it, and let callers send it`,
    )
  return { host, port, origin, path: path + query }
}

/** The relay has already refused segments such as `..`, with which a path could lead out of another. */
export const isExposed = ({ path }: ExposedPort, requested: string): boolean => {
  const [own = '', asked = ''] = [path, requested].map((text) => text.replace(/\/?(?:\?.*)?$/s, '/'))
  return asked.startsWith(own)
}

/**
 * Returns who may call, as the record states it. A handle can change hands, so it is replaced by the id of its present
 * holder. @throws RangeError for an invalid entry, and what `read` throws.
 */
export const resolveAllowed = async (
  allow: readonly string[],
  read: (path: string) => Promise<JsonObject>,
): Promise<readonly string[]> => {
  const resolve = async (entry: string): Promise<string> => {
    if (entry === 'anyone' || entry === 'callers' || parseDeveloperId(entry) !== undefined) return entry
    if (!/^@?[a-z0-9][a-z0-9-]*$/.test(entry))
      throw new RangeError(`cannot allow ${quoteText(entry)}: expected anyone, callers, or the handle or id of a team`)
    const handle = entry.replace('@', '')
    try {
      return String((await read(`/v1/handles/${handle}`)).developer_id)
    } catch (error) {
      // A token that may not read still learns its own teams.
      const { caller } = await read('/v1/login').catch(() => Promise.reject(error))
      const own = isJsonObject(caller) && isJsonObject(caller.handles) ? caller.handles[handle] : undefined
      if (typeof own === 'string') return own
      throw error
    }
  }
  const entries = await Promise.all(allow.map((entry) => resolve(entry.trim().toLowerCase())))
  return entries.length === 0 ? ['callers'] : [...new Set(entries)]
}
