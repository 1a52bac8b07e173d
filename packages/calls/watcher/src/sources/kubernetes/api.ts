/** The two requests to the API server of Kubernetes that a watcher needs. Both only read. */
import type { IncomingMessage } from 'node:http'
import { cutText, type JsonObject, parseJsonObject } from '@rollcall/protocol'
import { DIRECT, routeTo, sendRequest } from '@rollcall/upstream'
import { type Environment, UsageError } from '../../input.ts'
import { objectIn, objectsIn } from '../keys.ts'
import { contentOf, findKubeconfig, type Kubeconfig } from './kubeconfig.ts'
import { type Credentials, Login } from './login.ts'

const GROUPS = { services: '/api/v1', endpointslices: '/apis/discovery.k8s.io/v1' } as const
export type Resource = keyof typeof GROUPS

export interface Page {
  readonly items: readonly JsonObject[]
  /** A watch from this version misses nothing. */
  readonly version: string
  /** Asks for the next page. Empty on the last. */
  readonly next: string
}

/** The API server has refused a request, or has ended a watch with an error. */
export class StatusError extends Error {
  readonly status: number

  constructor(status: number, { message }: JsonObject, via = '') {
    super(`it answered ${status}${message ? `: ${cutText(String(message), 300)}` : ''}${via}`)
    this.status = status
  }
}

const PAGE_ITEMS = 250
/** A connection can break in silence, so the server ends each watch after this time, and one that it does not end is dead. */
const WATCH_SECONDS = 120
const SILENCE_MS = 30_000
const TEXT_CHARS_MAX = 64 * 2 ** 20

export class KubernetesApi {
  /** The server, and the namespace if there is one. */
  readonly name: string
  readonly #config: Kubeconfig
  readonly #environment: Environment
  readonly #login: Login
  readonly #namespace: string

  /** @param namespace undefined for all. @throws UsageError */
  constructor(environment: Environment, namespace: string | undefined) {
    if (namespace !== undefined && !/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/.test(namespace))
      throw new UsageError('invalid namespace: expected one name of lowercase letters, digits and hyphens')
    this.#config = findKubeconfig(environment)
    this.#environment = environment
    this.#login = new Login(this.#config.user, environment)
    this.#namespace = namespace === undefined ? '' : `/namespaces/${namespace}`
    const { origin, pathname } = this.#config.server
    this.name = origin + pathname.replace(/\/$/, '') + this.#namespace
  }

  async list(resource: Resource, next: string, signal: AbortSignal, limit = PAGE_ITEMS): Promise<Page> {
    const answer = await this.#open(resource, { limit: String(limit), continue: next }, SILENCE_MS, signal)
    const { items, metadata } = await objectOf(answer)
    const { resourceVersion: version, continue: further = '' } = objectIn(metadata)
    // The answer of a proxy or a login page must not pass for an empty cluster.
    if (typeof version !== 'string') throw new Error(`the answer is no list of ${resource}`)
    return { items: objectsIn(items), version, next: String(further) }
  }

  /** Yields the events after this version, until the server ends the watch. */
  async *watch(resource: Resource, version: string, signal: AbortSignal): AsyncGenerator<JsonObject> {
    const query = {
      watch: '1',
      resourceVersion: version,
      allowWatchBookmarks: 'true',
      timeoutSeconds: `${WATCH_SECONDS}`,
    }
    for await (const line of linesOf(await this.#open(resource, query, WATCH_SECONDS * 1_000 + SILENCE_MS, signal))) {
      const event = parseJsonObject(line)
      if (event === undefined) throw new Error('an event is no JSON object')
      if (event.type === 'ERROR') throw new StatusError(Number(objectIn(event.object).code), objectIn(event.object))
      yield event
    }
  }

  async #open(
    resource: Resource,
    query: Record<string, string>,
    idleMs: number,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    const { server, cluster, isInternal } = this.#config
    const url = new URL(server)
    url.pathname = `${url.pathname.replace(/\/$/, '')}${GROUPS[resource]}${this.#namespace}/${resource}`
    url.search = String(new URLSearchParams(query))
    const isSecure = url.protocol === 'https:'
    // kubectl sends no credentials without TLS either.
    const { token, cert, key }: Partial<Credentials> = isSecure ? await this.#login.credentials(signal) : {}
    const servername = cluster.members['tls-server-name']
    const route = isInternal ? DIRECT : await routeTo(url, this.#environment)
    const answer = await sendRequest(url, {
      route,
      headers: { accept: 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
      tls: {
        ca: contentOf(cluster, 'certificate-authority'),
        cert,
        key,
        rejectUnauthorized: !/^true$/i.test(String(cluster.members['insecure-skip-tls-verify'])),
        ...(servername ? { servername: String(servername) } : {}),
      },
      idleMs,
      signal,
    })
    if (answer.statusCode === 200) return answer
    if (answer.statusCode === 401) this.#login.forget()
    throw new StatusError(answer.statusCode ?? 0, await objectOf(answer), route.via)
  }
}

/** Returns an empty object for anything that is none. */
const objectOf = async (answer: IncomingMessage): Promise<JsonObject> => {
  let text = ''
  for await (const chunk of answer.setEncoding('utf8')) text = joined(text, chunk)
  return parseJsonObject(text) ?? {}
}

async function* linesOf(answer: IncomingMessage): AsyncGenerator<string> {
  let start = ''
  for await (const chunk of answer.setEncoding('utf8')) {
    const [first = '', ...others] = (chunk as string).split('\n')
    const lines = [joined(start, first), ...others]
    start = lines.pop() ?? ''
    yield* lines.filter((line) => line !== '')
  }
}

const joined = (text: string, more: string): string => {
  if (text.length > TEXT_CHARS_MAX) throw new Error('the answer is too large')
  return text + more
}
