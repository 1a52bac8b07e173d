import type { Spellings } from './editor.ts'
import { EDITORS } from './list.ts'

/** Returns the names that all editors together have for something. */
export const spelled = (what: keyof Spellings): readonly string[] => [
  ...new Set(Object.values(EDITORS).flatMap(({ spellings }) => spellings?.[what] ?? [])),
]

export const URL_MEMBERS: readonly string[] = [...new Set([...spelled('url'), 'url'])]

/** With these, an entry reaches its server. A new entry replaces them, and keeps all others, such as timeouts and permissions. */
export const REACHING: readonly string[] = [
  ...new Set(['type', 'command', 'args', 'url', ...URL_MEMBERS, 'oauth', 'auth', 'headers', ...spelled('credentials')]),
]
