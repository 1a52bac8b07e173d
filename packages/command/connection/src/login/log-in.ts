/** Gets tokens from the issuer of the registries in use, and saves them once a node has accepted them. */
import { RollcallClient, systemClock } from '@rollcall/client'
import { isEntra, isJsonObject, isOkta, type JsonObject, lastingLogin } from '@rollcall/protocol'
import { CommandError, type Terminal } from '@rollcall/terminal'
import { getValidatedIdTokenClaims, type TokenEndpointResponse } from 'oauth4webapi'
import type { Connection } from '../connection.ts'
import { Issuer, loginFailed } from '../credentials/issuer.ts'
import { withLock } from '../credentials/lock.ts'
import { loginFileOf, readLogins, type SavedLogin, writeLogins } from '../credentials/login-file.ts'
import type { Attempt } from './attempt.ts'
import { browserCommand } from './browser.ts'
import { codeFlow } from './code-flow.ts'
import { deviceFlow, requestDeviceCode } from './device-flow.ts'
import { providerOf } from './provider.ts'

export interface LoginOptions {
  readonly device?: true
  readonly clientId?: string
  readonly clientSecret?: string
  readonly port?: number
}

const OPAQUE = '. If only the issuer can verify its access tokens, the operator must set access.dashboard_token = "id"'

/** Returns the saved login, and the `caller` of `GET /v1/login` for it. */
export const logIn = async (
  terminal: Terminal,
  connection: Connection,
  options: LoginOptions,
  signal: AbortSignal,
): Promise<{ readonly login: SavedLogin; readonly caller: JsonObject }> => {
  const { urls } = connection.registries
  const nodes = connection.optionsWithoutToken(urls)
  const provider = await providerOf(new RollcallClient(nodes), options.clientId?.trim(), signal)
  const client = { ...provider.client, clientSecret: options.clientSecret?.trim() || undefined }
  const issuer = await Issuer.discover(client, signal)
  const [page, { scope = '', ...chosen }] = [issuer.server.authorization_endpoint, provider.parameters]
  const parameters = Object.fromEntries(
    Object.entries({ ...lastingLogin(page, scope), ...chosen }).filter(([, value]) => value !== ''),
  )
  const browser = browserCommand(terminal.environment)
  const answer = await authorize(
    { terminal, issuer, parameters, browser, port: options.port ?? provider.port, clock: systemClock, signal },
    options,
  )
  const tokens = issuer.tokensIn(answer)
  const { caller, rejection } = await new RollcallClient({ ...nodes, token: tokens.token }).read('/v1/login', {
    signal,
  })
  if (!isJsonObject(caller)) {
    const mayBeOpaque = client.tokenKind === 'access' && /JSON Web Token|not signed by|mistyped/.test(String(rejection))
    throw loginFailed(`the issuer has logged you in, but the node refuses: ${rejection}${mayBeOpaque ? OPAQUE : ''}`)
  }
  const claims = getValidatedIdTokenClaims(answer)
  const subject = String(caller.subject)
  const name = [claims?.preferred_username, claims?.email].find((text) => typeof text === 'string') ?? subject
  const login = {
    registries: urls,
    name,
    subject,
    ...client,
    // Okta renews an ID token only if it is asked for `openid` again.
    ...((isEntra(page) || isOkta(page)) && { scope: parameters.scope }),
    ...tokens,
  }
  await save(terminal, login)
  return { login, caller }
}

const authorize = async (attempt: Attempt, { device, port }: LoginOptions): Promise<TokenEndpointResponse> => {
  if (device === undefined && (attempt.browser ?? port) !== undefined) return codeFlow(attempt)
  const code = await requestDeviceCode(attempt).catch((error: unknown) => {
    // An issuer may offer device codes, but not to this client.
    if (device || !(error instanceof CommandError && error.code === 'login_failed')) throw error
    attempt.terminal.note(`found no browser to open, and got no device code: ${error.message}`)
  })
  return code === undefined ? codeFlow(attempt) : deviceFlow(attempt, code)
}

/** An earlier login is not revoked, because at Keycloak it can share its session with the new one. */
const save = (terminal: Terminal, login: SavedLogin): Promise<void> => {
  const path = loginFileOf(terminal.environment)
  return withLock(path, () => {
    const before = readLogins(path)
    if (!before.ok) terminal.warn(`${before.message}; replacing it`)
    const others = (before.ok ? before.value : [])
      .map((one) => ({ ...one, registries: one.registries.filter((url) => !login.registries.includes(url)) }))
      .filter(({ registries }) => registries.length > 0)
    writeLogins(path, [...others, login])
  })
}
