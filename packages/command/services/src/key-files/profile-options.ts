/** Options that describe an entity, and their conversion to the fields of its record. */
import type { EntityFields } from '@rollcall/client'
import {
  type EntityLabels,
  type EntityType,
  FIELDS,
  foldText,
  isJsonObject,
  jsonProblem,
  PROFILE_FIELDS,
  type ProfileField,
  parseHttpUrl,
  parseLabel,
  quoteText,
  splitUrl,
  textsIn,
  withOpenUrls,
} from '@rollcall/protocol'
import { collect, count, typeOption, UsageError, words } from '@rollcall/terminal'
import { type Command, InvalidArgumentError, Option } from 'commander'

/** Options for the fields that the owner of an entity can change. */
export interface FieldOptions {
  readonly name?: string
  readonly url?: string
  readonly category?: string
  readonly tags?: readonly string[]
  readonly summary?: string
  readonly protocol?: string
  readonly version?: string
  readonly label?: readonly string[]
  readonly set?: readonly string[]
}

/** Entity options of `register` and `run`. */
export interface ProfileOptions extends FieldOptions {
  readonly type?: EntityType
  readonly developerKey?: string
  readonly index?: number
}

const PROTOCOLS = ['mcp', 'a2a', 'http']
const URL_FIELDS: readonly string[] = ['entity_url', 'service_endpoint', 'openapi_url']

const protocolName = (text: string): string => {
  const name = text.trim().toLowerCase()
  if (PROTOCOLS.includes(name)) return name
  throw new InvalidArgumentError(`Allowed choices are ${PROTOCOLS.join(', ')}.`)
}

export const withFieldOptions = (command: Command): Command =>
  command
    .option('--name <name>', 'name of the service')
    .option('--url <url>', 'URL at which callers reach it')
    .option('--category <word>', 'category, by which searches can filter')
    .option('--tags <a,b>', 'search tags, separated by commas or as a JSON list; repeatable', collect)
    .option('--summary <text>', 'one-sentence description')
    .addOption(new Option('--protocol <name>', 'protocol that it speaks').choices(PROTOCOLS).argParser(protocolName))
    .option('--version <text>', 'version, by which callers can select it')
    .option('--label <key:value>', 'label by which callers can select it, empty to remove it; repeatable', collect)
    .option('--set <field=value>', 'set another field of the record, empty to remove it; repeatable', collect)

export const withProfileOptions = (command: Command): Command =>
  withFieldOptions(command)
    .addOption(typeOption())
    .option('--developer-key <file>', 'key file that owns the instance, in place of a team')
    .option(
      '--index <n>',
      'index with which the key was derived from that of its owner (default: from the key file)',
      count,
    )

/** Converts options to record fields. Omits fields that were not given. @throws UsageError for an invalid value, or a secret. */
export const profileFields = (options: FieldOptions): EntityFields => {
  const { fields, places } = withOpenUrls(writtenFields(options))
  if (places.length === 0) return fields
  throw new UsageError(`${places[0]} looks like a secret, which every reader of the registry would see; remove it.`)
}

const writtenFields = (options: FieldOptions): EntityFields => {
  const { name, url, category, tags, summary, protocol, version, label, set = [] } = options
  const assigned = Object.fromEntries(set.map(assignment))
  const { capability_summary: capabilities } = assigned
  return {
    ...(name === undefined ? {} : { name }),
    ...(url === undefined ? {} : { entity_url: openUrlOf(url) }),
    ...(category === undefined ? {} : { category }),
    ...(tags === undefined ? {} : { tags: tags.flatMap(tagsOf) }),
    ...(summary === undefined ? {} : { summary }),
    ...(protocol === undefined ? {} : { capability_summary: { protocols: [protocol] } }),
    ...(version === undefined ? {} : { version: version.trim() }),
    ...(label === undefined ? {} : { labels: withLabels({}, label) }),
    ...assigned,
    ...(protocol !== undefined &&
      isJsonObject(capabilities) && {
        capability_summary: {
          ...capabilities,
          protocols: [...new Set([protocol, ...textsIn(capabilities.protocols)])],
        },
      }),
  }
}

