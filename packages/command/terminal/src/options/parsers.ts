/** Options shared by several commands, and their parsers. */
import { type EntityId, parseEntityId } from '@rollcall/protocol'
import { InvalidArgumentError, Option } from 'commander'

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
