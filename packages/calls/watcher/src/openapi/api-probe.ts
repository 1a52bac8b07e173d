/** Checks an HTTP API, and reads its tools from its OpenAPI document. */

import { hash } from 'node:crypto'
import { stat } from 'node:fs/promises'
import { asksForLogin, reasonOf } from '@rollcall/client'
import { readInputFile } from '@rollcall/identity/node'
import type { Api } from '@rollcall/serving/types'
import { dialable, fittingTools, type Identity, publishable, wholeBytes } from '@rollcall/upstream'
import { checkHttp } from '../probes/check.ts'
import { ANSWERS, failed, type ProbeRequest, probe, resultOfStatus, shown } from '../probes/requests.ts'
import { type CheckResult, type Detection, isAlive, type Probe, type ProbeOptions } from '../probes/types.ts'
import { EXCESS, FILE_LIMITS, FILE_MIB_MAX } from '../sources/file-limits.ts'
import type { OpenApi } from '../target.ts'

export interface ApiProbeOptions extends Omit<ProbeOptions, 'signal'> {
  /** The owner has chosen how the API is checked. */
  readonly hasOwnCheck: boolean
  /** The document should be read again. */
  onChange(): void
}

type Download = CheckResult & { readonly bytes?: Uint8Array }

/** The address of the document may be private, and the problem is published. */
const unread = (why: string): Detection => ({ ...ANSWERS, kind: 'http', problem: `its OpenAPI document ${why}` })

export class ApiProbe implements Probe {
  readonly #url: string
  readonly #openapi: OpenApi
  readonly #options: ApiProbeOptions
  #api: Api | undefined
  /** Parsing a large document takes seconds, so the same bytes are parsed once. */
  #parsed: { readonly digest: string; readonly detection: Detection } | undefined
  #hasFailed = false
  /** Its base URL has answered with something else than 404. */
  #hadPage = false
  #fileVersion: string | undefined

  constructor(url: string, openapi: OpenApi, options: ApiProbeOptions) {
    this.#url = url
    this.#openapi = openapi
    this.#options = options
  }

  /** As the last valid document describes it. */
  get api(): Api | undefined {
    return this.#api
  }

  async read(signal: AbortSignal, identity = this.#options.identity): Promise<Detection> {
    const health = await this.#health(signal)
    if (!isAlive(health)) return health
    const { document } = this.#openapi
    this.#fileVersion = await this.#versionOfFile()
    const found = 'file' in document ? await fromFile(document.file) : await this.#download(document, signal, identity)
    const detection = found instanceof Uint8Array ? await this.#parse(found) : found
    this.#hasFailed = detection.tools === undefined
    return { ...detection, problem: detection.problem && publishable(detection.problem, this.#options) }
  }

  async check(signal: AbortSignal): Promise<CheckResult> {
    const health = await this.#health(signal)
    const isOutdated = this.#hasFailed || this.#fileVersion !== (await this.#versionOfFile())
    if (isAlive(health) && isOutdated) this.#options.onChange()
    return health
  }

  async close(): Promise<void> {}

  /**
   * Most APIs have no page at their base URL, and answer 404 or 401 there. A proxy whose API is gone answers 502 or more, or 404 to
   * everything. As for a plain server, a 404 therefore passes only until something that had an answer gets it too.
   */
  async #health(signal: AbortSignal): Promise<CheckResult> {
    if (this.#options.hasOwnCheck) return ANSWERS
    const options = { ...this.#options, signal, follows: 'nothing' } as const
    const result = await probe(this.#url, options, checkHttp)
    const { status = isAlive(result) ? 200 : 500 } = result
    if (status >= 500) return result
    this.#hadPage ||= status !== 404
    if (status !== 404) return ANSWERS
    const { document } = this.#openapi
    // A document that is still served shows that the API has only lost a page.
    const isAsked = 'url' in document && this.#isOwn(document.url) && this.#api !== undefined
    const isLost = isAsked ? (await probe(document.url, options, checkDocument)).status === 404 : this.#hadPage
    return isLost ? result : ANSWERS
  }

  #isOwn(url: string): boolean {
    return new URL(dialable(url)).origin === new URL(dialable(this.#url)).origin
  }

  async #versionOfFile(): Promise<string | undefined> {
    const { document } = this.#openapi
    if (!('file' in document)) return undefined
    return stat(document.file).then(({ ino, size, mtimeMs }) => `${ino} ${size} ${mtimeMs}`, reasonOf)
  }

  async #download(
    { url, authorization }: Extract<OpenApi['document'], { url: string }>,
    signal: AbortSignal,
    identity: Identity | undefined,
  ): Promise<Uint8Array | Detection> {
    const isOwn = this.#isOwn(url)
    const options: ProbeOptions = {
      ...this.#options,
      signal,
      follows: 'same origin',
      identity: isOwn ? identity : undefined,
      headers: { ...(isOwn && this.#options.headers), ...(authorization && { authorization }) },
    }
    const result: Download = await probe(url, options, async (request): Promise<Download> => {
      const response = await request.fetch(request.url, { signal: request.signal })
      const { ok, status } = response
      if (ok) return { ...ANSWERS, bytes: await wholeBytes(response, FILE_LIMITS.fileBytesMax) }
      await response.body?.cancel()
      if (status < 400) return failed('unreachable', url, 'redirects to another origin; write its final URL')
      return asksForLogin(status) ? resultOfStatus(url, status) : failed('unreachable', url, `answered ${status}`)
    })
    if (result.bytes !== undefined) return result.bytes
    const why = result.cause.replace(`${shown(url)} `, '')
    if (result.outcome !== 'needs_login') return unread(why)
    if (isOwn) return { outcome: 'needs_login', kind: 'http', cause: `its OpenAPI document ${why}` }
    return unread(`${why}, and gets no headers at another origin; save it as a file`)
  }

  async #parse(bytes: Uint8Array): Promise<Detection> {
    const digest = hash('sha256', bytes)
    if (this.#parsed?.digest === digest) return this.#parsed.detection
    const { readDocument } = await import('./api-document.ts')
    const read = readDocument(bytes, this.#openapi)
    if (typeof read !== 'string') this.#api = read.api
    const detection = typeof read === 'string' ? unread(read) : described(read.api, read.notes)
    this.#parsed = { digest, detection }
    return detection
  }
}

/** A document can have megabytes, so it is fetched only if the server does not answer HEAD. */
const checkDocument = async (request: ProbeRequest): Promise<CheckResult> => {
  const { status } = await request.fetch(request.url, { method: 'HEAD', signal: request.signal })
  return status === 404 ? checkHttp(request) : ANSWERS
}

const described = ({ name, description, version, tools }: Api, notes: readonly string[]): Detection => ({
  ...ANSWERS,
  ...{ kind: 'http', name, description, version, notes },
  ...fittingTools(tools),
})

const fromFile = async (path: string): Promise<Uint8Array | Detection> => {
  try {
    const stats = await stat(path)
    if (!stats.isFile()) return unread('is not a regular file')
    return stats.size > FILE_LIMITS.fileBytesMax
      ? unread(`is ${EXCESS.fileBytesMax}`)
      : readInputFile(path, FILE_MIB_MAX)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return { ...unread(`cannot be read (${code})`), notes: [`openapi names the file ${path}`] }
  }
}
