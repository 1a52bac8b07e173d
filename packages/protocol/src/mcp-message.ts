/** One JSON-RPC message of MCP, which is passed on as its sender wrote it (R12). */
import { isJsonObject, type Json, type JsonObject } from './canonical-json.ts'
import { asOneLine, membersIn, textAt, withTextAt } from './json-text.ts'
import { type Failure, fail } from './result.ts'
import { base64, fromBase64, fromUtf8, utf8 } from './text.ts'
import { quoteText } from './user-text.ts'

/** The prefix of the members of `_meta` that describe the connection. */
export const MCP_META = 'io.modelcontextprotocol/'

export const RPC_CODE = {
  invalidRequest: -32600,
  methodNotFound: -32601,
  invalidParams: -32602,
  internal: -32603,
  headerMismatch: -32020,
  missingCapability: -32021,
  unsupportedVersion: -32022,
  urlElicitation: -32042,
} as const

export interface McpMessage {
  /** One line. */
  readonly text: string
  /** Only for reading: its large numbers are rounded. */
  readonly value: JsonObject
  /** Undefined for a response. */
  readonly method: string | undefined
  readonly params: JsonObject
}

/** Returns the object at a path, or an empty one. */
export const objectAt = (value: Json | undefined, ...path: readonly string[]): JsonObject => {
  const found = path.reduce((outer, step) => (isJsonObject(outer) ? outer[step] : undefined), value)
  return isJsonObject(found) ? found : {}
}

const messageOf = (text: string, value: JsonObject): McpMessage => ({
  text,
  value,
  method: typeof value.method === 'string' ? value.method : undefined,
  params: objectAt(value, 'params'),
})

/** Returns undefined for anything but one JSON object. */
export const parseMcpMessage = (text: string): McpMessage | undefined => {
  try {
    const value: unknown = JSON.parse(text)
    return isJsonObject(value) ? messageOf(asOneLine(text), value) : undefined
  } catch {
    return undefined
  }
}

/** For a line that is known to be a JSON object. */
export const mcpMessage = (text: string): McpMessage => messageOf(text, JSON.parse(text))

/** Sets or removes the value at a path. */
export const changedMessage = ({ text }: McpMessage, path: readonly string[], value: string | undefined): McpMessage =>
  mcpMessage(withTextAt(text, path, value))

export const isRequest = ({ method, value }: McpMessage): boolean => method !== undefined && value.id !== undefined

/** True for revision 2026-07-28 and later, which have neither a handshake nor sessions. */
export const isStateless = ({ params }: McpMessage): boolean =>
  objectAt(params, '_meta')[`${MCP_META}protocolVersion`] !== undefined

/** Returns the error of a response, with members of the types that JSON-RPC prescribes. */
export const errorIn = ({
  value: { error },
}: McpMessage): { readonly code: number; readonly message: string } | undefined => {
  if ((error ?? null) === null) return undefined
  const { code, message = error } = objectAt(error)
  return { code: typeof code === 'number' ? code : 0, message: typeof message === 'string' ? message : '' }
}

/** Returns the text of a response. */
export const responseTo = (request: McpMessage | undefined, member: 'result' | 'error', value: string): string =>
  `{"jsonrpc":"2.0","id":${(request && textAt(request.text, 'id')) ?? 'null'},"${member}":${value}}`

export const errorTo = (request: McpMessage | undefined, code: number, message: string, data?: object): string =>
  responseTo(request, 'error', JSON.stringify({ code, message, data }))

/** Go reads `Name` and `paramſ` as `name` and `params`, and C ends a text at its first zero. */
export const looseName = (name: string): string =>
  /^\w*$/.test(name)
    ? name.toUpperCase()
    : name.replace(/\0.*/s, '').normalize('NFKC').toLowerCase().toUpperCase().replace(/\p{M}/gu, '')

const DECIDING = new Map(
  ['id', 'method', 'params', 'result', 'name', '_meta', 'inputResponses'].map((name) => [looseName(name), name]),
)

/** Returns the name of a member that another parser could take for a different one, or read from a different place. */
const ambiguousName = (objectText: string | undefined): string | undefined => {
  const seen = new Set<string>()
  return membersIn(objectText).find(([name]) => {
    const loose = looseName(name)
    return seen.size === seen.add(loose).size || (DECIDING.get(loose) ?? name) !== name
  })?.[0]
}

/** Returns a failure if the server might read another method or tool in a client's message than we do. */
export const ambiguityIn = ({ text, value, method }: McpMessage): Failure | undefined => {
  const name = ambiguousName(text) ?? ambiguousName(textAt(text, 'params'))
  if (name !== undefined)
    return fail('malformed', `the field ${quoteText(name)} is repeated, or differs from another name only in case`)
  if (value.method !== undefined && !/^[\w$./:-]{1,200}$/.test(method ?? ''))
    return fail('malformed', 'invalid method: expected a name such as tools/call')
  if (value.method !== undefined && (value.result !== undefined || value.error !== undefined))
    return fail('malformed', 'the message is both a request and a response')
  return undefined
}

/** Returns the text of `Mcp-Name` or of a header `Mcp-Param-…`, which is in Base64 unless it is plain ASCII. */
export const mcpHeaderOf = (text: string): string =>
  /^(?:[!-~](?:[ -~]*[!-~])?)?$/.test(text) && !/^=\?base64\?.*\?=$/.test(text)
    ? text
    : `=?base64?${base64(utf8(text))}?=`

const decodedHeader = (header: string): string | undefined => {
  const [, encoded] = /^=\?base64\?(.*)\?=$/.exec(header) ?? []
  if (encoded === undefined) return header
  const bytes = fromBase64(encoded)
  return bytes && fromUtf8(bytes)
}

/** Returns the header that contradicts the body. A gateway before the server may choose the tool by that header. */
export const contradictingHeader = (
  { method, params }: McpMessage,
  { 'mcp-method': named, 'mcp-name': tool }: Readonly<Record<string, string>>,
): string | undefined => {
  if (named !== undefined && named !== method) return 'Mcp-Method'
  return method === 'tools/call' && tool !== undefined && decodedHeader(tool) !== params.name ? 'Mcp-Name' : undefined
}
