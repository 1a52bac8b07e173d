/** Makes an HTTP API with an OpenAPI document look like an MCP server without sessions. */
import {
  errorTo,
  type McpMessage,
  membersIn,
  objectText,
  quoteText,
  RPC_CODE,
  responseTo,
  type Tool,
  textAt,
  traceIn,
} from '@rollcall/protocol'
import {
  type Fetcher,
  hideSecrets,
  type Identity,
  MESSAGE_BYTES_MAX,
  NotSent,
  type Outgoing,
  reach,
  wholeBytes,
} from '@rollcall/upstream'
import { cleanText } from '../owners-secrets.ts'
import type { Api, ApiRequest, ServedTarget } from '../types.ts'
import { type About, type Answer, completionOf, ToolChannel } from './tool-channel.ts'

export const DOCUMENT_UNREAD = 'its OpenAPI document has not been read yet'

export interface ApiChannelInit {
  readonly target: ServedTarget
  /** Must follow no redirect, which would repeat a request, or lead to an operation that is not offered. */
  readonly fetcher: Fetcher
  readonly identity: Identity | undefined
  /** As of now. */
  api(): Api | undefined
}

export class ApiChannel extends ToolChannel {
  readonly #init: ApiChannelInit

  constructor(init: ApiChannelInit) {
    super()
    this.#init = init
  }

  protected about(): About {
    const { name = this.#init.target.name, version = '' } = this.#api
    return { name, version }
  }

  protected tools(): readonly Tool[] {
    return this.#api.tools
  }

  protected async call(message: McpMessage, { signal, headers, callerHeaders, onStatus }: Outgoing): Promise<Answer> {
    const { fetcher, target, identity } = this.#init
    const api = this.#api
    const name = String(message.params.name)
    const request = api.requestOf(name, textAt(message.text, 'params', 'arguments'))
    if (request === undefined)
      return errorTo(message, RPC_CODE.invalidParams, `the API offers no operation ${quoteText(name)}`)
    const { method, body } = request
    const init = { method, body, signal, headers: { ...request.headers, ...traceIn(headers) } }
    const response = (await reach(fetcher, urlOf(fetcher.url, request), init, { callerHeaders })).toResponse()
    onStatus?.(response.status)
    const bytes = await wholeBytes(response, MESSAGE_BYTES_MAX)
    const clean = (text: string): string => cleanText(hideSecrets(text, identity?.secrets ?? []), target)
    const result = api.resultOf({ status: response.status, headers: response.headers, bytes }, clean)
    return responseTo(message, 'result', objectText([...result, ...membersIn(JSON.stringify(completionOf(message)))]))
  }

  /** Shows that the API answers, without running an operation. @throws Error */
  async tryAddress(signal: AbortSignal): Promise<string> {
    const { fetcher } = this.#init
    const response = await reach(fetcher, fetcher.url, { method: 'GET', headers: {}, signal })
    response.discard()
    return `its API answers (HTTP ${response.status}), and its document gives ${this.tools().length} of its operations as tools`
  }

  get #api(): Api {
    const api = this.#init.api()
    if (api === undefined) throw new NotSent(DOCUMENT_UNREAD)
    return api
  }
}

/** The setters of a URL cannot change its host. */
const urlOf = (base: string, { path, query }: ApiRequest): string => {
  const url = new URL(base)
  url.pathname = url.pathname.replace(/\/$/, '') + path
  url.search = [url.search.slice(1), query].filter(Boolean).join('&')
  return url.href
}
