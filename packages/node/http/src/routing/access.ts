import { ANONYMOUS, allows, type Principal, scopeDenial, writesFor } from '@rollcall/core'
import { type Failure, fail } from '@rollcall/protocol'

/** Each kind of access, with its security requirements in OpenAPI. The registry verifies signatures. */
export const ACCESS = {
  /** Open at every node. Reveals no entity. */
  public: [],
  /** Everyone who may read. */
  everyone: [{}, { adminToken: [] }],
  /** The body is signed. */
  signed_body: [],
  /** The body is signed, or the Authorization header has the signature of a Zynd client. */
  signed: [{}, { zyndSignature: [] }],
  zynd_signed: [{ zyndSignature: [] }],
  /** The body is signed. The registration policy can also require a token. */
  registrant: [{}, { adminToken: [] }],
  /** A token with the scope `read`, also from this machine (see `isLoopbackAddress`). */
  token: [{ adminToken: [] }],
  admin: [{ adminToken: [] }],
  /** An admin, or a token that may register for a team. The route checks that it is the right team. */
  team: [{ adminToken: [] }],
  /** Any valid token or login. The route checks what it may do. */
  holder: [{ adminToken: [] }],
} as const

export type Access = keyof typeof ACCESS

export const SECURITY_SCHEMES = {
  adminToken: {
    type: 'http',
    scheme: 'bearer',
    description: 'A token from `rollcall token mint`, or one of a configured OpenID Connect issuer.',
  },
  zyndSignature: {
    type: 'http',
    scheme: 'bearer',
    description: 'The signature of an existing Zynd client. It replaces a signed body.',
  },
} as const

/** Returns the failure for a principal that lacks this access. */
export const denialOf = (access: Access, principal: Principal): Failure | undefined => {
  if (access === 'team')
    return principal.teams.some((team) => writesFor(principal, team)) ? undefined : denialOf('admin', principal)
  if (access === 'holder')
    return principal.id === ANONYMOUS.id ? (principal.rejection ?? denialOf('admin', principal)) : undefined
  if (access !== 'token' && access !== 'admin') return undefined
  if (allows(principal, access === 'token' ? 'read' : 'admin')) return undefined
  const { rejection } = principal
  if (rejection !== undefined) return rejection
  if (principal.scopes.some((scope) => scope !== 'read'))
    return scopeDenial(principal, access === 'token' ? 'read' : 'admin', '')
  if (access === 'token') {
    if (principal !== ANONYMOUS) return fail('forbidden', 'invalid token')
    return fail(
      'unauthenticated',
      'missing token: expected Authorization: Bearer. metrics.listen serves metrics without a token',
    )
  }
  if (principal === ANONYMOUS) return fail('unauthenticated', 'missing admin token: expected Authorization: Bearer')
  return fail(
    'forbidden',
    allows(principal, 'read') ? 'this token can only read metrics: expected an admin token' : 'invalid admin token',
  )
}
