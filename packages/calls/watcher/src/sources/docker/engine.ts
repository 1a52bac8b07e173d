/** The few requests to a Docker engine that a watcher needs. All of them only read. */
import { get, type IncomingMessage } from 'node:http'
import { get as getSecurely } from 'node:https'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import { type EngineAddress, engineAddress } from './address.ts'

/** Minor version of the API that this code was written for. Engines that do not offer it get their nearest. */
const API_MINOR = 44
const ANSWER_MS = 10_000
const ANSWER_BYTES_MAX = 64 * 2 ** 20
const EVENTS = ['create', 'start', 'kill', 'oom', 'die', 'destroy', 'pause', 'unpause', 'rename', 'health_status']
const NETWORK_EVENTS = ['connect', 'disconnect']

export class DockerEngine {
  readonly host: string
  /** What the environment sets in vain. */
  readonly warnings: readonly string[]
  readonly #address: EngineAddress
  #prefix = ''

  /** @throws UsageError for an address that needs SSH, and for certificates that cannot be read. */
  constructor(environment: Environment) {
    this.#address = engineAddress(environment)
    this.host = this.#address.host
    this.warnings = this.#address.warnings
  }

  /** Chooses the version of the API. The engine may have been upgraded since the last call. */
  async negotiate(signal: AbortSignal): Promise<void> {
    const answer = await this.#json('/version', signal)
    const minor = (member: string): number | undefined => {
      const digits = isJsonObject(answer) ? /^1\.(\d+)$/.exec(String(answer[member]))?.[1] : undefined
      return digits === undefined ? undefined : Number(digits)
    }
    const newest = minor('ApiVersion')
    this.#prefix =
      newest === undefined ? '' : `/v1.${Math.max(minor('MinAPIVersion') ?? 0, Math.min(newest, API_MINOR))}`
  }

  /** Returns host name and id of the engine, which outlive the container of a watcher. */
  async identity(signal: AbortSignal): Promise<{ readonly name: string; readonly id: string | undefined }> {
    const info = await this.#json(`${this.#prefix}/info`, signal)
    if (isJsonObject(info) && typeof info.Name === 'string' && info.Name !== '')
      return { name: info.Name, id: typeof info.ID === 'string' ? info.ID : undefined }
    throw new Error('the engine has no name')
  }

  async containers(signal: AbortSignal): Promise<readonly JsonObject[]> {
    const list = await this.#json(`${this.#prefix}/containers/json?all=1`, signal)
    if (Array.isArray(list) && list.every(isJsonObject)) return list
    throw new Error('the answer is not a list of containers')
  }

  /** Returns undefined for a container that was just removed. */
  async inspect(id: string, signal: AbortSignal): Promise<JsonObject | undefined> {
    try {
      const details = await this.#json(`${this.#prefix}/containers/${encodeURIComponent(id)}/json`, signal)
      return isJsonObject(details) ? details : undefined
    } catch (error) {
      if (error instanceof Error && error.cause === 404) return undefined
      throw error
    }
  }

  /** Resolves once subscribed. The stream has data whenever a container changes. */
  events(signal: AbortSignal): Promise<IncomingMessage> {
    const filters = JSON.stringify({ type: ['container', 'network'], event: [...EVENTS, ...NETWORK_EVENTS] })
    return this.#open(`${this.#prefix}/events?filters=${encodeURIComponent(filters)}`, signal)
  }

  async #json(path: string, signal: AbortSignal): Promise<Json> {
    const answer = await this.#open(path, signal)
    using _timer = setTimeout(() => answer.destroy(new Error('the answer does not end')), ANSWER_MS)
    const chunks: Buffer[] = []
    let bytes = 0
    for await (const chunk of answer) {
      bytes += chunk.length
      if (bytes > ANSWER_BYTES_MAX) throw new Error('the answer is too large')
      chunks.push(chunk)
    }
    return JSON.parse(Buffer.concat(chunks).toString())
  }

  #open(path: string, signal: AbortSignal): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const { options, basePath } = this.#address
      const send = options.protocol === 'https:' ? getSecurely : get
      const request = send({ ...options, path: basePath + path, signal, agent: false }, (answer) => {
        clearTimeout(timer)
        if (answer.statusCode === 200) return resolve(answer)
        request.destroy()
        reject(new Error(`${path.replace(/\?.*/, '')} answered ${answer.statusCode}`, { cause: answer.statusCode }))
      })
      const timer = setTimeout(() => request.destroy(new Error(`no answer within ${ANSWER_MS / 1000} s`)), ANSWER_MS)
      request.on('error', (error) => {
        clearTimeout(timer)
        reject(error)
      })
    })
  }
}
