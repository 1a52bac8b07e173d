/** What a node knows of the login by OpenID Connect. The module `login` implements it. */
import type { IncomingHttpHeaders } from 'node:http'
import type { Principal } from '@rollcall/core'
import type { TokenSource } from './authenticator.ts'

export interface Login {
  readonly tokens: TokenSource
  /** A policy can change that while the node runs. Without an issuer, the other methods return false or undefined. */
  hasIssuer(): boolean
  /** Returns true if a JSON Web Token with this audience is meant for nodes. */
  isAudience(name: string): boolean
  /** Returns what a client needs to log in at this origin of the relay. */
  relayResource(origin: string): RelayResource | undefined
  /** Returns the claims of the caller's token in words, or undefined if this node has verified no login for it. */
  describeClaims(principal: Principal): string | undefined
  /** Returns the parameters of `WWW-Authenticate` that tell a client where to log in. */
  challengeParameters(dialed: Dialed): Readonly<Record<string, string>> | undefined
  /** Returns the source for `connect-src` with which the dashboard can exchange its code for a token. */
  tokenEndpointSource(): string | undefined
}

export interface RelayResource {
  /** The document of RFC 9728. */
  readonly metadata: object
  readonly challengeParameters: Readonly<Record<string, string>>
}

export interface Dialed {
  readonly headers: IncomingHttpHeaders
  /** Public URL of this node. */
  readonly nodeUrl: string
  /** Empty for the API, `/mcp`, or the own address of a service. */
  readonly path: string
  /** The setting `http.trust_proxy`. */
  readonly trustProxy: boolean | number
}

/** Returns the path of the own address of a service, from the parameters of its route. */
export const servicePathOf = (params: unknown): string => {
  const { team = '', name = '' } = params as Readonly<Record<string, string>>
  return `/mcp/${encodeURIComponent(team)}/${encodeURIComponent(name)}`
}
