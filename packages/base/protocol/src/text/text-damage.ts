/** Recognizes what copying and merging leave in a file. A parser only reports the character at which it has given up. */

/** Spaces that look like the plain one, or like nothing. Web pages and chat programs put them into copied text. */
const ODD_SPACE = /[\u00a0\u2000-\u200b\u202f\u205f\u3000]/

const FENCE = 'the fence of a Markdown code block; remove the lines with ```'
const CONFLICT = 'a conflict marker of git; finish the merge'
const SPACE = 'a no-break space or a similar one; type a plain space in its place'

/** YAML takes such a space for a part of a name, and fails in another line. */
const IN_STRUCTURE = new RegExp(`^[ \\t]*(?:- ?)?(?:[\\w.-]+: ?)?${ODD_SPACE.source}`, 'm')

const ANYWHERE: readonly (readonly [RegExp, string])[] = [
  [/^(?:<{7}|>{7})(?: |$)/m, CONFLICT],
  [/^```/m, FENCE],
  [IN_STRUCTURE, SPACE],
  [/\r(?!\n)/, 'a carriage return without a line feed; save the file with LF or CRLF as line ends'],
]

/** Returns the damage that starts at exactly this position. */
export const damageAt = (text: string, at: number): string | undefined => {
  const next = text.slice(at, at + 7)
  if (next.startsWith('```')) return FENCE
  if (/^([<=>])\1{6}/.test(next)) return CONFLICT
  return ODD_SPACE.test(next.charAt(0)) ? SPACE : undefined
}

/**
 * Returns the likely cause why a text was refused, as in `line 1 has the fence of…`. The result quotes nothing of the text.
 * @param failedLine the line that the parser has named, from 1.
 */
export const damageIn = (text: string, failedLine?: number): string | undefined => {
  for (const [pattern, cause] of ANYWHERE) {
    const at = text.search(pattern)
    if (at >= 0) return `line ${text.slice(0, at).split('\n').length} has ${cause}`
  }
  const line = failedLine === undefined ? '' : (text.split('\n', failedLine)[failedLine - 1] ?? '')
  return ODD_SPACE.test(line.replace(/"[^"]*"|'[^']*'|#.*/g, '')) ? `line ${failedLine} has ${SPACE}` : undefined
}