/** A comma separates labels only before another key and value, because values may contain commas. */
const BETWEEN_LABELS = /,(?=\s*(?:[^\s,:=]+\s*[:=]|$))/

/** Returns the labels after applying `key:value` and `key=value`. An empty value removes a label. */
export const withLabels = (labels: EntityLabels, texts: readonly string[]): EntityLabels => {
  const byKey = new Map(Object.entries(labels).map((entry) => [foldText(entry[0]), entry]))
  for (const text of texts.flatMap((one) => one.split(BETWEEN_LABELS)).filter((one) => one.trim() !== '')) {
    const label = parseLabel(text, '--label')
    if (!label.ok) throw new UsageError(label.message)
    const { key, value } = label.value
    if (value === undefined) throw new UsageError(`--label ${key} has no value; write it as in env:prod.`)
    if (value === '') byKey.delete(foldText(key))
    else byKey.set(foldText(key), [key, value])
  }
  return Object.fromEntries(byKey.values())
}

/** Keeps the spelling of a whole URL. Only `HOST:PORT` gets a scheme: without a port, https is as likely as http. */
const urlOf = (text: string, option: string): string => {
  const trimmed = text.trim()
  if (trimmed === '') return ''
  const port = /^[^/]*:(\d+)(?:\/|$)/.exec(trimmed)?.[1]
  const whole = port === undefined ? trimmed : `${port === '443' ? 'https' : 'http'}://${trimmed}`
  const url = parseHttpUrl(whole, { field: `invalid ${option}: the URL`, ofEntity: true })
  if (url.ok) return whole
  throw new UsageError(url.message)
}

/** No watcher is there to keep a secret, and a URL without it might not be the one that was meant. */
const openUrlOf = (text: string): string => {
  const url = urlOf(text, '--url')
  const { open, hidden: [first] = [] } = splitUrl(url) ?? {}
  if (first === undefined) return url
  const isEvident = splitUrl(url, 'evident')?.hidden.length !== 0
  const other = isEvident ? '' : ', or, if it is no secret, --set entity_url=URL'
  throw new UsageError(
    `${first.place} of --url may be a secret, which every reader of the registry would see; pass ${open ?? 'another URL'}${other}. \`rollcall run --url\` keeps a secret from the registry.`,
  )
}

/** A tag with a comma needs the form of a JSON list. */
const tagsOf = (text: string): readonly string[] => {
  if (!/^\s*\[\s*["\]]/.test(text)) return words(text)
  const list = jsonOf(text, 'tags')
  if (Array.isArray(list) && list.every((tag) => typeof tag === 'string')) return list
  throw new UsageError('tags: expected a list of texts, such as ["a", "b"].')
}

const jsonOf = (text: string, what: string): unknown => {
  const problem = jsonProblem(text)
  if (problem === undefined) return JSON.parse(text)
  throw new UsageError(`${what}: invalid JSON: ${problem}.`)
}

/** Parses `field=value`: tags as a list, pricing and capabilities as JSON, the rest as text. Empty removes a field. */
const assignment = (text: string): readonly [string, unknown] => {
  const equals = text.indexOf('=')
  const field = text.slice(0, Math.max(0, equals)).trim().toLowerCase()
  const value = text.slice(equals + 1)
  if (!(PROFILE_FIELDS as readonly string[]).includes(field)) {
    // The value may be a URL with a password.
    const problem = equals < 0 ? 'no = in --set' : `unknown field in --set: ${quoteText(field)}`
    throw new UsageError(`${problem}; expected one of ${PROFILE_FIELDS.join(', ')}, as FIELD=VALUE.`)
  }
  if (field === 'tags') return [field, tagsOf(value)]
  if (URL_FIELDS.includes(field)) return [field, urlOf(value, `--set ${field}`)]
  if (FIELDS[field as ProfileField].type.schema.type === 'string') return [field, value]
  return [field, value === '' ? null : jsonOf(value, `--set ${field}`)]
}
