/** Reads the member `openapi` of a service, and which operations its owner names. */
import { resolve } from 'node:path'
import { foreignSyntaxIn, type JsonObject } from '@rollcall/protocol'
import type { OpenApi, Target } from '../target.ts'
import { type Address, addressIn, withScheme } from './addresses.ts'
import { type Members, ServiceError } from './members.ts'

/** Where the document is. */
export type DocumentPlace = Address | { readonly file: string }

/**
 * @param folder start of a relative path. Only the watcher's own file has one, so no label or annotation can name a file.
 * @throws ServiceError
 */
export const documentIn = (
  entry: Members,
  server: Address | undefined,
  folder: string | undefined,
): DocumentPlace | undefined => {
  const text = entry.text('openapi')
  if (text === undefined) return undefined
  const expanded = entry.expand(text)
  if (expanded === undefined) throw new ServiceError('openapi', `openapi needs a value: ${[...entry.unset].join('; ')}`)
  if (/^[a-z][a-z\d+.-]+:\/\//i.test(withScheme(expanded))) return addressIn(entry, 'openapi')
  if (folder !== undefined) return { file: resolve(folder, expanded) }
  if (text.startsWith('/') && server !== undefined)
    return addressIn(entry, 'openapi', { text: new URL(server.whole).origin + text })
  throw new ServiceError(
    'openapi',
    "openapi is not a URL or a path at the server, such as /openapi.json; only a watcher's file can name a file",
  )
}

/** Makes a target that of an API. @param own the members that are not defaults. @throws ServiceError */
export const withDocument = (target: Target, place: DocumentPlace, entry: Members, own: JsonObject): Target => {
  const { address, callable, isCallableByDefault, protocol, isUnread, fields } = target
  if ((protocol ?? 'http') !== 'http' || isUnread === true)
    throw new ServiceError(
      'openapi',
      `openapi describes a plain HTTP API, so it does not go with ${isUnread ? 'detect: false' : 'MCP or A2A'}`,
    )
  const { tools, ...offer } = callable ?? { allow: [] }
  const named = isCallableByDefault === true ? undefined : tools
  const mistake = named?.map(foreignSyntaxIn).find(Boolean)
  if (mistake) throw new ServiceError('callable', mistake)
  const openapi: OpenApi = {
    document: 'file' in place ? { file: place.file } : { url: place.whole, authorization: place.authorization },
    operations: named,
    // A header whose variable is not set is missing from the target, and is still not for callers.
    reserved: {
      headers: Object.keys(entry.mapping('headers')),
      query: address === undefined ? [] : [...new URL(address).searchParams.keys()],
    },
  }
  const why = own.callable === undefined ? 'defaults do not count for an API' : 'true names no operation of an API'
  const unnamed = `callable has no effect: ${why}; list its operations, as in get_order, list_*`
  return {
    ...target,
    openapi,
    protocol: 'http',
    fields: { ...fields, capability_summary: { protocols: ['http'] } },
    // The record has only the named operations, so it needs no list of them, in which nodes would not match a pattern.
    callable: named && offer,
    warnings: [...target.warnings, ...(callable !== undefined && named === undefined ? [unnamed] : [])],
  }
}
