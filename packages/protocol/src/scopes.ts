import type { Reader } from './codec.ts'

/** What a token can allow. No scope implies another, except that `admin` implies all. Append only. */
export const SCOPE_MEANINGS = {
  search: 'read services, events, the history and the audit log',
  register: 'register services and their instances',
  call: 'call tools, and services through the relay',
  read: 'read metrics',
  admin: 'do everything',
} as const

export type Scope = keyof typeof SCOPE_MEANINGS
export const SCOPES = Object.keys(SCOPE_MEANINGS) as readonly Scope[]

/** Skips the scopes of later versions, which allow nothing here. */
export const readScopes = (reader: Reader): readonly Scope[] => {
  const names = reader.list('scopes', 64, (items) => items.text('scope', 64))
  return SCOPES.filter((scope) => names.includes(scope))
}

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
