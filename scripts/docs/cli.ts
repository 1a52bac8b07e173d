/** Renders docs/cli.md from the program itself. */
import { type CommandFacts, describeProgram } from '@rollcall/cli'
import { table } from './table.ts'

const HEAD = `# The command \`rollcall\`

<!-- Written by scripts/make-docs.ts from the program in packages/command: change the commands there, not this file. -->

\`npx rollcall …\` in a checkout, \`rollcall …\` in the image. Exit codes: 0 ok, 1 failed, 2 usage,
3 not found, 4 rejected, 5 unreachable. \`rollcall run\` with a wrapped command returns the exit code of that command. Results
go to standard output, everything else to standard error. Progress and color appear only on terminals.

The registry is the first of: \`--registry\`, \`--context\`, \`ROLLCALL_REGISTRY_URL\`, \`ZYND_REGISTRY_URL\`, the context chosen with
\`rollcall context use\`, \`registry_url\` in \`~/.zynd/config.json\`, \`http://127.0.0.1:8081\`. The variables may list several URLs, separated by commas. The key file is the
first of: \`--key\`, \`ROLLCALL_KEY\`, \`~/.rollcall/key.json\`. Key files have the format of Zynd, an agent platform. \`rollcall whoami\` shows both.

Global options:
`

/** Notes that are too long for a description. */
const NOTES: Readonly<Record<string, string>> = {
  'audit verify': `The command downloads all links and recomputes every hash. A break that the node reports itself counts too. The result is \`ok\`,
\`broken\` with the first broken link and the reason, or \`tail_unwitnessed\` if no other node remembers a head of the chain. In
that case a truncated tail would go undetected. Only \`ok\` exits with 0. An empty chain is \`ok\` if a connected node remembers no link of it.

The command asks the other nodes itself, at the URLs that they announce. Your token goes only to the URLs of \`--registry\` and
\`--node\`. In a closed cluster, or outside the network of the nodes, name each node with \`--registry\`. Without a witness, the
output gives the cause and the remedy for each other node; with \`--json\`, they are in \`advice\`.`,
  doctor: `The checks are dns, tcp, tls, http, clock, websocket, hello, beat, record, status, second node, instances, key and cluster.
The last shows the problems of the cluster, and fails if one is an error. Each result is
\`ok\`, \`warning\` or \`fail\` with cause and remedy, or \`skipped\`. The exit code is that of the first failure.

A heartbeat would replace the session of a running process with the same key. The doctor therefore sends none if the instance is
running, unless \`--take-over\` is set. If the instance counts as running only because of that heartbeat, it sends a goodbye at the end. For the instance of
another key it sends none.

If the instance is not running, the check of the status asks all nodes for the last heartbeat that they rejected, and for the reason.`,
  backup: `The file has a version and a checksum, and is readable only by its owner. The backup of a stopped node contains its private key:
store it securely. With \`--online\`, a running node sends a backup without its key. This requires the scope \`backup\` or \`admin\`.`,
  restore: `The command rejects truncated and modified files before it changes anything, and restores the store atomically. With
\`--force\`, it moves existing data aside. It never deletes data.

An old backup does not revive deregistered instances: the first sync applies all changes since the backup. If the backup has no
key, the node keeps the key in its data directory. The audit chain ends at the time of the backup. \`rollcall audit verify\` then
reports a missing tail, because the other nodes remember newer links. That lasts until the chain has grown beyond its old length.`,
  run: `With a command after \`--\`, it sends heartbeats while the command runs, forwards signals to it, and returns its exit code.
The command finds the id and the name of its instance in \`ROLLCALL_ENTITY_ID\` and \`ROLLCALL_NAME\`.`,
  token: '[Credentials](credentials.md) says which token is for whom.',
  completion:
    'bash: `source <(rollcall completion bash)`; zsh: `source <(rollcall completion zsh)`; fish: `rollcall completion fish | source`.',
}

export const renderCli = (): string => {
  const program = describeProgram()
  const sections = program.verbs.map((verb) => section(verb, 2))
  return `${[HEAD.trimEnd(), optionTable(program), ...sections].join('\n\n')}\n`
}

const section = (facts: CommandFacts, level: number): string => {
  const { path, about, verbs } = facts
  const name = path.join(' ')
  const parts = [`${'#'.repeat(level)} rollcall ${name}`, sentence(about)]
  if (verbs.length === 0) parts.push(`\`\`\`sh\nrollcall ${facts.usage}\n\`\`\``)
  if (facts.aliases.length > 0) parts.push(`Other names: ${facts.aliases.map((alias) => `\`${alias}\``).join(', ')}.`)
  const rows = facts.arguments.map((argument) => [`\`${argument.name}\``, cell(argument.about)])
  if (rows.length > 0) parts.push(table(['argument', ''], rows))
  for (const group of new Set(facts.options.map((option) => option.group))) {
    const options = facts.options.filter((option) => option.group === group)
    parts.push(...(group === undefined ? [] : [group]), optionTable({ ...facts, options }))
  }
  if (facts.examples.length > 0) parts.push('Examples:', `\`\`\`sh\n${facts.examples.join('\n')}\n\`\`\``)
  const note = NOTES[name]
  if (note !== undefined) parts.push(note)
  return [...parts, ...verbs.map((verb) => section(verb, level + 1))].join('\n\n')
}

const optionTable = ({ options }: CommandFacts): string =>
  table(
    ['option', ''],
    options.map(({ flags, about, choices, byDefault }) => {
      const values = choices.length === 0 ? '' : ` (${choices.join(', ')})`
      return [`\`${flags}\``, cell(`${about}${values}${byDefault === undefined ? '' : `; default ${byDefault}`}`)]
    }),
  )

const cell = (text: string): string => text.replaceAll('|', '\\|')

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`
