/**
 * Answers a valid `call_tool` or `read_tool` without the MCP library's server, which would take more time than the rest of the call.
 * Whatever is unusual goes to the library, so that it words all errors of the protocol. A test compares the answers of both.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { PassThrough, type Readable } from 'node:stream'
import { classifyInboundRequest, SUPPORTED_PROTOCOL_VERSIONS } from '@modelcontextprotocol/server'
import type { RouteContext } from '@rollcall/module'
import { CALL_LIMITS, type Json, type JsonObject, MCP_META, type Member, objectAt } from '@rollcall/protocol'
import type { Caller, ToolCall, Tools } from '../tools.ts'
import { argumentsOf, brokenCall, CallInput, NOTICES_MAX } from './call-tools.ts'
import { toolResultText, withMembers } from './exact-result.ts'
import { resultOf } from './result.ts'

const STATELESS_REVISION = '2026-07-28'
const PARAMS: readonly string[] = ['name', 'arguments', '_meta']
const EVENTS = 'text/event-stream'
/** A longer event is sent as a stream, because the node would count all of a text as unread by its client. */
const WHOLE_CHARS_MAX = 64 * 1024

export interface McpAnswer {
  readonly type: string
  readonly body: string | Readable
}

export interface PlainCall {
  readonly requestId: Json | undefined
  readonly progressToken: Json | undefined
  readonly isStateless: boolean
  readonly asked: Pick<ToolCall, 'id' | 'arguments' | 'onlyReads'>
}

export const takesBothTypes = ({ accept = '' }: IncomingHttpHeaders): boolean =>
  accept.includes('application/json') && accept.includes(EVENTS)

export const eventOf = (message: string): string => `event: message\ndata: ${message}\n\n`

/** @param body the text of the message. */
export const plainCallIn = (message: JsonObject, headers: IncomingHttpHeaders, body: string): PlainCall | undefined => {
  const params = objectAt(message, 'params')
  const { name } = params
  if (message.method !== 'tools/call' || (name !== 'call_tool' && name !== 'read_tool')) return undefined
  if (message.id === undefined || !takesBothTypes(headers) || !Object.keys(params).every((one) => PARAMS.includes(one)))
    return undefined
  const version = headers['mcp-protocol-version']?.toString()
  const isStateless = version === STATELESS_REVISION
  const hasRightHeaders = isStateless
    ? headers['mcp-method'] === message.method && headers['mcp-name'] === name
    : version === undefined || SUPPORTED_PROTOCOL_VERSIONS.includes(version)
  const { kind } = classifyInboundRequest({
    httpMethod: 'POST',
    body: message,
    ...(version && { protocolVersionHeader: version }),
  })
  if (!hasRightHeaders || kind !== (isStateless ? 'modern' : 'legacy')) return undefined
  const input = CallInput.safeParse(params.arguments).data
  const values = input && argumentsOf(input, body)
  if (input === undefined || values === undefined) return undefined
  const asked = { id: input.id, arguments: values, onlyReads: name === 'read_tool' }
  return { requestId: message.id, progressToken: objectAt(params, '_meta').progressToken, isStateless, asked }
}

export class PlainCalls {
  readonly #tools: Tools
  readonly #context: RouteContext
  /** What the revision without a handshake adds to each result. */
  readonly #statelessMembers: readonly Member[]

  constructor(tools: Tools, context: RouteContext, serverInfo: JsonObject) {
    this.#tools = tools
    this.#context = context
    this.#statelessMembers = [
      ['resultType', '"complete"'],
      ['_meta', JSON.stringify({ [`${MCP_META}serverInfo`]: serverInfo })],
    ]
  }

  /** Resolves with the whole answer, or with a stream as soon as anything must be sent before the result. */
  answer(call: PlainCall, caller: Caller): Promise<McpAnswer> {
    return new Promise((resolve) => {
      let stream: PassThrough | undefined
      const streamed = (): PassThrough => {
        stream ??= new PassThrough()
        resolve({ type: EVENTS, body: stream })
        return stream
      }
      void this.#run(call, caller, (text) => streamed().write(text)).then((response) => {
        if (stream === undefined && call.isStateless) resolve({ type: 'application/json', body: response })
        else if (stream === undefined && response.length <= WHOLE_CHARS_MAX)
          resolve({ type: EVENTS, body: eventOf(response) })
        else streamed().end(eventOf(response))
      })
    })
  }

  /** Returns the text of the response. Never rejects, because a client may repeat a call after an error of HTTP. */
  async #run(call: PlainCall, caller: Caller, write: (text: string) => void): Promise<string> {
    const { requestId, progressToken, isStateless, asked } = call
    const { clock, log } = this.#context
    let notices = 0
    const onProgress: ToolCall['onProgress'] = (progress) => {
      if (progressToken === undefined || notices++ >= NOTICES_MAX) return
      write(
        eventOf(
          JSON.stringify({ method: 'notifications/progress', params: { ...progress, progressToken }, jsonrpc: '2.0' }),
        ),
      )
    }
    const keepAlive = (): void => {
      write(': keepalive\n\n')
      cancel = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
    }
    let cancel = clock.schedule(CALL_LIMITS.keepAliveMs, keepAlive)
    let text: string
    try {
      const result = await this.#tools.call({ onProgress, ...caller, ...asked })
      text = result.ok ? toolResultText(result.value, isStateless) : JSON.stringify(resultOf(result))
    } catch (error) {
      text = JSON.stringify(brokenCall(log, error))
    }
    cancel()
    const shown = isStateless ? withMembers(text, this.#statelessMembers) : text
    return `{"result":${shown},"jsonrpc":"2.0","id":${JSON.stringify(requestId)}}`
  }
}
