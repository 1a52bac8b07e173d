/** Names the members of a server that have no effect. Without its arguments, a server may allow more than its user meant. */
import { isJsonObject, type JsonObject, nearestName, quoteText } from '@rollcall/protocol'
import type { Draft } from '../found.ts'

/** Those of Gemini CLI, Codex and Windsurf. */
export const TOOL_LISTS: readonly string[] = [
  'includeTools',
  'enabled_tools',
  'excludeTools',
  'disabled_tools',
  'disabledTools',
]
const LISTS = ['args', ...TOOL_LISTS]
const OBJECTS = ['env', 'environment', 'headers', 'http_headers', 'env_http_headers']
const READ_ALWAYS = ['type', 'transport', 'description', 'disabled', 'enabled', 'source']

/** @param members those that are read of this kind of server, besides the ones of every kind. */
export const noteUnread = (draft: Draft, server: JsonObject, members: readonly string[]): void => {
  const read = [...members, ...READ_ALWAYS]
  const unread = Object.entries(server).flatMap(([member, value]) => {
    if (value !== null && LISTS.includes(member) && !Array.isArray(value)) return `${member} (it must be a list)`
    if (value !== null && OBJECTS.includes(member) && !isJsonObject(value)) return `${member} (it must be an object)`
    if (read.includes(member)) return []
    const meant = nearestName(member, read)
    return meant === undefined || meant in server ? member : `${member} (did you mean ${quoteText(meant)}?)`
  })
  if (unread.length > 0) draft.notes.push(`left out ${unread.join(', ')}`)
}
