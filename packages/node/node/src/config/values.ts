/** Parses, validates and prints the values of settings. */
import { existsSync } from 'node:fs'
import { parsePath, withoutQuotes } from '@rollcall/identity/node'
import { cutText, isJsonObject, maskControls, parseDuration, quoteText, withoutCredentials } from '@rollcall/protocol'
import {
  type ListSetting,
  type NumberSetting,
  propertyName,
  type Reading,
  type Setting,
  type TablesSetting,
  type TextSetting,
} from '@rollcall/settings'
import { readPairs, readTables } from './tables.ts'

const TEXT_CHARS_MAX = 4096

/** Describes the allowed values, to complete "expected …". */
export const describeAllowed = (setting: Setting): string => {
  switch (setting.kind) {
    case 'flag':
      return setting.max === undefined ? 'true or false' : `true, false, or a whole number up to ${setting.max}`
    case 'integer':
    case 'number': {
      const kind = setting.kind === 'integer' ? 'a whole number' : 'a number'
      return `${kind} of ${setting.unit} from ${setting.min} to ${setting.max}`
    }
    case 'choice':
      return `one of ${setting.choices.join(', ')}`
    case 'list':
      return `a list of at most ${setting.max}, each ${describeAllowed(itemOf(setting))}`
    case 'pairs':
      return `a table of at most ${setting.max} texts`
    case 'tables':
      return `at most ${setting.max} tables with the keys ${setting.fields.map(({ key }) => key).join(', ')}`
    case 'text':
      return setting.format?.words ?? `a text of at most ${TEXT_CHARS_MAX} characters`
  }
}

const itemOf = ({ key, reason, format, choices }: ListSetting): Setting =>
  choices === undefined
    ? { key, reason, kind: 'text', default: '', ...(format && { format }) }
    : { key, reason, kind: 'choice', default: choices[0] ?? '', choices }

const INVALID = { cause: '' } as const

