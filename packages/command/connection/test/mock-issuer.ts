/** An OpenID Connect issuer on loopback at which ada is always logged in. It accepts each refresh token once. */
import { generateKeyPairSync, hash, randomUUID, sign } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

export const AUDIENCE = 'urn:rollcall:test'
export const DEVICE_GRANT = 'urn:ietf:params:oauth:grant-type:device_code'
type Fields = Readonly<Record<string, string>>

const { privateKey, publicKey } = generateKeyPairSync('ed25519')
const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

/** What a test reads and changes. */
class IssuerState {
  /** All requests except those for documents, with their path. */
  readonly requests: Fields[] = []
  readonly refreshTokens = new Set<string>()
  groups = ['staff']
  /** Replace those of its tokens. */
  claims: object = {}
  tokenSeconds = 600
  deviceSeconds = 600
  isOpaque = false
  isDown = false
  /** Replaces members of the discovery document. */
  metadata: object = {}
  /** OAuth errors by path, for its next requests. */
  errors: Record<string, string[]> = {}
  /** Called when a refresh token is spent. The answer waits for it. */
  onRefresh = async (): Promise<unknown> => undefined
}

export class MockIssuer extends IssuerState {
  url = ''
  close = (): void => undefined
  readonly #codes = new Map<string, Fields>()

  static async start(): Promise<MockIssuer> {
    const issuer = new MockIssuer()
    const server = createServer(async (request, response) => {
      if (issuer.isDown) return response.destroy()
      const { pathname: path, search } = new URL(request.url ?? '', issuer.url)
      const fields = Object.fromEntries(new URLSearchParams(search || (await text(request))))
      const body = await issuer.#answer({ ...fields, path }, response)
      if (response.headersSent) return response.end()
      return response
        .writeHead('error' in body ? 400 : 200, { 'content-type': 'application/json' })
        .end(JSON.stringify(body))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    issuer.close = () => server.close().closeAllConnections()
    issuer.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    return issuer
  }

  reset(): void {
    Object.assign(this, new IssuerState())
  }

  get refreshes(): readonly Fields[] {
    return this.requests.filter(({ grant_type }) => grant_type === 'refresh_token')
  }

  async #answer(asked: Fields, response: ServerResponse): Promise<object> {
    const { url } = this
    if (asked.path === '/keys') return { keys: [publicKey.export({ format: 'jwk' })] }
    if (asked.path.startsWith('/.well-known/'))
      return {
        ...{ issuer: url, jwks_uri: `${url}/keys`, id_token_signing_alg_values_supported: ['EdDSA'] },
        ...{ authorization_endpoint: `${url}/authorize`, device_authorization_endpoint: `${url}/device` },
        ...{ token_endpoint: `${url}/token`, revocation_endpoint: `${url}/revoke`, ...this.metadata },
      }
    this.requests.push(asked)
    const [error, code] = [this.errors[asked.path]?.shift(), randomUUID()]
    this.#codes.set(code, asked)
    if (asked.path === '/authorize') {
      const answer = new URLSearchParams({ state: asked.state, ...(error ? { error } : { code }) })
      return response.writeHead(302, { location: `${asked.redirect_uri}?${answer}` })
    }
    if (error !== undefined) return { error, error_description: 'as the test wants' }
    if (asked.path === '/revoke') return { revoked: this.refreshTokens.delete(asked.token) }
    if (asked.path !== '/device') return this.#grant(asked)
    const times = { interval: 0.001, expires_in: this.deviceSeconds }
    return { device_code: code, user_code: 'WXYZ-1234', verification_uri: `${url}/verify`, ...times }
  }

  async #grant(asked: Fields): Promise<object> {
    if (asked.grant_type === 'refresh_token') {
      if (!this.refreshTokens.delete(asked.refresh_token)) return { error: 'invalid_grant' }
      await this.onRefresh()
      return this.#tokens(asked)
    }
    const begun = this.#codes.get(asked.code ?? asked.device_code)
    const isProven = begun?.code_challenge === hash('sha256', asked.code_verifier ?? '', 'base64url')
    return isProven && begun.redirect_uri === asked.redirect_uri ? this.#tokens(begun) : { error: 'invalid_grant' }
  }

  #tokens({ client_id, nonce }: Fields): object {
    const [iat, refresh_token] = [Math.floor(Date.now() / 1_000), randomUUID()]
    const claims = {
      iss: this.url,
      sub: '1815',
      iat,
      exp: iat + this.tokenSeconds,
      groups: this.groups,
      jti: randomUUID(),
      ...this.claims,
    }
    const signed = (more: object): string => {
      const input = `${encoded({ alg: 'EdDSA' })}.${encoded({ ...claims, ...more })}`
      return `${input}.${sign(null, Buffer.from(input), privateKey).toString('base64url')}`
    }
    this.refreshTokens.add(refresh_token)
    return {
      ...{ token_type: 'Bearer', refresh_token, expires_in: this.isOpaque ? 86_400 : this.tokenSeconds },
      access_token: this.isOpaque ? 'opaque' : signed({ aud: AUDIENCE, preferred_username: 'ada' }),
      id_token: signed({ aud: client_id, nonce, preferred_username: 'ada' }),
    }
  }
}
