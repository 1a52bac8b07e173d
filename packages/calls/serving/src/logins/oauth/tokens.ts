/** The second half of a login, and its renewals. */
import {
  type AddClientAuthentication,
  exchangeAuthorization,
  type FetchLike,
  type OAuthTokens,
  refreshAuthorization,
  validateAuthorizationResponseIssuer,
} from '@modelcontextprotocol/client'
import { isEntra, objectAt, type ProviderAnswer, quoteText } from '@rollcall/protocol'
import { TIMEOUT_MS } from '@rollcall/upstream'
import type { Begun, Terms } from './authorization.ts'
import {
  explained,
  faultOf,
  fetchOf,
  membersIn,
  OAuthFault,
  refusalText,
  type Server,
  WITHOUT_RESOURCE,
} from './requests.ts'

export interface Grant extends Terms {
  readonly accessToken: string
  readonly refreshToken: string | undefined
  readonly issuedAtMs: number
  readonly expiresAtMs: number | undefined
}

/** The provider has accepted the client, and refuses only the code. */
export const isAboutCode = ({ refusal = '' }: OAuthFault): boolean => /^invalid_grant$|_code$/.test(refusal)

/** @throws OAuthFault */
export const finishOAuth = (server: Server, begun: Begun, answer: ProviderAnswer, nowMs: number): Promise<Grant> =>
  explained(async () => {
    const { url: _, verifier: codeVerifier, ...terms } = begun
    const { metadata, providerUrl, redirectUri, client } = terms
    const iss = answer.iss === '' ? {} : { iss: answer.iss }
    // Not even the error of another issuer may be believed.
    validateAuthorizationResponseIssuer({
      iss: iss.iss,
      expectedIssuer: metadata?.issuer,
      issParameterSupported: metadata?.authorization_response_iss_parameter_supported === true,
    })
    if (answer.error !== '') throw new OAuthFault(refusalText(quoteText(answer.error, 400)))
    let first: OAuthFault | undefined
    // Many providers list several ways to send a secret, and take only the one that was chosen for this client.
    for (const secretAs of client.client_secret ? ([undefined, 'form', 'encoded_header'] as const) : [undefined]) {
      const request = {
        ...requestOf(server, { ...terms, secretAs }),
        ...iss,
        authorizationCode: answer.code,
        codeVerifier,
        redirectUri,
      }
      try {
        return grantOf({ ...terms, secretAs }, await exchangeAuthorization(providerUrl, request), nowMs)
      } catch (error) {
        if (!(error instanceof OAuthFault) || error.refusal === undefined) throw error
        // A first try that was refused for another reason than its client may have used the code up.
        if (isAboutCode(error)) throw first === undefined || isAboutClient(first) ? withAdvice(error, terms) : first
        first ??= error
      }
    }
    throw first
  })

/** Cognito gives no reason if it does not know the resource. */
const withAdvice = (fault: OAuthFault, { resource }: Terms): OAuthFault =>
  resource !== undefined && fault.message.endsWith('invalid_grant')
    ? new OAuthFault(
        `${fault.message}. If that happens again, the service's team can ${WITHOUT_RESOURCE}`,
        fault.refusal,
      )
    : fault

export const isAboutClient = ({ refusal = '', message }: OAuthFault): boolean =>
  /client|^HTTP 401$|^access_denied$/.test(refusal) || message.includes('client_secret')

/** @throws OAuthFault */
export const renewOAuth = (server: Server, grant: Grant, nowMs: number): Promise<Grant> => {
  // The owner may have got a new secret for the same client.
  const own = server.oauth?.client
  const terms = own?.client_id === grant.client.client_id ? { ...grant, client: { ...grant.client, ...own } } : grant
  // Entra needs the scopes again, and Salesforce refuses them.
  const repeatsScope = isEntra(grant.metadata?.authorization_endpoint) || server.oauth?.parameters?.scope !== undefined
  const request = {
    ...requestOf(server, terms),
    ...(repeatsScope && grant.scope && { scope: grant.scope }),
    refreshToken: grant.refreshToken ?? '',
  }
  return explained(async () => grantOf(terms, await refreshAuthorization(grant.providerUrl, request), nowMs))
}

type TokenRequest = Omit<Parameters<typeof refreshAuthorization>[1], 'refreshToken'>

const requestOf = (server: Server, terms: Terms): TokenRequest => ({
  ...(terms.metadata && { metadata: terms.metadata }),
  ...(terms.resource && { resource: terms.resource }),
  ...(terms.secretAs && { addClientAuthentication: secretSenderOf(terms) }),
  clientInformation: terms.client,
  // The owner's timeout is meant for checks. An answer that is dropped here may have the only refresh token that works.
  fetchFn: tokenFetchOf({ ...server, timeoutMs: Math.max(server.timeoutMs ?? 0, TIMEOUT_MS) }),
})

const secretSenderOf =
  ({ client: { client_id: id, client_secret: secret = '' }, secretAs }: Terms): AddClientAuthentication =>
  (headers, form) => {
    if (secretAs === 'encoded_header')
      return headers.set('authorization', `Basic ${btoa([id, secret].map(encodeURIComponent).join(':'))}`)
    form.set('client_id', id)
    form.set('client_secret', secret)
  }

/** Gives the library only the members that count, because it drops the tokens if any other has an unusual type. */
const tokenFetchOf =
  (server: Server): FetchLike =>
  async (url, init) => {
    const response = await fetchOf(server)(url, init)
    if (response.status >= 300 && response.status < 400) return response
    const body = membersIn(await response.text())
    // Slack has the token of a person below that of its bot.
    const { access_token, refresh_token, expires_in } =
      [body, objectAt(body, 'authed_user')].find((one) => one.access_token) ?? {}
    if (!response.ok || (body.error && !access_token)) throw faultOf(response.status, body)
    return Response.json({
      token_type: 'Bearer',
      access_token,
      refresh_token: refresh_token || undefined,
      expires_in: Number(expires_in) > 0 ? Number(expires_in) : undefined,
    })
  }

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
