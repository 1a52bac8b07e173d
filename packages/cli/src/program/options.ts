/** Options shared by several commands, and their parsers. */
import { type EntityId, parseEntityId } from '@rollcall/protocol'
import { type Command, InvalidArgumentError, Option } from 'commander'

/** Parser for repeatable options. */
export const collect = (value: string, before: readonly string[] = []): readonly string[] => [...before, value]

export const count = (text: string): number => {
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a whole number.')
}

export const entityId = (text: string): EntityId => {
  const id = parseEntityId(text)
  if (id === undefined) throw new InvalidArgumentError('Expected zns: or zns:svc: followed by 32 hexadecimal digits.')
  return id
}

export const typeOption = (): Option =>
  new Option('--type <type>', '`entity_type` in the API').choices(['agent', 'service'])

export const words = (text: string): readonly string[] =>
  text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')

/** Keeps the name that an option had in an earlier release working, so that scripts need no change. No help shows it. */
export const keepOlderName = (command: Command, name: string, olderName: string): void => {
  const option = command.options.find(({ long }) => long === name)
  if (option === undefined) throw new Error(`${command.name()} has no option ${name}`)
  const older = new Option(option.flags.replace(name, olderName)).hideHelp()
  if (option.parseArg !== undefined) older.argParser(option.parseArg)
  // Commander stores the value under this name, so the command sees only one option.
  older.attributeName = () => option.attributeName()
  command.addOption(older)
}
