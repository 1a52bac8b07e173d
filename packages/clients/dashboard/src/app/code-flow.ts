/** Logs in at the issuer by the authorization code flow with PKCE. The node sees only the resulting token. */

import type { TokenEndpointResponse } from 'oauth4webapi'
import { NODE_URL } from './base.ts'
import { type Attempt, type Credentials, store, stored } from './credentials.ts'

export interface Provider {
  readonly issuer: string
  readonly authorization_endpoint?: string
  readonly token_endpoint?: string
  readonly client_id: string
  readonly scopes: readonly string[]
  readonly parameters: Readonly<Record<string, string>>
  readonly token: 'access' | 'id'
}

const REDIRECT_URI = `${NODE_URL}/login`
const TIMEOUT_MS = 15_000

const prepare = async (provider: Provider) => {
  const { issuer, authorization_endpoint, token_endpoint, client_id, parameters } = provider
  if (authorization_endpoint === undefined || token_endpoint === undefined)
    throw new Error(`This node cannot reach ${issuer}. Its log has the reason.`)
  const oauth = await import('oauth4webapi')
  // The ID token comes directly from the issuer, so its signature is not checked here.
  const algorithms = ['RS', 'PS', 'ES'].flatMap((family) => [256, 384, 512].map((bits) => family + bits))
  const server = {
    issuer,
    authorization_endpoint,
    token_endpoint,
    id_token_signing_alg_values_supported: [...algorithms, 'EdDSA', 'Ed25519'],
  }
  const options = {
    // A node accepts http: only for an issuer on its own machine.
    [oauth.allowInsecureRequests]: issuer.startsWith('http:'),
    signal: AbortSignal.timeout(TIMEOUT_MS),
    additionalParameters: parameters.resource === undefined ? {} : { resource: parameters.resource },
  }
  return { oauth, server, client: { client_id }, options }
}

/** Leaves the page for that of the issuer. */
export const beginLogin = async (provider: Provider, next: string): Promise<void> => {
  if (!isSecureContext) throw new Error('Browsers allow this login only over HTTPS and on localhost.')
  const { oauth, server } = await prepare(provider)
  const [state, nonce] = [oauth.generateRandomState(), oauth.generateRandomNonce()]
  const verifier = oauth.generateRandomCodeVerifier()
  store('attempt', { state, nonce, verifier, next })
  const url = new URL(server.authorization_endpoint)
  const parameters = {
    ...(stored('hasLoggedOut') && { prompt: 'login' }),
    ...provider.parameters,
    response_type: 'code',
    client_id: provider.client_id,
    redirect_uri: REDIRECT_URI,
    scope: provider.scopes.join(' '),
    code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    state,
    nonce,
  }
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value)
  location.assign(url)
}

/** Exchanges the code in the answer of the issuer. @throws Error with a sentence for the user. */
export const completeLogin = async (provider: Provider, attempt: Attempt, answer: URL): Promise<Credentials> => {
  const { oauth, server, client, options } = await prepare(provider)
  try {
    const code = oauth.validateAuthResponse(server, client, answer, attempt.state)
    const sent = [server, client, oauth.None(), code, REDIRECT_URI, attempt.verifier, options] as const
    const response = await oauth.authorizationCodeGrantRequest(...sent)
    const tokens = await oauth.processAuthorizationCodeResponse(server, client, response, {
      expectedNonce: attempt.nonce,
    })
    const claims = oauth.getValidatedIdTokenClaims(tokens)
    const name = [claims?.name, claims?.preferred_username, claims?.email].find((text) => typeof text === 'string')
    return { token: tokenIn(tokens, provider), refreshToken: tokens.refresh_token, name }
  } catch (error) {
    throw new Error(`The login failed: ${causeOf(error, provider)}`)
  }
}

/** Returns new credentials, or undefined if the issuer gives none. */
export const renew = async (provider: Provider, old: Credentials): Promise<Credentials | undefined> => {
  if (old.refreshToken === undefined) return undefined
  try {
    const { oauth, server, client, options } = await prepare(provider)
    const response = await oauth.refreshTokenGrantRequest(server, client, oauth.None(), old.refreshToken, options)
    const tokens = await oauth.processRefreshTokenResponse(server, client, response)
    return { ...old, token: tokenIn(tokens, provider), refreshToken: tokens.refresh_token ?? old.refreshToken }
  } catch {
    // The old token works until it expires. The page then asks for a login.
    return undefined
  }
}

const tokenIn = ({ access_token, id_token }: TokenEndpointResponse, provider: Provider): string =>
  provider.token === 'id' && id_token !== undefined ? id_token : access_token

const causeOf = (error: unknown, { issuer }: Provider): string => {
  if (error instanceof TypeError) return `${issuer} does not answer, or does not allow the origin ${location.origin}.`
  const { error_description, error: code, message } = error as Readonly<Record<string, string | undefined>>
  return `${error_description ?? code ?? message}`
}
