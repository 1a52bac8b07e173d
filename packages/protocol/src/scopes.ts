/** What a token can allow. No scope implies another, except that `admin` implies all. Append only. */
export const SCOPE_MEANINGS = {
  search: 'read entities, services, events, the history and the audit log',
  register: 'register entities, developers and services',
  call: 'call agents through the relay',
  read: 'read metrics',
  admin: 'do everything',
} as const

export type Scope = keyof typeof SCOPE_MEANINGS
export const SCOPES = Object.keys(SCOPE_MEANINGS) as readonly Scope[]
