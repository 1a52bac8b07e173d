/** Recognizes the traps of widespread providers, so that errors name their cause. Nothing here admits a token. */
import type { Claims } from './grants.ts'

/** Entra has one discovery document for all tenants, whose issuer is a template. */
export const isForManyTenants = (issuer: string): boolean =>
  /\/(?:organizations|common|\{tenantid\})(?:\/v2\.0)?\/?$/.test(issuer)

export const MANY_TENANTS =
  'the configured issuer stands for many tenants of Entra, and no token has it; put the id of your tenant into its URL'

export const isOfEntra = ({ tid, ver }: Claims): boolean => typeof tid === 'string' && typeof ver === 'string'

export const ENTRA_AUDIENCE =
  'Entra names an API by its client id, so list that of your application for rollcall in audiences'

export const claimsLeftOut = (name: string): string =>
  `the issuer left out ${name} (_claim_names), as Entra does for over 200 groups: send only the groups of the application, or use app roles`

export const isOfGoogle = (token: string): boolean => token.startsWith('ya29.')

export const GOOGLE_OPAQUE =
  'it is an access token of Google, which is not a JSON Web Token; send its ID token, or log in through a broker such as Dex'
