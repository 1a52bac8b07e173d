/** Sends the requests of a public OAuth client to its issuer. */
import { proxiedFetch, reasonOf } from '@rollcall/client'
import { isLoopback, isProviderOutage, parseJsonObject, quoteText } from '@rollcall/protocol'
import { CommandError, EXIT } from '@rollcall/terminal'
import * as oauth from 'oauth4webapi'
import { LOCK_MS_MAX } from './lock.ts'
import type { IssuerClient, Tokens } from './login-file.ts'

const TIMEOUT_MS = LOCK_MS_MAX / 2
const ANSWER_BYTES_MAX = 1024 * 1024
/** A token is renewed this long before it expires, or after half its life if that is later. */
const RENEW_AHEAD_MS = 60_000
const LIFETIME_SECONDS_MAX = 365 * 86_400
const REASON_CHARS_MAX = 300

type RequestOptions = oauth.TokenEndpointRequestOptions & oauth.DiscoveryRequestOptions

export class Issuer {
  readonly server: oauth.AuthorizationServer
  readonly client: oauth.Client
  readonly authentication: oauth.ClientAuth
  readonly #own: IssuerClient
  readonly #signal: AbortSignal | undefined

  /** @param signal aborts this request and all later ones. @throws CommandError */
  static async discover(own: IssuerClient, signal?: AbortSignal): Promise<Issuer> {
    const server = await new Issuer(own, { issuer: own.issuer }, signal).ask(async (options) => {
      const url = new URL(own.issuer)
      return oauth.processDiscoveryResponse(url, await oauth.discoveryRequest(url, options))
    })
    return new Issuer(own, server, signal)
  }

  private constructor(own: IssuerClient, server: oauth.AuthorizationServer, signal: AbortSignal | undefined) {
    this.#own = own
    this.#signal = signal
    this.server = server
    this.client = { client_id: own.clientId }
    this.authentication = own.clientSecret ? oauth.ClientSecretPost(own.clientSecret) : oauth.None()
  }

