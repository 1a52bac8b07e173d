/**
 * Speaks to one instance of an agent. The official client of A2A writes the requests. It does not read the answers, because it drops
 * or rejects whatever is not exactly of the announced version. Loading it is slow: import this on demand.
 */
import { randomUUID } from 'node:crypto'
import { AgentCard, Message } from '@a2a-js/sdk'
import { type Client, ClientFactory, JsonRpcTransportFactory, RestTransportFactory } from '@a2a-js/sdk/client'
import type { JsonObject } from '@rollcall/protocol'
import { type Fetcher, MESSAGE_BYTES_MAX, plainRequestOf, sendOnce, TooMuch } from '@rollcall/upstream'
import type { AgentInterface } from '../types.ts'
import type { Manner } from './agent.ts'
import { AgentError, asFault, errorLike, valuesIn } from './answers.ts'
import { textPart } from './parts.ts'
import { type Task, type Update, updateIn } from './updates.ts'

export interface Said {
  /** In the JSON of A2A 1.0. */
  readonly parts: readonly JsonObject[]
  readonly taskId: string
  readonly contextId: string
  readonly referenceTaskIds: readonly string[]
}

type Ask = (client: Client) => Promise<unknown>

/** LangGraph repeats the whole answer with each token, so 5,000 tokens take 50 MB. */
const TASK_STREAM_CHARS_MAX = 256 * 1024 * 1024
const CUT = {
  id: '',
  isOfUser: false,
  parts: [textPart('Its earlier messages cannot be read: they are too large, or the agent refuses them.')],
}

/** All methods reject with an `EndpointFault` if no answer came, and with another error if the agent has refused. */
export class AgentClient {
  readonly #fetcher: Fetcher
  readonly #via: AgentInterface

  constructor(fetcher: Fetcher, via: AgentInterface) {
    this.#fetcher = fetcher
    this.#via = via
  }

  /** Sends a message once. */
  async *send(said: Said, manner: Manner, signal: AbortSignal): AsyncGenerator<Update> {
    const message = Message.fromJSON({ ...said, messageId: randomUUID(), role: 'ROLE_USER' })
    const params = { message, tenant: '', configuration: undefined, metadata: undefined }
    const asStream = manner === 'stream'
    const ask: Ask = (client) => (asStream ? client.sendMessageStream(params).next() : client.sendMessage(params))
    for await (const update of this.#updates(ask, signal, manner)) {
      const isEcho =
        asStream && update.kind === 'message' && update.message.isOfUser && update.message.id === message.messageId
      if (!isEcho) yield update
    }
  }

  /** Returns undefined if the agent does not know the task. The history can be long, so it is whole only once the work has stopped. */
  async get(id: string, signal: AbortSignal): Promise<Task | undefined> {
    const task = await this.#task((client) => client.getTask({ id, tenant: '', historyLength: 1 }), signal)
    if (task === undefined || task.status.state === 'working' || task.history.length !== 1) return task
    const whole = await this.#task((client) => client.getTask({ id, tenant: '' }), signal).catch((error: unknown) =>
      error instanceof TooMuch || error instanceof AgentError
        ? { ...task, history: [CUT, ...task.history] }
        : Promise.reject(error),
    )
    return whole?.history.length ? whole : task
  }

  cancel(id: string, signal: AbortSignal): Promise<Task | undefined> {
    return this.#task((client) => client.cancelTask({ id, tenant: '', metadata: undefined }), signal)
  }

  /** Asks for a task that cannot exist. Returns undefined if no answer comes. */
  isAtWrongPath(signal: AbortSignal): Promise<boolean | undefined> {
    return this.get(randomUUID(), signal).then(
      () => false,
      (error: unknown) => (error instanceof AgentError ? error.isWrongPath : undefined),
    )
  }

  async tryAddress(signal: AbortSignal): Promise<string> {
    const place = `${new URL(this.#fetcher.url).pathname} (A2A ${this.#via.version} over ${this.#via.binding})`
    await this.get(randomUUID(), signal).catch((error: unknown) => {
      if (!(error instanceof AgentError)) throw error
      if (!error.isOfProtocol)
        throw new Error(`its card sends messages to ${place}, where the watcher gets ${error.message}`)
    })
    return `the agent answers at ${place}`
  }

  async #task(ask: Ask, signal: AbortSignal): Promise<Task | undefined> {
    try {
      for await (const update of this.#updates(ask, signal))
        if ('status' in update) return { artifacts: [], history: [], ...update, kind: 'task' }
    } catch (error) {
      if (error instanceof AgentError && error.isUnknownTask) return undefined
      throw error
    }
    throw new AgentError('its answer is no task')
  }

  async *#updates(ask: Ask, signal: AbortSignal, manner?: Manner): AsyncGenerator<Update> {
    const [url, init] = await this.#requestOf(ask, manner)
    const response = await sendOnce(this.#fetcher, url, plainRequestOf({ ...init, signal })).catch((error: unknown) =>
      Promise.reject(asFault(error)),
    )
    const { binding, version } = this.#via
    let charsMax = MESSAGE_BYTES_MAX
    // What looks like an error can be one step of the work, so it counts only as the agent's last word.
    let last: AgentError | undefined
    try {
      for await (const value of valuesIn(response, () => charsMax)) {
        const update = updateIn(value, binding === 'HTTP+JSON' && version === '0.3')
        if (update.taskId !== '') charsMax = TASK_STREAM_CHARS_MAX
        last = update.kind === 'unknown' ? errorLike(value) : undefined
        yield update
      }
    } catch (error) {
      // The path comes from the card, which may have been written for a proxy.
      if (error instanceof AgentError && error.isWrongPath) error.message += ` for the path ${new URL(url).pathname}`
      throw last ?? error
    }
    if (last !== undefined) throw last
  }

  /** Returns the request that the official client would send. */
  #requestOf(ask: Ask, manner: Manner | undefined): Promise<readonly [url: string, init: RequestInit]> {
    // The client appends paths to the URL as a text, so the query must come later.
    const [url = '', query] = this.#fetcher.url.split(/\?(.*)/s)
    const withQuery = (to: string): string => (query ? `${to}${to.includes('?') ? '&' : '?'}${query}` : to)
    const { binding, version, tenant } = this.#via
    const supportedInterfaces = [{ url, protocolBinding: binding, protocolVersion: version, tenant }]
    const card = AgentCard.fromJSON({ supportedInterfaces, capabilities: { streaming: true } })
    return new Promise((resolve, reject) => {
      // The client never gets an answer, and is then collected as garbage.
      const fetchImpl: typeof fetch = (to, init = {}) => new Promise(() => resolve([withQuery(String(to)), init]))
      const options = { fetchImpl, legacyCompat: { enabled: true } }
      const transports = [new JsonRpcTransportFactory(options), new RestTransportFactory(options)]
      new ClientFactory({ transports, clientConfig: { polling: manner !== 'wait' } })
        .createFromAgentCard(card)
        .then(ask)
        .catch(reject)
    })
  }
}
