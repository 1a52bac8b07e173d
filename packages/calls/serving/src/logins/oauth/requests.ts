/** Sends the requests of the official client to a provider, and puts its refusals into words that are fit for a caller. */
import type { FetchLike } from '@modelcontextprotocol/client'
import { reasonOf } from '@rollcall/client'
import { cutText, isProviderOutage, type JsonObject, objectAt, parseJson, parseJsonObject } from '@rollcall/protocol'
import { Fetcher, plainFetch, plainRequestOf, TIMEOUT_MS, textIn } from '@rollcall/upstream'
import type { ServedTarget } from '../../types.ts'

export type Server = Pick<ServedTarget, 'headers' | 'internalHost' | 'oauth' | 'timeoutMs'> & {
  readonly address: string
  /** The server may know itself only by this URL. */
  readonly listedUrl?: string | undefined
}

export class OAuthFault extends Error {
  /** Present if the provider has refused: its `error`, or else the status. Otherwise it may only be down. */
  readonly refusal: string | undefined

  constructor(message: string, refusal?: string) {
    super(message)
    this.refusal = refusal
  }
}

const ANSWER_CHARS_MAX = 1024 * 1024
const REASON_CHARS_MAX = 400

export const WITHOUT_RESOURCE = 'change the resource, or leave it out with login_parameters: { resource: "" }'

/** What the team of the service can do about a reason. The first that matches counts. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [
    /redirect.?(?:ur[il]|mismatch)|callback url|AADSTS50011\b/i,
    'register the redirect URI at the provider, and have the operator set http.dashboard_url',
  ],
  [/invalid_target|invalid_resource|AADSTS90100|'resource'|resource-binding/i, WITHOUT_RESOURCE],
  [
    /invalid_scope|\bscopes?\b|offline token/i,
    'name the right ones in scopes, or avoid offline_access with login_parameters: { scope: … }',
  ],
  [
    /consent|AADSTS(?:65001|90094)/i,
    'ask an admin of the provider to consent, or set login_parameters: { prompt: "" }',
  ],
  [/audience|service not found/i, 'name it with login_parameters: { audience: … }'],
  [
    /invalid_client|client.?(?:id|secret|credentials)|(?:unknown|unrecognized) client|AADSTS700016/i,
    'correct client_id and client_secret, if the service has them',
  ],
]

export const refusalText = (reason: string): string => {
  const [, remedy] = REMEDIES.find(([pattern]) => pattern.test(reason)) ?? []
  const shown = cutText(reason.replace(/\s+/g, ' '), REASON_CHARS_MAX)
  return `its provider has answered ${shown}${remedy ? `. The service's team can ${remedy}` : ''}`
}

/** GitHub can answer with a form. */
export const membersIn = (text: string): JsonObject =>
  /^\w+=\S*$/.test(text.trim())
    ? Object.fromEntries(new URLSearchParams(text.trim()))
    : (parseJsonObject(text) ?? objectAt([parseJson(text)].flat()[0]))

/** Quotes only the members that explain, because the others can be tokens. */
export const faultOf = (status: number, body: JsonObject): OAuthFault => {
  const code = textIn(body.error) ?? `HTTP ${status}`
  const said = textIn(body.error_description ?? body.message ?? body.errorSummary ?? objectAt(body, 'error').message)
  return new OAuthFault(
    refusalText(said ? `${code} (${said})` : code),
    isProviderOutage(status, code) ? undefined : code,
  )
}

/** Goes through the proxy like all requests of the watcher. The library decides which redirects to follow. */
export const fetchOf = ({ address, headers: owners, internalHost, timeoutMs = TIMEOUT_MS }: Server): FetchLike => {
  const fetcher = new Fetcher(address, { internalHost })
  return async (to, init = {}) => {
    const url = new URL(to)
    const headers = new Headers(url.origin === new URL(fetcher.url).origin ? owners : {})
    for (const [name, value] of new Headers(init.headers)) headers.set(name, value)
    const sent = { ...init, headers, body: init.body?.toString() ?? null, signal: AbortSignal.timeout(timeoutMs) }
    try {
      const response = await plainFetch(url, plainRequestOf(sent), await fetcher.route(url))
      let text = ''
      for await (const piece of response.text()) {
        text += piece
        if (text.length > ANSWER_CHARS_MAX) throw new Error('its answer is larger than 1 MiB')
      }
      return new Response(text || null, response)
    } catch (error) {
      // The library would take any other error for the absence of a document, and go on with guessed addresses.
      throw new TypeError(`${url.origin} does not answer: ${reasonOf(error)}`)
    }
  }
}

/** The library rejects a whole answer for one member that is null. */
export const withoutNulls = (body: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(body).filter(([, value]) => value !== null))

/** Errors of the library may quote a whole answer of the provider, which can have tokens. */
export const explained = async <T>(work: () => Promise<T>): Promise<T> => {
  try {
    return await work()
  } catch (error) {
    if (error instanceof OAuthFault) throw error
    const reason = reasonOf(error)
    const members: readonly unknown[] = Object(error).issues?.map(({ path }: { readonly path: unknown }) => path) ?? []
    if (!(error instanceof SyntaxError) && members.length === 0 && !reason.includes('Raw body'))
      throw new OAuthFault(cutText(reason, REASON_CHARS_MAX))
    throw new OAuthFault(
      `its provider has sent an answer that is not valid OAuth${members.length > 0 ? ` (see its ${members[0]})` : ''}`,
    )
  }
}