  /** As for a node, only an issuer on this machine may do without TLS. */
  get allowsHttp(): boolean {
    const { protocol, hostname } = new URL(this.#own.issuer)
    return protocol === 'http:' && isLoopback(hostname.replace(/^\[|\]$/g, ''))
  }

  /** Runs one request of the library with a timeout. @throws CommandError, or the reason of the signal. */
  async ask<T>(request: (options: RequestOptions) => Promise<T>): Promise<T> {
    const { issuer, resource } = this.#own
    const late = new AbortController()
    using _timer = setTimeout(() => late.abort(new Error(`no answer within ${TIMEOUT_MS / 1_000} s`)), TIMEOUT_MS)
    const signal = AbortSignal.any([late.signal, ...(this.#signal ? [this.#signal] : [])])
    try {
      return await request({
        additionalParameters: resource === undefined ? {} : { resource },
        [oauth.allowInsecureRequests]: this.allowsHttp,
        [oauth.customFetch]: (url, { body, headers, method }) =>
          fetchWhole(url, { method, headers, body: body ?? null, redirect: 'manual' }, signal),
      })
    } catch (error) {
      this.#signal?.throwIfAborted()
      throw error instanceof CommandError ? error : failureOf(issuer, error)
    }
  }

  async refresh(refreshToken: string): Promise<Tokens> {
    const { server, client } = this
    const { issuer, resource, scope } = this.#own
    const additionalParameters = { ...(resource && { resource }), ...(scope && { scope }) }
    const answer = await this.ask(async (options) => {
      const response = await oauth.refreshTokenGrantRequest(server, client, this.authentication, refreshToken, {
        ...options,
        additionalParameters,
      })
      await rejectRefusal(issuer, response)
      return oauth.processRefreshTokenResponse(server, client, response)
    })
    return { ...this.tokensIn(answer), refreshToken: answer.refresh_token ?? refreshToken }
  }

  /** Returns false if the issuer offers no revocation. */
  async revoke(refreshToken: string): Promise<boolean> {
    const { server, client } = this
    if (server.revocation_endpoint === undefined) return false
    await this.ask(async (options) => {
      const hinted = { ...options, additionalParameters: { token_type_hint: 'refresh_token' } }
      const response = await oauth.revocationRequest(server, client, this.authentication, refreshToken, hinted)
      await oauth.processRevocationResponse(response)
    })
    return true
  }

  tokensIn(answer: oauth.TokenEndpointResponse): Tokens {
    const token = (this.#own.tokenKind === 'id' ? answer.id_token : undefined) ?? answer.access_token
    const { exp } = parseJsonObject(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) ?? {}
    const nowMs = Date.now()
    // `expires_in` holds even if this clock is behind, but it says nothing about an ID token that expires earlier.
    const leftMs = typeof exp === 'number' ? exp * 1_000 - nowMs : Number.POSITIVE_INFINITY
    const lifetimeMs = Math.min(leftMs, (answer.expires_in ?? LIFETIME_SECONDS_MAX) * 1_000)
    const expiresAtMs = nowMs + lifetimeMs
    const renewAtMs = expiresAtMs - Math.min(RENEW_AHEAD_MS, lifetimeMs / 2)
    return { token, refreshToken: answer.refresh_token, renewAtMs, expiresAtMs }
  }
}

/** Also reads the body, to limit its size. */
const fetchWhole = async (url: string, init: RequestInit, signal: AbortSignal): Promise<Response> => {
  try {
    const { body, status, headers } = await proxiedFetch(url, { ...init, signal })
    const chunks: Uint8Array[] = []
    let sizeBytes = 0
    const write = (chunk: Uint8Array): void => {
      chunks.push(chunk)
      sizeBytes += chunk.length
      if (sizeBytes > ANSWER_BYTES_MAX) throw new Error(`the answer exceeds ${ANSWER_BYTES_MAX} bytes`)
    }
    await body?.pipeTo(new WritableStream({ write }))
    return new Response(body && Buffer.concat(chunks), { status, headers })
  } catch (cause) {
    const message = `cannot reach the issuer at ${new URL(url).origin}: ${reasonOf(cause)}`
    throw new CommandError({ code: 'unreachable', exit: EXIT.unreachable, message, cause })
  }
}

export const loginFailed = (message: string, cause?: unknown): CommandError =>
  new CommandError({ code: 'login_failed', exit: EXIT.rejected, message, cause })

const isRefusal = (error: unknown): error is oauth.ResponseBodyError | oauth.AuthorizationResponseError =>
  error instanceof oauth.ResponseBodyError || error instanceof oauth.AuthorizationResponseError

/** Returns the code with which an issuer has refused, such as `invalid_grant`. */
export const errorCodeOf = (error: unknown): string | undefined =>
  error instanceof CommandError && isRefusal(error.cause) ? error.cause.error : undefined

export const EXPIRED = 'the request to log in has expired; run `rollcall login` again'

const failureOf = (issuer: string, error: unknown): CommandError => {
  if (!isRefusal(error)) {
    const { message, cause } = error instanceof Error ? error : new Error(String(error))
    const status = cause instanceof Response ? ` (status ${cause.status})` : ''
    return loginFailed(`cannot use the issuer ${issuer}: ${message}${status}`, error)
  }
  if (error.error === 'expired_token') return loginFailed(EXPIRED, error)
  const what = error.error === 'access_denied' ? `the login was denied at ${issuer}` : `${issuer} has refused`
  const reason = [error.error, error.error_description].filter(Boolean).join(': ')
  return loginFailed(`${what}: ${quoteText(reason, REASON_CHARS_MAX)}${remedyFor(reason)}`, error)
}

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/AADSTS(?:7000218|9002327)/, 'pass a client of the kind "mobile and desktop" as --client-id'],
  [/client.?secret/i, 'pass --client-secret, or a public client as --client-id'],
  [/redirect.?ur[il]/i, 'pass the port that the issuer knows as --port'],
  [/invalid_client|unauthorized_client/, 'pass a public client that allows this kind of login as --client-id'],
  [/invalid_scope/, 'the operator can correct access.login_scopes'],
  [/invalid_target|audience/i, 'the operator can correct access.dashboard_parameters'],
]

const remedyFor = (reason: string): string => {
  const [, remedy] = REMEDIES.find(([pattern]) => pattern.test(reason)) ?? []
  return remedy === undefined ? '' : `; ${remedy}`
}

/** The issuer will not renew this login, whatever its words for that are. */
export class RenewalRefused extends CommandError {}

/** A page without an error of OAuth can be that of a proxy or a hotel, and must not end the login. */
const rejectRefusal = async (issuer: string, response: Response): Promise<void> => {
  const { status } = response
  const { error, error_description: description } = parseJsonObject(await response.clone().text()) ?? {}
  const isPlain = status === 401 && !response.headers.get('content-type')?.includes('html')
  if (
    !(isPlain || /invalid_|grant|token|client|_required$/.test(String(error))) ||
    isProviderOutage(status, String(error))
  )
    return
  const reason = quoteText([error ?? `HTTP ${status}`, description].filter(Boolean).join(': '), REASON_CHARS_MAX)
  throw new RenewalRefused({ code: 'login_failed', exit: EXIT.rejected, message: `${issuer} has refused: ${reason}` })
}
