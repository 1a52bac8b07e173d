/** The settings `access.*` that concern OpenID Connect. Absent texts are empty. */
import type { Scope } from '@rollcall/protocol'

export interface IssuerSettings {
  /** Equals the claim `iss`, character by character. */
  readonly issuer: string
  readonly audiences: readonly string[]
  readonly keysUrl: string
  readonly keysFile: string
  readonly caFile: string
  /** Holds the node's own token for the requests to the issuer. */
  readonly tokenFile: string
}

export interface Grant {
  /** Can be empty if there is only one issuer. */
  readonly issuer: string
  /** Patterns by the name of a claim. All must match. */
  readonly claims: Readonly<Record<string, string>>
  readonly scopes: readonly Scope[]
  /** Developer ids or handles. */
  readonly teams: readonly string[]
  readonly teamsClaim: string
}

export interface LoginSettings {
  /** People log in at the first one. */
  readonly issuers: readonly IssuerSettings[]
  readonly grants: readonly Grant[]
  readonly loginScopes: readonly string[]
  readonly dashboardClientId: string
  readonly dashboardParameters: Readonly<Record<string, string>>
  readonly dashboardToken: 'access' | 'id'
}
