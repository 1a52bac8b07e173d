/** Options shared by several commands, and their parsers. */
import type { EntityFields } from '@rollcall/client'
import {
  type EntityId,
  type EntityType,
  FIELDS,
  PROFILE_FIELDS,
  type ProfileField,
  parseEntityId,
} from '@rollcall/protocol'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { UsageError } from './failure.ts'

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

export const typeOption = (): Option => new Option('--type <type>', 'type of the entity').choices(['agent', 'service'])

/** Options for the fields that the owner of an entity can change. */
export interface FieldOptions {
  readonly name?: string
  readonly url?: string
  readonly category?: string
  readonly tags?: string
  readonly summary?: string
  readonly protocol?: string
  readonly set?: readonly string[]
}

/** Entity options of `register` and `run`. */
export interface ProfileOptions extends FieldOptions {
  readonly type?: EntityType
  readonly developerKey?: string
  readonly index?: number
}

export const withFieldOptions = (command: Command): Command =>
  command
    .option('--name <name>', 'name of the entity')
    .option('--url <url>', 'URL at which the entity is reachable')
    .option('--category <word>', 'category of the entity')
    .option('--tags <a,b>', 'search tags, separated by commas')
    .option('--summary <text>', 'one-sentence description')
    .addOption(new Option('--protocol <name>', 'protocol that the entity speaks').choices(['mcp', 'a2a', 'http']))
    .option('--set <field=value>', 'set another field of the record, empty to remove it; repeatable', collect)

export const withProfileOptions = (command: Command): Command =>
  withFieldOptions(command)
    .addOption(typeOption())
    .option('--developer-key <file>', 'developer key that signs the developer proof of the entity')
    .option('--index <n>', 'derivation index of the entity key (default: from the key file)', count)

/** Converts options to record fields. Omits fields that were not given. */
export const profileFields = (options: FieldOptions): EntityFields => {
  const { name, url, category, tags, summary, protocol } = options
  if (url !== undefined && url !== '' && !/^https?:\/\//i.test(url))
    throw new UsageError(`invalid --url ${url}: expected http://… or https://…`)
  return {
    ...(name === undefined ? {} : { name }),
    ...(url === undefined ? {} : { entity_url: url }),
    ...(category === undefined ? {} : { category }),
    ...(tags === undefined ? {} : { tags: words(tags) }),
    ...(summary === undefined ? {} : { summary }),
    ...(protocol === undefined ? {} : { capability_summary: { protocols: [protocol] } }),
    ...assignments(options.set),
  }
}

/**
 * Parses `field=value`: tags as a comma-separated list, pricing and capabilities as JSON, the rest as text. An empty
 * value removes an optional field. @throws UsageError for an unknown field or invalid JSON.
 */
export const assignments = (texts: readonly string[] = []): EntityFields => Object.fromEntries(texts.map(assignment))

const assignment = (text: string): readonly [string, unknown] => {
  const equals = text.indexOf('=')
  const field = text.slice(0, Math.max(0, equals))
  const value = text.slice(equals + 1)
  if (!(PROFILE_FIELDS as readonly string[]).includes(field)) {
    throw new UsageError(`unknown field in --set ${text}; expected one of ${PROFILE_FIELDS.join(', ')}.`)
  }
  if (field === 'tags') return [field, words(value)]
  if (FIELDS[field as ProfileField].type.schema.type === 'string') return [field, value]
  try {
    return [field, value === '' ? null : JSON.parse(value)]
  } catch (error) {
    throw new UsageError(`--set ${field}: invalid JSON: ${error instanceof Error ? error.message : String(error)}.`)
  }
}

export const words = (text: string): readonly string[] =>
  text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