/** Parses and validates a value of the file, or the text of a variable or flag. `home` replaces `~` in paths. */
export const readValue = (setting: Setting, raw: unknown, home: string): Reading => {
  if (setting.kind === 'text') return typeof raw === 'string' ? readText(setting, raw, home) : INVALID
  if (setting.kind === 'list') return readList(setting, raw)
  if (setting.kind === 'pairs') return readPairs(setting, raw)
  if (setting.kind === 'tables')
    return readTables(setting, raw, {
      read: (field, given) => readValue(field, given, home),
      describe: describeAllowed,
    })
  if (typeof raw === 'object') return INVALID
  const word = bare(String(raw)).toLowerCase()
  if (/\s#/.test(word)) return { cause: 'move the comment to a line of its own' }
  switch (setting.kind) {
    case 'flag':
      if (/^(?:true|t|yes|y|on|1|enabled?)$/.test(word)) return { value: true }
      if (/^[1-9]\d*$/.test(word) && Number(word) <= (setting.max ?? 0)) return { value: Number(word) }
      return /^(?:false|f|no|n|off|0|disabled?)$/.test(word) ? { value: false } : INVALID
    case 'choice': {
      const value = word === 'warning' ? 'warn' : word
      return setting.choices.includes(value) || value === setting.default ? { value } : INVALID
    }
    default:
      return readNumber(setting, word)
  }
}

const bare = (text: string): string => withoutQuotes(text.trim()).trim()

const readText = (setting: TextSetting, text: string, home: string): Reading => {
  if (text.length > TEXT_CHARS_MAX) return INVALID
  if (setting.format !== undefined) return setting.format.read(bare(text))
  if (setting.path !== true && setting.secretFile !== true) return { value: bare(text) }
  const parsed = parsePath(text, home)
  if (!parsed.ok) return { cause: parsed.message }
  const { path: value, warning } = parsed.value
  return warning === undefined ? { value } : { value, warning }
}

const readNumber = (setting: NumberSetting, word: string): Reading => {
  if (/\d,\d/.test(word)) return { cause: 'a comma is ambiguous: write 1.5 or 1500' }
  if (setting.unit === 'bytes' && /\d ?[kmg]b?$/.test(word))
    return { cause: 'the unit may count in 1000 or 1024: write KiB, MiB or GiB' }
  const value = numberIn(word.replace(/(?<=\d)_(?=\d)/g, ''), setting.unit)
  const isValid = value >= setting.min && value <= setting.max && (setting.kind === 'number' || Number.isInteger(value))
  return isValid ? { value } : INVALID
}

/** Returns the number in the unit of its setting, or NaN. */
const numberIn = (word: string, unit: string): number => {
  if (/^[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?$/.test(word)) return Number(word)
  if (unit === 'seconds' || unit === 'milliseconds') {
    const duration = parseDuration(word)
    return duration.ok ? duration.value / (unit === 'seconds' ? 1000 : 1) : Number.NaN
  }
  const [, amount, prefix = ''] = /^(\d+(?:\.\d+)?) ?(?:([kmg])ib?|b)$/.exec(word) ?? []
  return unit === 'bytes' ? Number(amount) * 1024 ** ['', 'k', 'm', 'g'].indexOf(prefix) : Number.NaN
}

const readList = (setting: ListSetting, raw: unknown): Reading => {
  const items: unknown = typeof raw === 'string' ? itemsIn(raw) : raw
  if (!Array.isArray(items)) return INVALID
  if (items.length > setting.max) return { cause: `it has ${items.length}` }
  const values: string[] = []
  let warning: string | undefined
  for (const [index, item] of items.entries()) {
    const reading = typeof item === 'string' ? readValue(itemOf(setting), item, '') : INVALID
    if ('cause' in reading) return { cause: `item ${index + 1}: ${reading.cause || 'invalid'}` }
    values.push(String(reading.value))
    warning ??= reading.warning
  }
  return warning === undefined ? { value: values } : { value: values, warning }
}

/** Splits at commas and spaces, also within the brackets of TOML or JSON. A password may contain a comma. */
const itemsIn = (written: string): readonly string[] => {
  const text = bare(written).replace(/^\[(\s*(?:["'/*].*|\w+:\/\/.*)?)\]$/s, '$1')
  return text.includes('@') ? [text] : text.split(/[\s,]+/).filter((item) => item !== '')
}

const SHOWN_CHARS_MAX = 200

/** Formats a value for display. Masks secrets and truncates long texts. */
export const showValue = (setting: Setting, value: unknown): string => {
  if (setting.secret === true && String(value) !== '') return '********'
  if (setting.kind === 'tables') return showTables(setting, value)
  if (setting.kind === 'text' && setting.secretFile === true && value !== '') {
    return typeof value === 'string' && existsSync(value) ? value : '********'
  }
  const shown = 'format' in setting ? withoutPasswords(value) : value
  const isText = typeof shown === 'string' && (setting.kind === 'text' || setting.kind === 'choice')
  if (isText && maskControls(shown) !== shown) return quoteText(shown, SHOWN_CHARS_MAX)
  const text = isText ? shown : (JSON.stringify(shown) ?? String(shown))
  const cut = cutText(text, SHOWN_CHARS_MAX)
  return cut === text ? text : `${cut}…`
}

/** Shows the fields that differ from their defaults. An invalid text may hold a secret anywhere, and is not shown. */
const showTables = ({ fields }: TablesSetting, tables: unknown): string => {
  if (!Array.isArray(tables) || !tables.every(isJsonObject)) return '…'
  const shown = tables.map((table) =>
    fields.flatMap((field) => {
      const value = table[propertyName(field.key)] ?? table[field.key] ?? field.default
      return JSON.stringify(value) === JSON.stringify(field.default) ? [] : `${field.key} = ${showValue(field, value)}`
    }),
  )
  return `[${shown.map((pairs) => `{ ${pairs.join(', ')} }`).join(', ')}]`
}

/** The text may be a list, in which a password cannot be told from the items before it. */
const withoutPasswords = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withoutPasswords)
  if (typeof value !== 'string') return value
  const text = withoutCredentials(value)
  return /:.*:.*@/.test(text.slice(0, TEXT_CHARS_MAX)) ? `…${text.slice(text.lastIndexOf('@') + 1)}` : text
}
