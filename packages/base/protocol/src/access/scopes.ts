import type { Reader } from '../encoding/codec.ts'

/** What a token can allow. No scope implies another, except that `admin` implies all but `mint`. Append only. */
export const SCOPE_MEANINGS = {
  search: 'read services, events, the history and the audit log',
  register: 'register services and their instances',
  call: 'call tools, and services through the relay',
  read: 'read metrics',
  admin: 'do everything but mint',
  mint: 'create narrower tokens, together with a key file',
  check: 'compare the cluster with a policy file, and export one',
  backup: 'download the backup of a running node',
} as const

export type Scope = keyof typeof SCOPE_MEANINGS
export const SCOPES = Object.keys(SCOPE_MEANINGS) as readonly Scope[]

/** A login has no key with which it could sign a token. */
export const LOGIN_SCOPES: readonly Scope[] = SCOPES.filter((scope) => scope !== 'mint')

/** All that a token can have which is limited to tools, because `search` reads everything and `register` changes rules. */
export const LIMITED_SCOPES: readonly Scope[] = ['call', 'mint']

export const impliesScope = (held: readonly Scope[], scope: Scope): boolean =>
  held.includes(scope) || (scope !== 'mint' && held.includes('admin'))

/** The scopes of a limited token have other names on the wire, so that a reader which overlooks its selection finds none. */
export const scopeNames = (scopes: readonly Scope[], isLimited: boolean): readonly string[] =>
  isLimited ? scopes.map((scope) => `limited:${scope}`) : scopes

export const readScopeNames = (reader: Reader): readonly string[] =>
  reader.list('scopes', 64, (items) => items.text('scope', 64))

/** Skips the scopes of later versions, which allow nothing here. */
export const scopesNamed = (names: readonly string[], isLimited: boolean): readonly Scope[] =>
  isLimited
    ? LIMITED_SCOPES.filter((scope) => names.includes(`limited:${scope}`))
    : SCOPES.filter((scope) => names.includes(scope))

/** Ways to read the registry, which an operator can open to networks one by one. `api` has all routes of no other view. */
export const VIEWS = [
  'api',
  'events',
  'audit',
  'dns',
  'consul',
  'traefik',
  'prometheus',
  'ard',
  'mcp',
  'mcp_registry',
] as const
export type View = (typeof VIEWS)[number]
