/** The requests that Streamable HTTP rejects before their method counts. */
import { classifyInboundRequest, SUPPORTED_PROTOCOL_VERSIONS } from '@modelcontextprotocol/server'
import {
  type CallEnvelope,
  callJsonProblem,
  decodedHeader,
  errorTo,
  HANDSHAKE_VERSION,
  isJsonObject,
  isRequest,
  type Json,
  MCP_META,
  type McpMessage,
  quoteText,
  RPC_CODE,
  STATELESS_VERSION,
} from '@rollcall/protocol'

type Headers = CallEnvelope['headers']

export interface Rejection {
  readonly statusCode: number
  readonly body: string
}

const rejection = (statusCode: number, ...error: Parameters<typeof errorTo>): Rejection => ({
  statusCode,
  body: errorTo(...error),
})

const isNumberOrText = (value: Json | undefined): boolean => typeof value === 'string' || Number.isSafeInteger(value)

/**
 * A shortcut for `classifyInboundRequest`, which is slow because it first tries each message as a result and as an error. True only
 * where that would answer `legacy`: for a request of a revision with a handshake, which has only jsonrpc, id, method and params.
 */
export const isUsualRequest = ({ value, method, params }: McpMessage, version = HANDSHAKE_VERSION): boolean => {
  const { _meta: meta = {} } = params
  return (
    Object.keys(value).length === 4 &&
    value.jsonrpc === '2.0' &&
    isNumberOrText(value.id) &&
    method !== undefined &&
    isJsonObject(value.params) &&
    isJsonObject(meta) &&
    (meta.progressToken === undefined || isNumberOrText(meta.progressToken)) &&
    !Object.keys(meta).some((name) => name.startsWith(MCP_META)) &&
    SUPPORTED_PROTOCOL_VERSIONS.includes(version)
  )
}

/** @param message undefined if the body is no JSON object. */
export const rejectionOf = (message: McpMessage | undefined, headers: Headers, body: string): Rejection | undefined => {
  const { accept = '', 'mcp-protocol-version': version, 'mcp-method': method } = headers
  if (message !== undefined && !isUsualRequest(message, version)) {
    const route = classifyInboundRequest({
      httpMethod: 'POST',
      body: message.value,
      ...(version !== undefined && { protocolVersionHeader: version }),
      ...(method !== undefined && { mcpMethodHeader: method }),
    })
    const hasId = message.method !== undefined && ['string', 'number'].includes(typeof message.value.id)
    if (route.kind === 'reject')
      return rejection(route.httpStatus, hasId ? message : undefined, route.code, route.message, route.data as object)
    if (route.kind === 'modern') return statelessRejection(message, headers, route.classification.revision)
  }
  if (!accept.includes('application/json') || !accept.includes('text/event-stream')) {
    const words = 'Not Acceptable: Client must accept both application/json and text/event-stream'
    return rejection(406, undefined, RPC_CODE.badRequest, words)
  }
  if (message === undefined)
    return rejection(400, undefined, RPC_CODE.parseError, `Parse error: ${callJsonProblem(body)}`)
  if (message.method === 'initialize' || SUPPORTED_PROTOCOL_VERSIONS.includes(version ?? HANDSHAKE_VERSION))
    return undefined
  const words = `Unsupported protocol version: ${version} (supported versions: ${SUPPORTED_PROTOCOL_VERSIONS.join(', ')})`
  return rejection(400, undefined, RPC_CODE.badRequest, `Bad Request: ${words}`)
}

const statelessRejection = (message: McpMessage, headers: Headers, requested = 'unknown'): Rejection | undefined => {
  if (requested !== STATELESS_VERSION) {
    const data = { supported: [STATELESS_VERSION], requested }
    return rejection(400, message, RPC_CODE.unsupportedVersion, `Unsupported protocol version: ${requested}`, data)
  }
  const { method, params } = message
  const name = method === 'resources/read' ? params.uri : method === 'tools/call' && params.name
  const expected = { 'mcp-protocol-version': requested, 'mcp-method': method, 'mcp-name': name }
  for (const [field, value] of isRequest(message) ? Object.entries(expected) : []) {
    const header = headers[field] ?? '(missing)'
    if (typeof value !== 'string' || decodedHeader(header) === value) continue
    const body = `the body requires the header ${field} to be ${quoteText(value)}`
    const words = `Bad Request: the request headers and body disagree: ${body}`
    return rejection(400, message, RPC_CODE.headerMismatch, words, { mismatch: { header, body } })
  }
  return undefined
}
