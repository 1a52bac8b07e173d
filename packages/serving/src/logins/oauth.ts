/** OAuth at the provider of one MCP server, by the official client. Loading that client is slow: import this on demand. */
import {
  type AuthorizationServerMetadata,
  auth,
  checkResourceAllowed,
  computeScopeUnion,
  discoverOAuthServerInfo,
  exchangeAuthorization,
  extractWWWAuthenticateParams,
  type FetchLike,
  type OAuthClientInformationMixed,
  type OAuthClientProvider,
  OAuthError,
  type OAuthTokens,
  RegistrationRejectedError,
  refreshAuthorization,
  validateAuthorizationResponseIssuer,
} from '@modelcontextprotocol/client'
import { reasonOf } from '@rollcall/client'
import { cutText, type ProviderAnswer, quoteText } from '@rollcall/protocol'
import { Fetcher, plainFetch, plainRequestOf, TIMEOUT_MS } from '@rollcall/upstream'
import type { ServedTarget } from '../types.ts'

export type Client = OAuthClientInformationMixed & { readonly issuer?: string }

/** Where and as which client tokens are asked for. It is saved with them, so that they never go to another issuer. */
interface Terms {
  readonly providerUrl: string
  readonly metadata: AuthorizationServerMetadata | undefined
  readonly client: Client
  readonly redirectUri: string
  readonly resource: string | undefined
  readonly scope: string | undefined
}

export interface Grant extends Terms {
  readonly accessToken: string
  readonly refreshToken: string | undefined
  readonly issuedAtMs: number
  readonly expiresAtMs: number | undefined
}

export interface Begun extends Terms {
  /** The page of the provider to which the person goes. */
  readonly url: string
  readonly verifier: string
}

/** Its message is fit for the caller. */
export class OAuthFault extends Error {
  /** The provider will never take this grant again. */
  readonly isFinal: boolean

  constructor(message: string, isFinal = false) {
    super(message)
    this.isFinal = isFinal
  }
}

export type Server = Pick<ServedTarget, 'headers' | 'internalHost' | 'oauth' | 'timeoutMs'> & {
  readonly address: string
  /** The server may know itself only by this URL. */
  readonly listedUrl?: string | undefined
}

interface Wish {
  readonly state: string
  readonly redirectUri: string
  /** Beyond those that the owner or the server name. */
  readonly scope: string | undefined
  /** One that has registered itself before. */
  readonly client: Client | undefined
}

const ANSWER_CHARS_MAX = 1024 * 1024
const FINAL_CODES: readonly string[] = ['invalid_grant', 'invalid_scope']
/** Final only for a client that has registered itself. The owner can correct the secret of a registered one. */
const CLIENT_CODES: readonly string[] = ['invalid_client', 'unauthorized_client']
const NO_CLIENT =
  "its provider does not let rollcall register as a client. The service's team must register one, and set client_id"

