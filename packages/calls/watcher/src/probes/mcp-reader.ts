/** Reads an MCP server over HTTP. If the server reports changes, the session stays open, and later readings use it. */
import { EndpointFault, type EndpointRequest, type Fetch, type McpOpening, reasonOf } from '@rollcall/client'
import { clientAfter, LoginRefused, listTools, type McpClient, MESSAGE_BYTES_MAX, tooMuch } from '@rollcall/upstream'
import { ChangeStream } from './change-stream.ts'
import { describeServer } from './fields.ts'
import { ANSWERS, resultOfStatus } from './requests.ts'
import type { Detection, DetectOptions, Streams } from './types.ts'

type ReaderOptions = DetectOptions & { readonly streams?: Streams | undefined }

export class McpReader {
  readonly #options: ReaderOptions
  #kept: ChangeStream | undefined
  /** That of the latest reading. Each request that it sends gives the reading more time. */
  #fetch: Fetch | undefined
  /** Received since the last listing. */
  #chars = 0

  constructor(options: ReaderOptions) {
    this.#options = options
  }

  /** @param known gets what is learned before the tools are read. @throws EndpointFault */
  async read(request: EndpointRequest, opening: McpOpening, known: Partial<Detection>): Promise<Detection> {
    Object.assign(known, { kind: 'mcp', transport: opening.stream ? 'sse' : 'streamable-http' })
    this.#fetch = undefined
    this.#chars = 0
    const fetch: Fetch = (url, init) => (this.#fetch ?? request.fetch)(url, init)
    try {
      const client = await clientAfter(opening, { ...request, fetch, onChars: (count) => this.#count(count) })
      Object.assign(known, descriptionOf(client))
      const stream = new ChangeStream(client, this.#options.streams)
      await stream.subscribe()
      return await this.#list(stream, request)
    } catch (error) {
      if (error instanceof LoginRefused) return resultOfStatus(request.url, error.status)
      throw error instanceof EndpointFault ? error : new EndpointFault(`cannot be read: ${reasonOf(error)}`)
    }
  }

  /** Reads in the open session. Returns undefined if there is none, or if it no longer works. */
  async readAgain(request: EndpointRequest): Promise<Detection | undefined> {
    const kept = this.#take()
    const [listed] = await Promise.allSettled([kept && this.#list(kept, request)])
    return listed.status === 'fulfilled' ? listed.value : undefined
  }

  async close(): Promise<void> {
    await this.#take()?.client.channel.close()
  }

  /** From now on, the end of the session is not reported as a loss. */
  #take(): ChangeStream | undefined {
    const kept = this.#kept
    this.#kept = undefined
    kept?.keep(false)
    return kept
  }

  #count(chars: number): void {
    this.#chars += chars
    if (this.#chars > MESSAGE_BYTES_MAX) throw tooMuch()
  }

  /** Ends the session, unless it has a stream to wait on. */
  async #list(stream: ChangeStream, { fetch, signal }: EndpointRequest): Promise<Detection> {
    const { client } = stream
    const { isSecretUrl, headers = {}, identity, publishesPrivateTools } = this.#options
    this.#fetch = fetch
    try {
      const { isPrivate, ...listed } = await listTools(client, signal, () => (this.#chars = 0))
      if (stream.keep(true)) this.#kept = stream
      // Libraries mark every list as private by default. Without a login, it is the list that anyone gets.
      const hasLogin = isSecretUrl === true || identity !== undefined || Object.keys(headers).length > 0
      const isHidden = isPrivate && hasLogin && !publishesPrivateTools
      return { ...ANSWERS, ...descriptionOf(client), ...(isHidden ? { tools: [], hasPrivateTools: true } : listed) }
    } finally {
      if (this.#kept !== stream) await client.channel.close()
    }
  }
}

const descriptionOf = ({ channel, greeting }: McpClient): Partial<Detection> => ({
  kind: 'mcp',
  transport: channel.isPipe ? 'sse' : 'streamable-http',
  ...describeServer(greeting.info),
})
