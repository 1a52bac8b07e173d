/** Speaks to one instance of an agent with the official client of A2A. Loading that is slow: import this on demand. */
import { randomUUID } from 'node:crypto'
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises'
import { AgentCard, Message, type StreamResponse, type Task } from '@a2a-js/sdk'
import { type Client, ClientFactory, JsonRpcTransportFactory, RestTransportFactory } from '@a2a-js/sdk/client'
import { EndpointFault } from '@rollcall/client'
import type { JsonObject } from '@rollcall/protocol'
import type { Fetcher } from '@rollcall/upstream'
import {
  MESSAGE_BYTES_MAX,
  networkReason,
  newPace,
  plainRequestOf,
  Refused,
  sendOnce,
  tooMuch,
} from '@rollcall/upstream'
import type { AgentInterface } from '../types.ts'

export type Update = NonNullable<StreamResponse['payload']>

export interface Said {
  /** In the JSON of A2A 1.0. */
  readonly parts: readonly JsonObject[]
  readonly taskId: string
  readonly contextId: string
  readonly referenceTaskIds: readonly string[]
}

/** All methods reject with an `EndpointFault` if no answer came, and with another error if the agent has refused. */
export class AgentClient {
  readonly #client: Client

  static async of(fetcher: Fetcher, { binding, version, tenant }: AgentInterface): Promise<AgentClient> {
    // The client appends paths to the URL as a text, so the query must come later.
    const [url = '', query] = fetcher.url.split(/\?(.*)/s)
    const withQuery = (to: string): string => (query ? `${to}${to.includes('?') ? '&' : '?'}${query}` : to)
    const fetchImpl: typeof fetch = (to, init = {}) => limited(fetcher, withQuery(String(to)), init)
    const options = { fetchImpl, legacyCompat: { enabled: true } }
    const factory = new ClientFactory({
      transports: [new JsonRpcTransportFactory(options), new RestTransportFactory(options)],
      clientConfig: { polling: true },
    })
    const supportedInterfaces = [{ url, protocolBinding: binding, protocolVersion: version, tenant }]
    const card = AgentCard.fromJSON({ supportedInterfaces, capabilities: { streaming: true } })
    return new AgentClient(await factory.createFromAgentCard(card))
  }

  private constructor(client: Client) {
    this.#client = client
  }

  /** Sends a message once. Without a stream, it asks the agent not to wait for the end of the task, which some agents still do. */
  async *send(said: Said, asStream: boolean, signal: AbortSignal): AsyncGenerator<Update> {
    const message = Message.fromJSON({ ...said, messageId: randomUUID(), role: 'ROLE_USER' })
    const params = { message, tenant: '', configuration: undefined, metadata: undefined }
    if (!asStream) {
      const value = await this.#client.sendMessage(params, { signal })
      return yield 'messageId' in value ? { $case: 'message', value } : { $case: 'task', value }
    }
    try {
      for await (const { payload } of this.#client.sendMessageStream(params, { signal })) if (payload) yield payload
    } catch (error) {
      const [, bytes] = /^SSE .* exceeded the maximum allowed size of (\d+)/.exec(Object(error).message) ?? []
      throw bytes === undefined ? error : tooMuch(Number(bytes))
    }
  }

  /** Returns undefined if the agent does not know the task. */
  get(id: string, signal: AbortSignal): Promise<Task | undefined> {
    return unlessUnknown(this.#client.getTask({ id, tenant: '', historyLength: 1 }, { signal }))
  }

  cancel(id: string, signal: AbortSignal): Promise<Task | undefined> {
    return unlessUnknown(this.#client.cancelTask({ id, tenant: '', metadata: undefined }, { signal }))
  }
}

const unlessUnknown = (task: Promise<Task>): Promise<Task | undefined> =>
  task.catch((error: unknown) => (Object(error).name === 'TaskNotFoundError' ? undefined : Promise.reject(error)))

const asFault = (error: unknown): Error =>
  error instanceof EndpointFault || error instanceof Refused
    ? error
    : new EndpointFault(`closed the connection: ${networkReason(error)}`)

/** The client would read an answer of any size, and as fast as it comes. */
const limited = async (fetcher: Fetcher, url: string, init: RequestInit): Promise<Response> => {
  const response = (
    await sendOnce(fetcher, url, plainRequestOf(init)).catch((error: unknown) => Promise.reject(asFault(error)))
  ).toResponse()
  const reader = response.body?.getReader()
  if (reader === undefined) return response
  const pace = newPace()
  let bytes = 0
  const body = new ReadableStream<Uint8Array>({
    pull: async (stream) => {
      const { done, value } = await reader.read().catch((error: unknown) => Promise.reject(asFault(error)))
      if (done) return stream.close()
      bytes += value.length
      if (bytes > MESSAGE_BYTES_MAX) {
        await reader.cancel()
        throw tooMuch()
      }
      const startMs = performance.now()
      stream.enqueue(value)
      // By then, the client has parsed the piece.
      await nextTurn()
      const pauseMs = pace(startMs)
      if (pauseMs > 0) await pause(pauseMs)
    },
    cancel: () => reader.cancel(),
  })
  return new Response(body, response)
}
