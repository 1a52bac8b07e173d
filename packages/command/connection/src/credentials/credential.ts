/** Chooses the token that a request carries. `test/commands/credentials.slow.test.ts` has the outcome for each kind of command. */

import type { GivenTokens } from './given-tokens.ts'
import type { Login } from './login.ts'

/** What the user has. Only what the choice reaches is read, so that a damaged file stops no command that does not need it. */
export interface Belongings {
  /** The nodes that the user has chosen for this command. */
  registries(): readonly string[]
  readonly given: GivenTokens
  login(): Login | undefined
  /** The admin's token that `cluster init` has saved for these nodes. */
  initToken(): string | undefined
}

export interface Purpose {
  /** The nodes that may get the request. Default: those that the user has chosen. */
  readonly to?: readonly string[]
  /** It changes something, or reads what only an admin may see. */
  readonly isPrivileged?: boolean
}

type TokenKind = 'admin' | 'given' | 'init'

export type Credential =
  /** `read` gives the token as it is now, because its file may be replaced while the command runs. */
  | { readonly kind: TokenKind; read(): string | undefined }
  /** A login knows the nodes that it is for, and gives its token to no other. */
  | { readonly kind: 'login'; readonly login: Login }
  /** The token that a node of this machine has saved for its own URLs, if there is one. */
  | { readonly kind: 'node' }
  | { readonly kind: 'none' }

const NONE: Credential = { kind: 'none' }

/** The first that the user has counts, also if it must be withheld. @throws UsageError if that token is invalid. */
export const chooseCredential = (has: Belongings, { to = [], isPrivileged = false }: Purpose): Credential => {
  const { given } = has
  // Each node chooses the URL that the cluster lists for it, so a token goes only to those that the user has named.
  const isNamed = to.every((url) => has.registries().includes(url))
  const tokenOf = (kind: TokenKind, read: () => string | undefined): Credential => (isNamed ? { kind, read } : NONE)
  // Ordinary reads never carry ROLLCALL_ADMIN_TOKEN, because they may go to the registry of someone else.
  if (isPrivileged && given.adminToken !== undefined) return tokenOf('admin', () => given.adminToken)
  if (given.isPresent) return given.tokens.length > 0 ? tokenOf('given', () => given.token) : NONE
  const login = has.login()
  if (login !== undefined) return { kind: 'login', login }
  if (has.initToken() !== undefined) return tokenOf('init', has.initToken)
  // The token of a node has no rights of an admin.
  return isPrivileged ? NONE : { kind: 'node' }
}
