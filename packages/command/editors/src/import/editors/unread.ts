/** Names the members of a server that have no effect. Without its arguments, a server may allow more than its user meant. */

import { spelled } from '@rollcall/known-editors'
import { isJsonObject, type JsonObject, nearestName, quoteText } from '@rollcall/protocol'

/** What is read of a server of any kind. */
export const READ_ALWAYS: readonly string[] = ['type', 'transport', 'description', 'disabled', 'enabled', 'source']

export const SHOWING = spelled('showing')
export const HIDING = spelled('hiding')
export const TOOL_LISTS: readonly string[] = [...SHOWING, ...HIDING]

const LISTS = ['args', ...TOOL_LISTS]
const OBJECTS = ['env', 'environment', 'headers', 'http_headers', 'env_http_headers']

export const unreadIn = (server: JsonObject, read: readonly string[]): readonly string[] => {
  const isSet = (member: string): boolean => (server[member] ?? null) !== null
  return Object.entries(server).flatMap(([member, value]) => {
    if (!read.includes(member)) {
      const meant = nearestName(member, read)
      return meant === undefined || isSet(meant) ? member : `${member} (did you mean ${quoteText(meant)}?)`
    }
    if (value === null) return []
    if (member === 'environment' && isSet('env')) return 'environment (env is read instead)'
    if (LISTS.includes(member) && !Array.isArray(value)) return `${member} (it must be a list)`
    return OBJECTS.includes(member) && !isJsonObject(value) ? `${member} (it must be an object)` : []
  })
}
