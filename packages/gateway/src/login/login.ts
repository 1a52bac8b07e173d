/** The login by OpenID Connect. A node is only a resource server: it verifies tokens, and issues none. */
import type { Clock, Log } from '@rollcall/core'
import type { TokenSource } from '../access/authenticator.ts'
import type { Holders } from './holders.ts'
import { IssuedTokens } from './issued-tokens.ts'
import { Issuer } from './issuer.ts'
import type { LoginSettings } from './settings.ts'

export interface Login {
  readonly settings: LoginSettings
  /** The issuer at which people log in. */
  readonly issuer: Issuer
  readonly tokens: TokenSource
  stop(): void
}

interface LoginInit {
  readonly settings: LoginSettings
  readonly holders: Holders
  readonly clock: Clock
  readonly log: Log
}

/** Begins to load the keys of the issuers, and does not wait for them. Returns undefined without an issuer. */
export const startLogin = ({ settings, holders, clock, log }: LoginInit): Login | undefined => {
  const issuers = settings.issuers.map((own) => new Issuer(own, { clock, log }))
  const [issuer] = issuers
  const stop = (): void => {
    for (const one of issuers) one.stop()
  }
  return (
    issuer && { settings, issuer, tokens: new IssuedTokens({ issuers, grants: settings.grants, holders, clock }), stop }
  )
}

/** Returns the source for `connect-src` with which the dashboard can exchange its code for a token. */
export const tokenEndpointSource = ({ settings, issuer }: Login): string | undefined => {
  if (settings.dashboardClientId === '') return undefined
  const { origin, pathname } = new URL(issuer.endpoints?.token ?? new URL('/', issuer.settings.issuer))
  // Both characters separate the parts of a policy.
  return (origin + pathname).replace(/[;,]/g, encodeURIComponent)
}
