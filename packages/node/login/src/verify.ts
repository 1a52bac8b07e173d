/** Verifies a JSON Web Token, and says why one is invalid. */
import { type Failure, fail, ok, quoteText, type Result, textsIn } from '@rollcall/protocol'
import type { JWTPayload, JWTVerifyGetKey } from 'jose'
import type { Issuer } from './issuer.ts'
import { ENTRA_AUDIENCE, isForManyTenants, isOfEntra, MANY_TENANTS } from './providers.ts'
import { acceptedAudiences, isRelayAudience, isServiceAudience } from './resource.ts'

type Jose = typeof import('jose')

export interface Verified {
  readonly issuer: Issuer
  /** The key set that verified the token. */
  readonly keys: JWTVerifyGetKey
  readonly claims: JWTPayload
  readonly expiresAtMs: number
}

/** Public keys only: a node shares no secret with an issuer. */
const ALGORITHMS = [
  ...['RS', 'PS', 'ES'].flatMap((family) => [256, 384, 512].map((bits) => family + bits)),
  'EdDSA',
  'Ed25519',
]
/** Lets a new token work at once if the clock of its issuer is ahead. */
const SKEW_SECONDS = 60
const URL_CHARS_MAX = 200

export const invalid = (reason: string): Failure => fail('unauthenticated', `invalid token: ${reason}`)

export const expired = (expiresAtMs: number): Failure =>
  invalid(`it expired at ${new Date(Math.max(0, expiresAtMs)).toISOString()}; log in again`)

/** Accepts a token for `SKEW_SECONDS` after its end, so the caller must compare `expiresAtMs`. Never rejects. */
export const verifyToken = async (
  token: string,
  issuers: readonly Issuer[],
  nowMs: number,
  relayUrl?: string,
): Promise<Result<Verified>> => {
  const jose = await import('jose')
  const issuer = issuerOf(jose, token, issuers)
  if (!issuer.ok) return issuer
  // Clients of the relay are sent to the first issuer only.
  const context = { nowMs, relayUrl: issuer.value === issuers[0] ? relayUrl : undefined }
  const known = issuer.value.keys
  const first = await verifyWith(jose, token, issuer.value, context)
  if (!('isKeyUnknown' in first)) return first
  // The issuer may have a new key.
  await issuer.value.refresh()
  const second = issuer.value.keys === known ? first : await verifyWith(jose, token, issuer.value, context)
  return 'isKeyUnknown' in second ? second.failure : second
}

const issuerOf = (jose: Jose, token: string, issuers: readonly Issuer[]): Result<Issuer> => {
  try {
    const { alg = 'none' } = jose.decodeProtectedHeader(token)
    const claims = jose.decodeJwt(token)
    const { iss } = claims
    if (alg === 'none' || token.endsWith('.')) return invalid('it is not signed')
    if (!ALGORITHMS.includes(alg)) return invalid(`its algorithm ${quoteText(alg)} is not one with a public key`)
    const issuer = issuers.find(({ settings }) => settings.issuer === iss)
    if (issuer !== undefined) return ok(issuer)
    const unknown = `its issuer ${quoteText(iss ?? '', URL_CHARS_MAX)} is not in access.issuers`
    const lacksTenant = isOfEntra(claims) && issuers.some(({ settings }) => isForManyTenants(settings.issuer))
    return invalid(lacksTenant ? `${unknown}; ${MANY_TENANTS}` : unknown)
  } catch {
    return invalid('it is not a signed JSON Web Token, or incomplete')
  }
}

type Attempt = Result<Verified> | { readonly isKeyUnknown: true; readonly failure: Failure }

const verifyWith = async (
  jose: Jose,
  token: string,
  issuer: Issuer,
  { nowMs, relayUrl }: { readonly nowMs: number; readonly relayUrl: string | undefined },
): Promise<Attempt> => {
  const { keys, settings } = issuer
  if (keys === undefined) {
    const failure = fail('node_not_ready', 'cannot verify the token: this node has no keys of its issuer; see its log')
    return { isKeyUnknown: true, failure }
  }
  // `https://host` and `https://host/` are one URL, and clients write both.
  const audience = acceptedAudiences(settings.audiences).flatMap((name) => {
    const [, origin] = /^(https?:\/\/[^/]+)\/?$/.exec(name) ?? []
    return origin === undefined ? name : [origin, `${origin}/`]
  })
  try {
    const named = textsIn([jose.decodeJwt(token).aud ?? []].flat())
    const { payload: claims } = await jose.jwtVerify(token, keys, {
      issuer: settings.issuer,
      audience: [
        ...audience,
        ...named.filter(
          (name) => isServiceAudience(name, audience) || isRelayAudience(name, settings.audiences, relayUrl),
        ),
      ],
      algorithms: ALGORITHMS,
      requiredClaims: ['exp', 'sub'],
      clockTolerance: SKEW_SECONDS,
      currentDate: new Date(nowMs),
    })
    // Issuers send such tokens to their clients, with the same audience as an ID token (RFC 8417).
    if (claims.events !== undefined) return invalid('it reports an event, such as a logout')
    return ok({ issuer, keys, claims, expiresAtMs: (claims.exp ?? 0) * 1_000 })
  } catch (error) {
    const { JWKSNoMatchingKey, JWSSignatureVerificationFailed } = jose.errors
    if (error instanceof JWKSNoMatchingKey || error instanceof JWSSignatureVerificationFailed)
      return { isKeyUnknown: true, failure: invalid('it is not signed by a known key of its issuer') }
    return failureOf(jose, error, settings.audiences)
  }
}

const failureOf = ({ errors }: Jose, error: unknown, audiences: readonly string[]): Failure => {
  if (error instanceof errors.JWTExpired) return expired((error.payload.exp ?? 0) * 1_000)
  if (error instanceof errors.JWKSMultipleMatchingKeys) return invalid('it does not say which key signed it (kid)')
  if (!(error instanceof errors.JWTClaimValidationFailed))
    return invalid(`it cannot be verified: ${quoteText(error instanceof Error ? error.message : String(error))}`)
  const { claim, reason, payload } = error
  if (reason === 'missing') return invalid(`it has no claim ${claim}`)
  if (claim === 'aud') {
    const wrong = `its audience is ${quoteText(String(payload.aud), URL_CHARS_MAX)}; expected ${audiences.join(' or ')}`
    return invalid(isOfEntra(payload) ? `${wrong}; ${ENTRA_AUDIENCE}` : wrong)
  }
  return invalid(reason === 'invalid' ? `its claim ${claim} is malformed` : 'it is not valid yet; compare the clocks')
}
