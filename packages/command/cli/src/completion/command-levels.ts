/** Commands and options per position on the command line, shared by all shells. */
import { allCommands, type CommandFacts, type OptionFacts } from '../program/describe.ts'

export interface CommandLevel {
  /** Command path after `rollcall`, separated by spaces; empty at the top level. */
  readonly at: string
  readonly verbs: readonly { readonly word: string; readonly about: string }[]
  /** Options of the command and global options. */
  readonly options: readonly OptionFacts[]
}

/** Lists every command path of the program, top level first. */
export const commandLevels = (program: CommandFacts): readonly CommandLevel[] =>
  allCommands(program).flatMap((facts) =>
    [facts.path, ...facts.aliases.map((alias) => [...facts.path.slice(0, -1), alias])].map((path) => ({
      at: path.join(' '),
      verbs: facts.verbs.flatMap((verb) => wordsOf(verb).map((word) => ({ word, about: verb.about }))),
      options: facts.path.length === 0 ? program.options : [...facts.options, ...program.options],
    })),
  )

const wordsOf = ({ path, aliases }: CommandFacts): readonly string[] => [path.at(-1) ?? '', ...aliases]

/** Quotes a text for bash and zsh. */
export const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`

export const namesOf = (options: readonly OptionFacts[]): readonly string[] => options.flatMap(({ names }) => names)