/** Goes through the proxy like all requests of the watcher. The library decides which redirects to follow. */
const fetchOf = ({ address, headers: owners, internalHost, timeoutMs = TIMEOUT_MS }: Server): FetchLike => {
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

/** Asks the server without a login. Its refusal names its metadata, and the scopes that it wants. */
const challengeOf = async (server: Server): Promise<ReturnType<typeof extractWWWAuthenticateParams>> => {
  const fetcher = new Fetcher(server.address, server)
  const headers = { accept: 'application/json, text/event-stream', 'content-type': 'application/json' }
  const signal = AbortSignal.timeout(server.timeoutMs ?? TIMEOUT_MS)
  const ask = async (init: RequestInit): Promise<Response> => {
    const response = await fetcher.send(fetcher.url, { ...init, headers, signal })
    await response.body?.cancel()
    return response
  }
  const posted = await ask({ method: 'POST', body: '{"jsonrpc":"2.0","id":0,"method":"tools/list"}' })
  // A server of revision 2024-11-05 takes only GET at its address.
  return extractWWWAuthenticateParams(posted.status === 405 ? await ask({}) : posted)
}

/** Returns true if a server refuses a request without a login, and names a provider. Never rejects. */
export const wantsOAuth = async (server: Server): Promise<boolean> => {
  try {
    const { resourceMetadataUrl, error } = await challengeOf(server)
    if (resourceMetadataUrl === undefined && error === undefined) return false
    const options = { ...(resourceMetadataUrl && { resourceMetadataUrl }), fetchFn: fetchOf(server) }
    return (await discoverOAuthServerInfo(server.address, options)).authorizationServerMetadata !== undefined
  } catch {
    return false
  }
}

/** Finds the provider, registers as its client if necessary, and returns where the person logs in. @throws OAuthFault */
export const beginOAuth = (server: Server, { state, redirectUri, ...wish }: Wish): Promise<Begun> =>
  explained(async () => {
    const { address, listedUrl, oauth } = server
    const found: { -readonly [Member in keyof Begun]?: Begun[Member] } = {}
    const provider: OAuthClientProvider = {
      redirectUrl: redirectUri,
      clientMetadata: {
        client_name: 'rollcall',
        redirect_uris: [redirectUri],
        grant_types: ['authorization_code', 'refresh_token'],
        response_types: ['code'],
      },
      state: () => state,
      clientInformation: (asked) => {
        found.client = oauth?.client ? { ...oauth.client, ...asked } : (wish.client as Client)
        return found.client
      },
      saveClientInformation: (client) => void Object.assign(found, { client }),
      saveDiscoveryState: ({ authorizationServerUrl: providerUrl, authorizationServerMetadata: metadata }) =>
        void Object.assign(found, { providerUrl, metadata }),
      saveResourceUrl: (resource) => void Object.assign(found, { resource }),
      saveCodeVerifier: (verifier) => void Object.assign(found, { verifier }),
      redirectToAuthorization: (url) =>
        void Object.assign(found, { url: url.href, scope: url.searchParams.get('scope') ?? undefined }),
      // Only the first half of the flow runs here.
      tokens: () => undefined,
      saveTokens: () => undefined,
      codeVerifier: () => found.verifier ?? '',
      ...(listedUrl && listedUrl !== address && { validateResourceURL: resourceAmong([address, listedUrl]) }),
    }
    const { resourceMetadataUrl, scope: asked } = await challengeOf(server)
    const scope = computeScopeUnion(oauth?.scope ?? asked, wish.scope)
    const options = { ...(resourceMetadataUrl && { resourceMetadataUrl }), ...(scope && { scope }) }
    await auth(provider, { ...options, serverUrl: address, fetchFn: fetchOf(server) })
    // A browser would run a `javascript:` URL in the dashboard.
    if (!/^https?:\/\//.test(found.url ?? ''))
      throw new OAuthFault('its provider names no http or https page for the login')
    return { ...found, redirectUri } as Begun
  })

const resourceAmong =
  (urls: readonly string[]): NonNullable<OAuthClientProvider['validateResourceURL']> =>
  async (_, named) => {
    if (named === undefined) return undefined
    if (urls.some((url) => checkResourceAllowed({ requestedResource: url, configuredResource: named })))
      return new URL(named)
    throw new OAuthFault(`it asks for a login that is meant for another server, ${quoteText(named)}`)
  }

/** @throws OAuthFault */
export const finishOAuth = (server: Server, begun: Begun, answer: ProviderAnswer, nowMs: number): Promise<Grant> =>
  explained(async () => {
    const { url: _, verifier: codeVerifier, ...terms } = begun
    const { metadata } = terms
    const iss = answer.iss === '' ? {} : { iss: answer.iss }
    // Not even the error of another issuer may be believed.
    validateAuthorizationResponseIssuer({
      iss: iss.iss,
      expectedIssuer: metadata?.issuer,
      issParameterSupported: metadata?.authorization_response_iss_parameter_supported === true,
    })
    if (answer.error !== '') throw new OAuthFault(`its provider has answered ${quoteText(answer.error, 300)}`)
    const tokens = await exchangeAuthorization(terms.providerUrl, {
      ...requestOf(server, terms),
      ...iss,
      authorizationCode: answer.code,
      codeVerifier,
      redirectUri: terms.redirectUri,
    })
    return grantOf(terms, tokens, nowMs)
  })

/** @throws OAuthFault */
export const renewOAuth = (server: Server, grant: Grant, nowMs: number): Promise<Grant> => {
  // The owner may have got a new secret for the same client.
  const own = server.oauth?.client
  const isOwn = own?.client_id === grant.client.client_id
  const terms = isOwn ? { ...grant, client: { ...grant.client, ...own } } : grant
  const request = { ...requestOf(server, terms), refreshToken: grant.refreshToken ?? '' }
  return explained(
    async () => grantOf(terms, await refreshAuthorization(grant.providerUrl, request), nowMs),
    isOwn ? FINAL_CODES : [...FINAL_CODES, ...CLIENT_CODES],
  )
}

const requestOf = (server: Server, { metadata, client, resource }: Terms) => ({
  ...(metadata && { metadata }),
  ...(resource && { resource }),
  clientInformation: client,
  // The owner's timeout is meant for checks. An answer that is dropped here may have the only refresh token that works.
  fetchFn: fetchOf({ ...server, timeoutMs: Math.max(server.timeoutMs ?? 0, TIMEOUT_MS) }),
})

const grantOf = (terms: Terms, tokens: OAuthTokens, nowMs: number): Grant => {
  if (!/^[!-~]+$/.test(tokens.access_token)) throw new OAuthFault('its provider has issued a token that fits no header')
  return {
    ...terms,
    accessToken: tokens.access_token,
    refreshToken: tokens.refresh_token,
    issuedAtMs: nowMs,
    expiresAtMs: tokens.expires_in ? nowMs + 1_000 * tokens.expires_in : undefined,
  }
}

/** Errors of the library may quote a whole answer of the provider, which can have tokens. */
const explained = async <T>(work: () => Promise<T>, finalCodes: readonly string[] = []): Promise<T> => {
  try {
    return await work()
  } catch (error) {
    if (error instanceof OAuthFault) throw error
    if (error instanceof RegistrationRejectedError) throw new OAuthFault(`${NO_CLIENT} (HTTP ${error.status})`)
    const reason = reasonOf(error)
    if (reason.includes('does not support dynamic client registration')) throw new OAuthFault(NO_CLIENT)
    if (error instanceof OAuthError) {
      const said = reason.includes('Raw body') ? (/^HTTP \d+/.exec(reason)?.[0] ?? 'no OAuth error') : reason
      throw new OAuthFault(
        `its provider has answered ${error.code} (${cutText(said, 200)})`,
        finalCodes.includes(error.code),
      )
    }
    const isUnreadable = error instanceof SyntaxError || (error instanceof Error && error.name === 'ZodError')
    throw new OAuthFault(
      isUnreadable ? 'its provider has sent an answer that is not valid OAuth' : cutText(reason, 300),
    )
  }
}
