/** Finds the provider of a server, and checks that both are who they say they are (RFC 9728, RFC 8414). */
import {
  type AuthorizationServerMetadata,
  checkResourceAllowed,
  discoverAuthorizationServerMetadata,
  discoverOAuthProtectedResourceMetadata,
  type FetchLike,
  type OAuthProtectedResourceMetadata,
} from '@modelcontextprotocol/client'
import { isEntra, parseJsonObject, quoteText } from '@rollcall/protocol'
import { Fetcher, TIMEOUT_MS } from '@rollcall/upstream'
import { explained, fetchOf, OAuthFault, type Server, withoutNulls } from './requests.ts'

export interface Provider {
  readonly providerUrl: string
  /** Undefined for a server of revision 2025-03-26 that has its endpoints at fixed paths. */
  readonly metadata: AuthorizationServerMetadata | undefined
  readonly resource: string | undefined
  /** Those that the owner or the server name. */
  readonly scope: string | undefined
}

interface Challenge {
  readonly isRefusal: boolean
  /** Returns all values of a parameter of `WWW-Authenticate`. */
  valuesOf(name: string): readonly string[]
}

const URL_CHARS_MAX = 200
const NAMED_PLACES_MAX = 3

/** Asks the server without a login. Its refusal names its metadata, and the scopes that it wants. */
const challengeOf = async (server: Server): Promise<Challenge> => {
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
  const answer = posted.status === 405 ? await ask({}) : posted
  const pairs = [
    ...(answer.headers.get('www-authenticate') ?? '').matchAll(/\b(\w{1,32}) *= *(?:"([^"]*)"|'([^']*)'|([^\s,]+))/g),
  ]
  return {
    isRefusal: answer.status === 401 || pairs.length > 0,
    valuesOf: (name) => pairs.flatMap(([, key, ...values]) => (key?.toLowerCase() === name && values.join('')) || []),
  }
}

/** A web application answers every path with its page, which must count as "not here". GitLab has its resource in a list. */
const documentFetchOf = (server: Server): FetchLike => {
  const fetch = fetchOf(server)
  return async (url, init) => {
    const response = await fetch(url, init)
    if (!response.ok) return response
    const body = parseJsonObject(await response.text())
    if (body === undefined || (body.issuer ?? body.resource) === undefined) return new Response(null, { status: 404 })
    const resources = [body.resource].flat()
    return Response.json({
      ...withoutNulls(body),
      resource: resources.find((one) => isResourceOf(server, String(one))) ?? resources[0],
    })
  }
}

const isResourceOf = ({ address, listedUrl = address }: Server, resource: string): boolean =>
  URL.canParse(resource) &&
  [address, listedUrl].some(
    (url) => URL.canParse(url) && checkResourceAllowed({ requestedResource: url, configuredResource: resource }),
  )

/** Tries the places that the challenge names, and then the well-known ones. */
const descriptionOf = async (
  server: Server,
  challenge: Challenge,
): Promise<OAuthProtectedResourceMetadata | undefined> => {
  const named = challenge
    .valuesOf('resource_metadata')
    .filter((url) => URL.canParse(url))
    .slice(0, NAMED_PLACES_MAX)
  for (const options of [...named.map((resourceMetadataUrl) => ({ resourceMetadataUrl })), {}]) {
    const found = await discoverOAuthProtectedResourceMetadata(server.address, options, documentFetchOf(server)).catch(
      (error: unknown) => (error instanceof TypeError ? Promise.reject(error) : undefined),
    )
    if (found !== undefined) return found
  }
  return undefined
}

const metadataAt = (server: Server, url: string): Promise<AuthorizationServerMetadata | undefined> =>
  discoverAuthorizationServerMetadata(url, { fetchFn: documentFetchOf(server), skipIssuerValidation: true })

/** Says whether a server wants a login for everything, or has a provider although it answers without one. Never rejects. */
export const wantsOAuth = async (server: Server): Promise<'shared' | 'optional' | undefined> => {
  try {
    const challenge = await challengeOf(server)
    const description = await descriptionOf(server, challenge)
    const [named] = description?.authorization_servers ?? []
    if (!challenge.isRefusal)
      return named !== undefined && isResourceOf(server, description?.resource ?? '') ? 'optional' : undefined
    return (await metadataAt(server, named ?? new URL('/', server.address).href)) && 'shared'
  } catch {
    return undefined
  }
}

/** @throws OAuthFault */
export const findProvider = (server: Server): Promise<Provider> =>
  explained(async () => {
    const { address, oauth } = server
    const challenge = await challengeOf(server)
    const description = await descriptionOf(server, challenge)
    const named = description?.authorization_servers ?? []
    let providerUrl = named.find((url) => url === oauth?.issuer) ?? named[0] ?? new URL('/', address).href
    let metadata = await metadataAt(server, providerUrl)
    if (oauth?.issuer !== undefined && (metadata === undefined || onlyClaims(oauth.issuer, metadata, providerUrl))) {
      providerUrl = oauth.issuer
      metadata = await metadataAt(server, providerUrl)
      if (metadata === undefined) throw new OAuthFault(`found no metadata of its provider at the issuer ${providerUrl}`)
    }
    if (metadata !== undefined) requireIssuer(metadata.issuer, providerUrl, oauth?.issuer)
    const scope = oauth?.scope ?? challenge.valuesOf('scope')[0] ?? description?.scopes_supported?.join(' ')
    return { providerUrl, metadata, scope, resource: resourceOf(server, description?.resource, metadata) }
  })

/** Any document can name the owner's issuer. One from elsewhere is believed only if codes and secrets go to that issuer's host. */
const onlyClaims = (issuer: string, metadata: AuthorizationServerMetadata, foundAt: string): boolean =>
  metadata.issuer === issuer &&
  [foundAt, metadata.token_endpoint].every((url) => new URL(url).origin !== new URL(issuer).origin)

const requireIssuer = (claimed: string, providerUrl: string, chosen: string | undefined): void => {
  // `https://host` and `https://host/` are one URL.
  const accepted =
    chosen === undefined ? [providerUrl, providerUrl.replace(/\/$/, ''), new URL(providerUrl).href] : [chosen]
  if (accepted.includes(claimed)) return
  const [actual, expected] = [claimed, chosen ?? providerUrl].map((url) => quoteText(url, URL_CHARS_MAX))
  throw new OAuthFault(
    `its provider calls itself ${actual}, and not ${expected}. If that is right, the service's team can set issuer: ${actual}`,
  )
}

const resourceOf = (
  server: Server,
  named: string | undefined,
  metadata: AuthorizationServerMetadata | undefined,
): string | undefined => {
  const { parameters, scope } = server.oauth ?? {}
  if (parameters?.resource !== undefined) return parameters.resource || undefined
  // Entra takes the audience from the scopes, and refuses most resources. A server must not choose those scopes unchecked.
  if (isEntra(metadata?.authorization_endpoint) && scope !== undefined) return undefined
  if (named === undefined || isResourceOf(server, named)) return named
  const shown = quoteText(named, URL_CHARS_MAX)
  throw new OAuthFault(
    `it asks for a login that is meant for another server, ${shown}. If that is right, the service's team can set login_parameters: { resource: ${shown} }`,
  )
}
