import type { OptionFacts } from '../program/describe.ts'
import type { CommandLevel } from './command-levels.ts'

/** Renders the fish completion script with descriptions: `rollcall completion fish | source`. */
export const fishCompletion = (
  levels: readonly CommandLevel[],
): string => `# Completion of rollcall for fish. Load it with: rollcall completion fish | source
function __rollcall_at
  set -l levels ${levels
    .filter(({ at }) => at !== '')
    .map(({ at }) => quoted(at))
    .join(' ')}
  set -l at ''
  for word in (commandline -opc)[2..]
    set -l next (string trim -- "$at $word")
    contains -- $next $levels; and set at $next
  end
  test "$at" = "$argv[1]"
end
complete -c rollcall -f
${levels.flatMap((level) => [...verbLines(level), ...level.options.map((option) => optionLine(level, option))]).join('\n')}
`

/** Quotes a text for fish, which escapes only the quote and the backslash. */
const quoted = (text: string): string => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`

const condition = ({ at }: CommandLevel): string => `-n ${quoted(`__rollcall_at ${quoted(at)}`)}`

const verbLines = (level: CommandLevel): readonly string[] =>
  level.verbs.map(({ word, about }) => `complete -c rollcall ${condition(level)} -a ${word} -d ${quoted(about)}`)

const optionLine = (level: CommandLevel, { names, about, takesValue, isPath, choices }: OptionFacts): string => {
  const forms = names.map((name) => (name.startsWith('--') ? `-l ${name.slice(2)}` : `-s ${name.slice(1)}`))
  const value = !takesValue
    ? ''
    : isPath
      ? ' -r -F'
      : choices.length > 0
        ? ` -x -a ${quoted(choices.join(' '))}`
        : ' -x'
  return `complete -c rollcall ${condition(level)} ${forms.join(' ')}${value} -d ${quoted(about)}`
}
