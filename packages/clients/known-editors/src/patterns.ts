/** The patterns with which editors name tools: the name of a server in some form, that of a tool, and wildcards. */
import type { Restricted } from './editor.ts'
import { type Json, objectsIn, textIn } from './values.ts'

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
export const deny = (draft: Restricted, pattern: string, prefix: string, where: string): void => {
  if (!mayMatch(pattern, prefix)) return
  if (pattern.endsWith('*') && matches(pattern, prefix)) draft.withheld ??= `${where} forbids all its tools`
  draft.hidden.push((tool) => matches(pattern, prefix + tool) || matches(pattern, prefix + plainName(tool)))
}

/**
 * A hook is a program, so nobody can tell what it refuses. The tools that it watches are therefore hidden, unless it also watches the
 * calls at `/mcp`.
 * @param prefixOf returns what the editor puts before the tools of a server.
 */
export const hideHooked = (
  draft: Restricted,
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
      draft.withhold(`the hook for ${matcher}`, where)
    }
  }
}
