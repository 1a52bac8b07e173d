/** A real OpenID provider on loopback. Everyone who enters a name is logged in. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { SignJWT } from 'jose'
import { npmPackage } from './npm-package.ts'

interface Provider {
  callback(): (request: IncomingMessage, response: ServerResponse) => void
  interactionDetails(request: IncomingMessage, response: ServerResponse): Promise<{ params: Record<string, string> }>
  interactionFinished(request: IncomingMessage, response: ServerResponse, result: object): Promise<void>
  Grant: new (
    of: object,
  ) => {
    addOIDCScope(scope: string): void
    addResourceScope(resource: string, scope: string): void
    save(): Promise<string>
  }
}

/** The pages that the package brings load fonts from another host. */
const FORM = `<!doctype html><title>Provider</title><link rel="icon" href="data:,"><form method="post">
<input name="user" aria-label="User"><button>Continue</button><button name="cancel">Cancel</button></form>`
const GROUPS: Readonly<Record<string, readonly string[]>> = { operator: ['staff', 'platform'], engineer: ['staff'] }
const SCOPE = 'registry'
const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })

const installed = await npmPackage('oidc-provider@9.17.0')
export const providerMissing = 'missing' in installed ? installed.missing : undefined

/** Listens at once, so that nodes can name the issuer. `open` then takes the URLs of these nodes. */
export const listenAsProvider = async () => {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const policy = { tokenSeconds: 600, hasRefreshTokens: false }
  const open = async (redirectUris: readonly string[]): Promise<void> => {
    if ('missing' in installed) throw new Error(installed.missing)
    const { Provider } = (await installed.load('oidc-provider')) as { Provider: new (...args: unknown[]) => Provider }
    const provider = new Provider(issuer, configuration(redirectUris, policy))
    const callback = provider.callback()
    server.on('request', (request, response) =>
      request.url?.startsWith('/interaction/') ? interact(provider, request, response) : callback(request, response),
    )
  }
  /** Signs with the key of the provider what it would not issue by itself. */
  const tokenFor = (aud: string, seconds: number): Promise<string> =>
    new SignJWT({ iss: issuer, sub: 'job', aud, groups: ['staff'], exp: Math.floor(Date.now() / 1_000) + seconds })
      .setProtectedHeader({ alg: 'RS256' })
      .sign(privateKey)
  return { issuer, policy, open, tokenFor, close: (): void => server.close().closeAllConnections() }
}

const configuration = (
  redirectUris: readonly string[],
  policy: { tokenSeconds: number; hasRefreshTokens: boolean },
) => ({
  clients: [
    {
      client_id: 'dashboard',
      token_endpoint_auth_method: 'none',
      redirect_uris: redirectUris,
      grant_types: ['authorization_code', 'refresh_token'],
    },
  ],
  jwks: { keys: [privateKey.export({ format: 'jwk' })] },
  cookies: { keys: ['only for tests'] },
  scopes: ['openid', 'offline_access', SCOPE],
  claims: { profile: ['name'] },
  ttl: {
    Interaction: 600,
    Session: 600,
    Grant: 600,
    IdToken: 600,
    RefreshToken: 600,
    AccessToken: () => policy.tokenSeconds,
  },
  findAccount: (_: unknown, sub: string) => ({ accountId: sub, claims: () => ({ sub, name: `The ${sub}` }) }),
  extraTokenClaims: (_: unknown, { accountId }: { accountId: string }) => ({ groups: GROUPS[accountId] ?? [] }),
  issueRefreshToken: () => policy.hasRefreshTokens,
  clientBasedCORS: (_: unknown, origin: string) => redirectUris.some((uri) => uri.startsWith(`${origin}/`)),
  renderError: (context: { body: unknown }, out: unknown) => Object.assign(context, { body: JSON.stringify(out) }),
  features: {
    devInteractions: { enabled: false },
    registration: { enabled: true },
    resourceIndicators: {
      getResourceServerInfo: (_: unknown, audience: string) => ({ scope: SCOPE, audience, accessTokenFormat: 'jwt' }),
    },
  },
})

const interact = async (provider: Provider, request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
  if (request.method === 'GET') return response.writeHead(200, { 'content-type': 'text/html' }).end(FORM)
  const form = new URLSearchParams(await text(request))
  const refusal = { error: 'access_denied', error_description: 'the user canceled' }
  if (form.has('cancel')) return provider.interactionFinished(request, response, refusal)
  const { client_id, scope = '', resource = '' } = (await provider.interactionDetails(request, response)).params
  const accountId = form.get('user')
  const grant = new provider.Grant({ accountId, clientId: client_id })
  grant.addOIDCScope(scope)
  grant.addResourceScope(resource, SCOPE)
  return provider.interactionFinished(request, response, {
    login: { accountId },
    consent: { grantId: await grant.save() },
  })
}
