/** The main help, which fits on one screen, and the topic `key-files`. The help of each command is that of Commander. */
import { type Command, Help } from 'commander'

export const KEY_FILES_TOPIC = 'key-files'
export const KEY_FILES_HEADING = 'With key files, in the terms of the API:'

const COLUMNS = 80
const INDENT = '  '

/** The everyday commands. The main help lists all others only by name. */
const SUMMARIES: Readonly<Record<string, string>> = {
  dev: 'start a cluster on this machine, to try rollcall',
  import: "turn an editor's servers into a file for `rollcall run`",
  connect: 'connect an editor to the tools of the registry',
  run: 'register servers, and watch their health',
  search: 'list the services, or search them (also: ls)',
  info: 'show the health and the instances of a service',
  tools: 'show the tools of a service',
  call: 'call a tool, or give an agent a task',
  history: 'show when and why a service was down',
  doctor: 'find out why a service or an editor does not work',
  status: 'show whether the cluster is healthy',
  dashboard: 'print the link to the dashboard',
  login: 'log in to the cluster, or connect your account at a service',
  logout: 'log out, or disconnect your account at a service',
  connections: 'list the services that ask for your account',
  team: 'create teams and the tokens of their people',
  alerts: 'test, mute and list alerts',
}

const wrapped = (text: string, indent = ''): readonly string[] =>
  new Help()
    .boxWrap(text, COLUMNS - indent.length)
    .split('\n')
    .map((line) => indent + line)

const aligned = (rows: readonly (readonly [name: string, text: string])[]): readonly string[] => {
  const width = Math.max(...rows.map(([name]) => name.length))
  return rows.map(([name, text]) => `${INDENT}${name.padEnd(width)}  ${text}`)
}

const listOf = (commands: readonly Command[]): readonly string[] => {
  const names = commands.map((command) => command.name())
  const others = names.filter((name) => SUMMARIES[name] === undefined)
  return [
    ...aligned(names.flatMap((name) => (SUMMARIES[name] === undefined ? [] : [[name, SUMMARIES[name]] as const]))),
    ...(others.length === 0 ? [] : wrapped(others.join(', '), INDENT)),
  ]
}

const textOf = (paragraphs: readonly (readonly string[])[]): string =>
  `${paragraphs.map((lines) => lines.join('\n')).join('\n\n')}\n`

export const mainHelp = (program: Command): string => {
  const sections = Map.groupBy(program.commands, (command) => command.helpGroup())
  sections.delete(KEY_FILES_HEADING)
  const options = program.options.map(({ long, flags }) => long ?? flags)
  return textOf([
    [`Usage: ${program.name()} ${program.usage()}`],
    wrapped(program.description()),
    ...Array.from(sections, ([heading, commands]) => [heading, ...listOf(commands)]),
    ['Options:', ...wrapped(options.join(', '), INDENT)],
    [
      '`rollcall help COMMAND` explains a command and its options.',
      `\`rollcall help ${KEY_FILES_TOPIC}\` lists the commands that sign with a key file.`,
    ],
  ])
}

export const keyFilesHelp = (program: Command): string => {
  const commands = program.commands.filter((command) => command.helpGroup() === KEY_FILES_HEADING)
  return textOf([
    wrapped(
      "You need these commands only if you keep keys in files yourself, for example for an agent that is built with Zynd's SDKs or sends its own heartbeats. With the token of a team, `rollcall run` creates the keys and registers for you.",
    ),
    [KEY_FILES_HEADING, ...aligned(commands.map((command) => [command.name(), command.description()]))],
  ])
}

export const verbOf = (parent: Command, word: string): Command | undefined =>
  parent.commands.find((command) => command.name() === word || command.aliases().includes(word))

/** Fails as `rollcall WORD` does, with the suggestion of a similar name, if `parent` has commands and `word` is none of them. */
export const rejectUnknownVerb = (parent: Command, word = ''): void => {
  const isName = word !== '' && word !== 'help' && !word.startsWith('-')
  if (isName && parent.commands.length > 0 && verbOf(parent, word) === undefined) parent.parse([word], { from: 'user' })
}
