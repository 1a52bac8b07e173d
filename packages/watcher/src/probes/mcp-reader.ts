/**
 * Reads an MCP server over HTTP. If the server reports changes, the connection stays open, and later readings use it.
 * Loading the official client is slow: import this on demand.
 */
import { EndpointFault, type EndpointRequest, type McpOpening, reasonOf } from '@rollcall/client'
import { ChangeStream } from './change-stream.ts'
import { listTools } from './mcp-client.ts'
import { Connection } from './mcp-http.ts'
import { ANSWERS, resultOfStatus } from './requests.ts'
import { describeServer } from './tool-list.ts'
import type { Detection, DetectOptions, Streams } from './types.ts'

interface Kept {
  readonly connection: Connection
  readonly stream: ChangeStream
}

export class McpReader {
  readonly #options: DetectOptions & { readonly streams?: Streams | undefined }
  #kept: Kept | undefined
  /** Sessions that are being ended. */
  #closing: Promise<unknown> = Promise.resolve()

  constructor(options: DetectOptions & { readonly streams?: Streams | undefined }) {
    this.#options = options
  }

  /** @param learn gets what is known before the tools are read. @throws EndpointFault */
  async read(
    request: EndpointRequest,
    opening: McpOpening,
    learn: (part: Partial<Detection>) => void,
  ): Promise<Detection> {
    const stream = new ChangeStream(this.#options.streams, () => connection)
    const connection: Connection = new Connection(request, opening, stream)
    connection.signal.addEventListener('abort', () => {
      stream.onEnd()
      if (this.#kept?.connection === connection) void this.close()
    })
    try {
      learn(descriptionOf(connection))
      await connection.open()
      learn(descriptionOf(connection))
      await stream.subscribe()
      const found = await this.#list(connection)
      if (stream.keep(true)) this.#kept = { connection, stream }
      return found
    } catch (error) {
      if (connection.loginStatus !== undefined) return resultOfStatus(request.url, connection.loginStatus)
      if (connection.signal.aborted) throw connection.signal.reason
      throw error instanceof EndpointFault ? error : new EndpointFault(`cannot be read: ${reasonOf(error)}`)
    } finally {
      if (this.#kept?.connection !== connection) await connection.close()
    }
  }

  /** Reads over the open connection. Returns undefined if there is none, or if it no longer works. */
  async readAgain(request: EndpointRequest): Promise<Detection | undefined> {
    await this.#closing
    const kept = this.#take()
    if (kept === undefined) return undefined
    const { connection, stream } = kept
    connection.use(request)
    const [listed] = await Promise.allSettled([this.#list(connection)])
    if (listed.status === 'fulfilled' && stream.keep(true)) this.#kept = kept
    else await connection.close()
    return listed.status === 'rejected' ? undefined : { ...descriptionOf(connection), ...listed.value }
  }

  async close(): Promise<void> {
    this.#closing = Promise.all([this.#closing, this.#take()?.connection.close()]).then(() => undefined)
    await this.#closing
  }

  /** From now on, the end of the connection is not reported as a loss. */
  #take(): Kept | undefined {
    const kept = this.#kept
    this.#kept = undefined
    kept?.stream.keep(false)
    return kept
  }

  async #list(connection: Connection): Promise<Detection> {
    const { isSecretUrl, headers = {}, identity, publishesPrivateTools } = this.#options
    const { isPrivate, ...listed } = await listTools(connection.client, connection.signal, () => {
      connection.bytes = 0
    })
    // Libraries mark every list as private by default. Without a login, it is the list that anyone gets.
    const hasLogin = isSecretUrl === true || identity !== undefined || Object.keys(headers).length > 0
    const isHidden = isPrivate && hasLogin && !publishesPrivateTools
    return isHidden ? { ...ANSWERS, tools: [], hasPrivateTools: true } : { ...ANSWERS, ...listed }
  }
}

const descriptionOf = ({ client, transport }: Connection): Partial<Detection> => ({
  kind: 'mcp',
  transport,
  ...describeServer(client.getServerVersion() ?? {}),
})
