/** Loads the commands that a command line needs. Loading all would take longer than most of them run. */

import type { LoadVerb, Verb } from '@rollcall/connection'
import { Command } from 'commander'
import { COMMANDS } from './commands.ts'
import { type Commands, type Group, withGlobalOptions } from './program/program.ts'

/** A command declares its aliases itself. One that is missing here works too, after all commands are loaded. */
const ALIASES: Readonly<Record<string, string>> = { ls: 'search', list: 'search', get: 'info' }

const ENTRIES: ReadonlyMap<string, LoadVerb | Group<LoadVerb>> = new Map(
  Object.values(COMMANDS).flatMap(Object.entries),
)

/** Returns the arguments from the name of the command on, without the global options. */
export const wordsOf = (args: readonly string[]): readonly string[] => {
  const parser = withGlobalOptions(new Command())
    .exitOverride()
    .configureOutput({ writeErr: () => undefined })
  try {
    const { operands, unknown } = parser.parseOptions([...args])
    return [...operands, ...unknown]
  } catch {
    // The program reports the option that lacks its value.
    return []
  }
}

const mapValues = async <A, B>(
  table: Readonly<Record<string, A>>,
  load: (value: A) => Promise<B>,
): Promise<Record<string, B>> =>
  Object.fromEntries(await Promise.all(Object.entries(table).map(async ([name, value]) => [name, await load(value)])))

/** @param verb the only one of a group that is needed, if the group has it. */
const loadEntry = async (entry: LoadVerb | Group<LoadVerb>, verb = ''): Promise<Verb | Group> => {
  if (typeof entry === 'function') return entry()
  const only = Object.entries(entry.verbs).filter(([name]) => name === verb)
  return {
    ...entry,
    verbs: await mapValues(only.length > 0 ? Object.fromEntries(only) : entry.verbs, (load) => load()),
  }
}

export const loadAllCommands = (): Promise<Commands> => mapValues(COMMANDS, (section) => mapValues(section, loadEntry))

/** The help, a mistyped name and `completion` need all commands. */
export const loadCommands = async ([first = '', second]: readonly string[]): Promise<Commands> => {
  if (first === '--version' || first === '-V') return {}
  const name = ALIASES[first] ?? first
  const entry = name === 'completion' || name === 'help' ? undefined : ENTRIES.get(name)
  return entry === undefined ? loadAllCommands() : { '': { [name]: await loadEntry(entry, second) } }
}
