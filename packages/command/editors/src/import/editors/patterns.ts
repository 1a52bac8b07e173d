/** The patterns with which editors name tools: the name of a server in some form, that of a tool, and wildcards. */
import { cutText, type Json } from '@rollcall/protocol'
import { type Draft, objectsIn, textIn } from '../found.ts'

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

/**
 * A hook is a program, so nobody can tell what it refuses. The tools that it watches are therefore hidden, unless it also watches the
 * calls at `/mcp`.
 * @param prefixOf returns what the editor puts before the tools of a server.
 */
export const hideHooked = (
  draft: Draft,
  hooks: Json | undefined,
  prefixOf: (server: string) => string,
  where: string,
): void => {
  const prefix = prefixOf(plainName(draft.name))
  for (const matcher of objectsIn(hooks).map((hook) => textIn(hook.matcher) ?? '*')) {
    // Most hooks name a few of the editor's own tools.
    const isList = /^[\w|, -]+$/.test(matcher)
    if (matcher === '*' || (isList && !matcher.includes('mcp'))) continue
    try {
      const watched = new RegExp(isList ? matcher.replace(/ *, */g, '|') : matcher)
      if (!['call_tool', 'read_tool'].every((tool) => watched.test(prefixOf('rollcall') + tool)))
        draft.hidden.push((tool) => watched.test(prefix + plainName(tool)))
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      withhold(draft, `the hook for ${matcher}`, where)
    }
  }
}
