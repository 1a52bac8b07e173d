/** The first half of a login: the client, and the page to which the person goes. */
import {
  computeScopeUnion,
  type FetchLike,
  type OAuthClientInformationMixed,
  RegistrationRejectedError,
  registerClient,
  resolveClientMetadata,
  startAuthorization,
} from '@modelcontextprotocol/client'
import { clientDocumentOf, isEntra, lastingLogin, loginClientOf } from '@rollcall/protocol'
import type { Provider } from './discovery.ts'
import { explained, faultOf, fetchOf, membersIn, OAuthFault, type Server, withoutNulls } from './requests.ts'

export type Client = OAuthClientInformationMixed & { readonly issuer?: string }

/** Where and as which client tokens are asked for. It is saved with them, so that they never go to another issuer. */
export interface Terms extends Provider {
  readonly client: Client
  readonly redirectUri: string
  /** How the provider wants the secret of the client, if that is not as its metadata says. */
  readonly secretAs?: 'form' | 'encoded_header' | undefined
}

export interface Begun extends Terms {
  /** The page of the provider to which the person goes. */
  readonly url: string
  readonly verifier: string
}

interface LoginInit {
  readonly state: string
  readonly redirectUri: string
  /** Further scopes, for which the server has refused a call. */
  readonly scope: string | undefined
  /** One that has registered itself before. */
  readonly client: Client | undefined
}

/** Registers as a client if necessary, and returns where the person logs in. @throws OAuthFault */
export const beginOAuth = (server: Server, provider: Provider, init: LoginInit): Promise<Begun> =>
  explained(async () => {
    const [{ providerUrl, metadata, resource }, { state, redirectUri }] = [provider, init]
    // Without a resource, Entra would give the server a token for any API whose scope it names.
    const mayAdd =
      resource !== undefined || server.oauth?.scope === undefined || !isEntra(metadata?.authorization_endpoint)
    const asked = computeScopeUnion(provider.scope, mayAdd ? init.scope : undefined) ?? ''
    const offersOffline = asked !== '' && metadata?.scopes_supported?.includes('offline_access') === true
    const wanted = computeScopeUnion(asked, offersOffline ? 'offline_access' : undefined) ?? ''
    const parameters = { ...lastingLogin(metadata?.authorization_endpoint, wanted), ...server.oauth?.parameters }
    const scope = parameters.scope || undefined
    const client = await clientAt(server, { ...provider, scope }, init)
    const { authorizationUrl: url, codeVerifier: verifier } = await startAuthorization(providerUrl, {
      ...(metadata && { metadata }),
      ...(scope && { scope }),
      ...(resource && { resource }),
      clientInformation: client,
      redirectUrl: redirectUri,
      state,
    })
    // A browser would run a `javascript:` URL in the dashboard.
    if (!/^https?:$/.test(url.protocol)) throw new OAuthFault('its provider names no http or https page for the login')
    for (const [name, value] of Object.entries(parameters))
      if (value === '') url.searchParams.delete(name)
      else url.searchParams.set(name, value)
    return { ...provider, scope, client, redirectUri, url: url.href, verifier }
  })

/** Registering comes before the document, which a provider can fetch only from a dashboard on the internet. */
const clientAt = async (
  server: Server,
  { providerUrl, metadata, scope }: Provider,
  { client, redirectUri }: LoginInit,
): Promise<Client> => {
  const issuer = metadata?.issuer ?? providerUrl
  if (server.oauth?.client !== undefined) return { ...server.oauth.client, issuer }
  if (client?.issuer === issuer) return client
  const withoutRegistration = (why: string): Client => {
    if (metadata?.client_id_metadata_document_supported === true && redirectUri.startsWith('https:'))
      return { client_id: clientDocumentOf(redirectUri), issuer, token_endpoint_auth_method: 'none' } as Client
    const also = metadata === undefined ? ', and issuer, because no metadata of a provider was found' : ''
    throw new OAuthFault(
      `its provider does not let rollcall register as a client. The service's team must register one with the redirect URI ${redirectUri}, and set client_id${also}${why}`,
    )
  }
  if (metadata !== undefined && metadata.registration_endpoint === undefined) return withoutRegistration('')
  const clientMetadata = resolveClientMetadata({ redirectUrl: redirectUri, clientMetadata: loginClientOf(redirectUri) })
  const fetchFn: FetchLike = async (url, init) => {
    const response = await fetchOf(server)(url, init)
    return response.ok
      ? Response.json({ redirect_uris: [redirectUri], ...withoutNulls(membersIn(await response.text())) })
      : response
  }
  try {
    return {
      ...(await registerClient(providerUrl, {
        ...(metadata && { metadata }),
        ...(scope && { scope }),
        clientMetadata,
        fetchFn,
      })),
      issuer,
    }
  } catch (error) {
    if (!(error instanceof RegistrationRejectedError)) throw error
    const fault = faultOf(error.status, membersIn(error.body))
    if (fault.refusal === undefined) throw fault
    return withoutRegistration(`; ${fault.message}`)
  }
}
