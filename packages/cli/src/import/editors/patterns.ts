/** The patterns with which editors name tools: the name of a server in some form, that of a tool, and wildcards. */
import { cutText } from '@rollcall/protocol'
import type { Draft } from '../found.ts'

const RULE_CHARS_MAX = 120

/** Models take only these characters in the name of a tool, so editors replace the others. */
export const plainName = (name: string): string => name.replace(/[^\w-]/g, '_')

export const matches = (pattern: string, name: string): boolean => {
  const source = pattern
    .replace(/[.+^${}()|[\]\\]/g, '\\$&')
    .replaceAll('?', '.')
    .replace(/\*+/g, '.*')
  return new RegExp(`^${source}$`, 's').test(name)
}

/** Returns true if the pattern matches some name with this prefix. */
export const mayMatch = (pattern: string, prefix: string): boolean => {
  const [start = ''] = pattern.split(/[*?]/)
  return start.startsWith(prefix) || (start !== pattern && prefix.startsWith(start))
}

/** @param prefix what the editor puts before the tools of this server. */
export const deny = (draft: Draft, pattern: string, prefix: string, where: string): void => {
  if (!mayMatch(pattern, prefix)) return
  if (pattern.endsWith('*') && matches(pattern, prefix)) draft.withheld ??= `${where} forbids all its tools`
  draft.hidden.push((tool) => matches(pattern, prefix + tool) || matches(pattern, prefix + plainName(tool)))
}

export const withhold = (draft: Draft, rule: string, where: string): void => {
  draft.withheld ??= `rollcall cannot apply ${cutText(rule, RULE_CHARS_MAX)} in ${where}`
}
