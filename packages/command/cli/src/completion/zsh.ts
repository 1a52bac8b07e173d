import { type CommandLevel, quoted } from './command-levels.ts'

/** Renders the zsh completion script with descriptions: `source <(rollcall completion zsh)`. */
export const zshCompletion = (levels: readonly CommandLevel[]): string => `#compdef rollcall
# Completion of rollcall for zsh. Load it with: source <(rollcall completion zsh)
_rollcall() {
  local at='' word previous=\${words[CURRENT - 1]}
  integer i
  for ((i = 2; i < CURRENT; i++)); do
    word=\${words[i]}
    [[ $word == -- ]] && { _normal; return; }
    case "$at $word" in
      (${levels
        .filter(({ at }) => at !== '')
        .map(({ at }) => quoted(` ${at}`))
        .join('|')}) at="$at $word" ;;
    esac
  done
  local -a candidates
  case "$at $previous" in
${valueCases(levels)}
  esac
  case "$at" in
${levels.map((level) => `    (${quoted(lead(level))}) candidates=(${candidatesOf(level)}) ;;`).join('\n')}
  esac
  _describe rollcall candidates || _files
}
compdef _rollcall rollcall
`

const lead = ({ at }: CommandLevel): string => (at === '' ? '' : ` ${at}`)

/** Formats `word:description`. A colon in the description would end it. */
const candidate = (word: string, about: string): string => quoted(`${word}:${about.replaceAll(':', '\\:')}`)

const candidatesOf = ({ verbs, options }: CommandLevel): string =>
  [
    ...verbs.map(({ word, about }) => candidate(word, about)),
    ...options.flatMap(({ names, about }) => names.map((name) => candidate(name, about))),
  ].join(' ')

const valueCases = (levels: readonly CommandLevel[]): string =>
  levels
    .flatMap((level) =>
      level.options
        .filter(({ takesValue }) => takesValue)
        .map(({ names, choices }) => {
          const patterns = names.map((name) => quoted(`${lead(level)} ${name}`)).join('|')
          const reply = choices.length === 0 ? '_files' : `compadd -- ${choices.join(' ')}`
          return `    (${patterns}) ${reply}; return ;;`
        }),
    )
    .join('\n')
