/** Describes all commands as data, for shell completion and docs/cli.md. */
import type { Command, Option } from 'commander'
import { EXAMPLES } from './examples.ts'

export interface CommandFacts {
  /** Command path after `rollcall`; empty for the program itself. */
  readonly path: readonly string[]
  readonly about: string
  /** Other names of the command. */
  readonly aliases: readonly string[]
  /** Usage line, for example `node drain [options]`. */
  readonly usage: string
  readonly arguments: readonly { readonly name: string; readonly about: string }[]
  readonly options: readonly OptionFacts[]
  readonly examples: readonly string[]
  readonly verbs: readonly CommandFacts[]
}

export interface OptionFacts {
  /** Flags as shown in help, for example `-q, --quiet`. */
  readonly flags: string
  /** Short and long form, the long one last. */
  readonly names: readonly string[]
  readonly about: string
  /** Heading in the help, if the command sorts its options into groups. */
  readonly group: string | undefined
  readonly takesValue: boolean
  /** Allowed values; empty if any value is allowed. */
  readonly choices: readonly string[]
  /** The value is a file or a directory. */
  readonly isPath: boolean
  /** Default shown in the documentation. */
  readonly byDefault: string | undefined
}

export const describeCommand = (command: Command, path: readonly string[] = []): CommandFacts => ({
  path,
  about: command.description(),
  aliases: command.aliases(),
  usage: [...path, command.usage()].join(' '),
  arguments: command.registeredArguments.map((argument) => ({ name: argument.name(), about: argument.description })),
  options: command.options.map(optionFacts),
  examples: EXAMPLES[path.join(' ')] ?? [],
  verbs: command.commands.map((verb) => describeCommand(verb, [...path, verb.name()])),
})

const optionFacts = ({
  flags,
  short,
  long,
  description,
  required,
  optional,
  argChoices,
  defaultValue,
  helpGroupHeading,
}: Option) => ({
  flags,
  names: [short, long].filter((name) => name !== undefined),
  about: description,
  group: helpGroupHeading,
  takesValue: required || optional,
  choices: argChoices ?? [],
  isPath: /<(?:file|dir)>/.test(flags),
  byDefault: defaultValue === undefined || defaultValue === '' ? undefined : String(defaultValue),
})

/** Returns a command and all its subcommands, top level first. */
export const allCommands = (facts: CommandFacts): readonly CommandFacts[] => [
  facts,
  ...facts.verbs.flatMap((verb) => allCommands(verb)),
]
