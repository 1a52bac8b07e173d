/** One JSON-RPC message of MCP, which is passed on as its sender wrote it (R12). */
import { isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { asOneLine, membersIn, textAt, withTextAt } from '../encoding/json-text.ts'
import { type Failure, fail } from '../errors/result.ts'
import { base64, fromBase64, fromUtf8, utf8 } from '../text/text.ts'
import { quoteText } from '../text/user-text.ts'

/** The prefix of the members of `_meta` that describe the connection. */
export const MCP_META = 'io.modelcontextprotocol/'

/** The newest revision of MCP with a handshake, and the one without. */
export const HANDSHAKE_VERSION = '2025-11-25'
export const STATELESS_VERSION = '2026-07-28'

export const RPC_CODE = {
  badRequest: -32000,
  parseError: -32700,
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

/** @param text the value as its sender wrote it, in one line. */
export const mcpMessageOf = (value: JsonObject, text = JSON.stringify(value)): McpMessage => ({
  text,
  value,
  method: typeof value.method === 'string' ? value.method : undefined,
  params: objectAt(value, 'params'),
})

/** Returns undefined for anything but one JSON object. */
export const parseMcpMessage = (text: string): McpMessage | undefined => {
  try {
    const value: unknown = JSON.parse(text)
    return isJsonObject(value) ? mcpMessageOf(value, asOneLine(text)) : undefined
  } catch {
    return undefined
  }
}

/** For a line that is known to be a JSON object. */
export const mcpMessage = (text: string): McpMessage => mcpMessageOf(JSON.parse(text), text)

/** An object as it was written, in one line, and what was read from it. */
export type WrittenObject = Pick<McpMessage, 'text' | 'value'>

export const mcpRequest = (method: string, params: JsonObject, text = JSON.stringify(params)): McpMessage =>
  mcpMessageOf({ id: 0, method, params }, `{"jsonrpc":"2.0","id":0,"method":"${method}","params":${text}}`)

/** Asks for progress too. @param trace goes into `_meta`. */
export const toolRequest = (name: string, { text, value }: WrittenObject, trace?: JsonObject): McpMessage => {
  const _meta = { progressToken: 0, ...trace }
  const params = `{"name":${JSON.stringify(name)},"arguments":${text},"_meta":${JSON.stringify(_meta)}}`
  return mcpRequest('tools/call', { name, arguments: value, _meta }, params)
}

const withValueAt = (outer: JsonObject, [step = '', ...rest]: readonly string[], value?: Json): JsonObject => ({
  ...outer,
  [step]: rest.length === 0 ? value : withValueAt(objectAt(outer, step), rest, value),
})

/** Sets or removes the value at a path, and parses only that value. */
export const changedMessage = (message: McpMessage, path: readonly string[], text: string | undefined): McpMessage =>
  mcpMessageOf(withValueAt(message.value, path, text && JSON.parse(text)), withTextAt(message.text, path, text))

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
  ['id', 'method', 'params', 'result', 'name', 'arguments', '_meta', 'inputResponses'].map((name) => [
    looseName(name),
    name,
  ]),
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

export const decodedHeader = (header: string): string | undefined => {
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

const NAME_OR_BRACE = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|[{}]/g

/** Takes valid JSON. Returns a name that one of its objects has twice, as a lenient parser compares names. */
export const repeatedNameIn = (text: string): string | undefined => {
  const open: Set<string>[] = []
  for (const [token, literal, colon] of text.matchAll(NAME_OR_BRACE)) {
    if (token === '{') open.push(new Set())
    else if (token === '}') open.pop()
    if (literal === undefined || colon === undefined) continue
    const name: string = JSON.parse(literal)
    const names = open.at(-1)
    if (names?.size === names?.add(looseName(name)).size) return name
  }
  return undefined
}
