import { type CommandLevel, namesOf, quoted } from './command-levels.ts'

/**
 * Renders the bash completion script: `source <(rollcall completion bash)`. Completes file names after file options and
 * as the fallback.
 */
export const bashCompletion = (
  levels: readonly CommandLevel[],
): string => `# Completion of rollcall for bash. Load it with: source <(rollcall completion bash)
_rollcall() {
  local cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD - 1]} at='' word i
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    [[ $word == -- ]] && { COMPREPLY=(); return; }
    case "$at $word" in
      ${levels
        .filter(({ at }) => at !== '')
        .map(({ at }) => quoted(` ${at}`))
        .join(' | ')}) at="$at $word" ;;
    esac
  done
  local words=''
  case "$at \${prev}" in
${valueCases(levels)}
  esac
  case "$at" in
${levels.map((level) => `    ${quoted(lead(level))}) words=${quoted(wordsOf(level))} ;;`).join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
}
complete -o default -F _rollcall rollcall
`

const lead = ({ at }: CommandLevel): string => (at === '' ? '' : ` ${at}`)

const wordsOf = ({ verbs, options }: CommandLevel): string =>
  [...verbs.map(({ word }) => word), ...namesOf(options)].join(' ')

/** Completes option values: the choices if there are any, else file names by bash itself. */
const valueCases = (levels: readonly CommandLevel[]): string =>
  levels
    .flatMap((level) =>
      level.options
        .filter(({ takesValue }) => takesValue)
        .map(({ names, choices }) => {
          const patterns = names.map((name) => quoted(`${lead(level)} ${name}`)).join(' | ')
          return `    ${patterns}) COMPREPLY=($(compgen -W ${quoted(choices.join(' '))} -- "$cur")); return ;;`
        }),
    )
    .join('\n')
