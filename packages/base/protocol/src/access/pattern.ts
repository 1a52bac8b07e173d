/** The patterns with which rules and selections name tools. */
import { looseName } from '../mcp/mcp-message.ts'
import { quoteText } from '../text/user-text.ts'

/** `*` in the pattern stands for any characters. */
export const matchesPattern = (pattern: string, text: string): boolean => {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop()
  if (last === undefined) return text === pattern
  if (!text.startsWith(first)) return false
  let end = first.length
  for (const part of middle) {
    const found = text.indexOf(part, end)
    if (found < 0) return false
    end = found + part.length
  }
  return text.slice(end).endsWith(last)
}

/** A dot alone is ordinary, because `github.*` is a useful pattern for tools such as `github.create_issue`. */
const FOREIGN_SYNTAX = /^[!^]|\$$|[{}[\]()|?\\]|\.\+|(?:^|[_-])\.\*/

/** Returns why a pattern cannot mean what its author wants: it is a regular expression, or has the braces or `!` of a shell. */
export const foreignSyntaxIn = (pattern: string): string | undefined => {
  const [found] = FOREIGN_SYNTAX.exec(pattern) ?? []
  return (
    found &&
    `${quoteText(found.replace(/^[_-]/, ''))} has no meaning in a pattern; only * does, which stands for any characters, as in delete_*. Name each tool or pattern by itself`
  )
}

/** A lenient server may run `delete_account` for `Delete_Account `. */
export const spelling = (tool: string): string => looseName(tool).trim()
