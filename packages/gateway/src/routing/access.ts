import type { IncomingMessage } from 'node:http'
import { ANONYMOUS, type Principal } from '@rollcall/core'
import { type Failure, fail } from '@rollcall/protocol'

/** Each kind of access, with its security requirements in OpenAPI. The registry verifies signatures. */
export const ACCESS = {
  everyone: [],
  /** The body is signed. */
  signed_body: [],
  /** The body is signed, or the Authorization header has the signature of a Zynd client. */
  signed: [{}, { zyndSignature: [] }],
  zynd_signed: [{ zyndSignature: [] }],
  /** The body is signed. The registration policy can also require an admin token. */
  registrant: [{}, { adminToken: [] }],
  /** A token of any scope, also from this machine (see `isLoopbackAddress`). */
  token: [{ adminToken: [] }],
  admin: [{ adminToken: [] }],
} as const

export type Access = keyof typeof ACCESS

export const SECURITY_SCHEMES = {
  adminToken: { type: 'http', scheme: 'bearer', description: 'A token from `rollcall token mint`.' },
  zyndSignature: {
    type: 'http',
    scheme: 'bearer',
    description: 'The signature of an existing Zynd client. It replaces a signed body.',
  },
} as const

export type TokenScope = Exclude<Principal['scope'], 'none'>

/** Returns the scope of a bearer token, or undefined if it is invalid. */
export type ScopeOf = (token: string) => TokenScope | undefined

const HOLDERS: Readonly<Record<TokenScope, Principal>> = {
  admin: { id: 'token:admin', scope: 'admin' },
  read: { id: 'token:read', scope: 'read' },
}

/** The sender of an invalid token. It sees what anonymous callers see, and gets another error from guarded routes. */
const STRANGER: Principal = { ...ANONYMOUS }

/** Returns the principal of an HTTP request, an event stream or a socket. */
export const principalOf = ({ headers }: IncomingMessage, scopeOf: ScopeOf | undefined): Principal => {
  const token = headers.authorization && /^Bearer +(\S+)$/i.exec(headers.authorization)?.[1]
  if (!token) return ANONYMOUS
  // Zynd's clients send signatures in the same header.
  const scope = token.startsWith('ed25519:') ? undefined : scopeOf?.(token)
  return scope === undefined ? STRANGER : HOLDERS[scope]
}

/** Returns the failure for a principal that lacks this access. */
export const denialOf = (access: Access, principal: Principal): Failure | undefined => {
  if (access === 'token' && principal.scope === 'none') {
    if (principal !== ANONYMOUS) return fail('forbidden', 'invalid token')
    return fail(
      'unauthenticated',
      'missing token: expected Authorization: Bearer. metrics.listen serves metrics without a token',
    )
  }
  if (access !== 'admin' || principal.scope === 'admin') return undefined
  if (principal === ANONYMOUS) return fail('unauthenticated', 'missing admin token: expected Authorization: Bearer')
  return fail(
    'forbidden',
    principal.scope === 'read' ? 'this token can only read metrics: expected an admin token' : 'invalid admin token',
  )
}
