/**
 * Description of one setting: name, kind, bounds and default.
 *
 * The parsers for file, environment and flags, the validation, `rollcall node config show` and
 * deploy/config/default.toml all use it.
 */
export type Setting =
  TextSetting | FlagSetting | NumberSetting | ChoiceSetting | ListSetting | PairsSetting | TablesSetting

interface Described {
  /** `section.key` in snake case, with the unit as suffix. The fields of a table have no section. */
  readonly key: string
  /**
   * One or two sentences: the effect of the setting and the cost of higher or lower values. Written to default.toml.
   */
  readonly reason: string
  /** Every table needs this field, with a value that is not empty. */
  readonly required?: true
  /** The value is never shown. */
  readonly secret?: true
}

/** Parses a text into one spelling. */
export interface Format {
  /** Completes "expected …". */
  readonly words: string
  readonly read: (text: string) => Reading<string>
}

export interface TextSetting extends Described {
  readonly kind: 'text'
  readonly default: string
  readonly format?: Format
  /**
   * The value is the path of a secret file. It is masked unless the file exists: users may have entered the secret
   * itself.
   */
  readonly secretFile?: true
  /** The value is the path of a file or directory that is no secret. */
  readonly path?: true
}

export interface FlagSetting extends Described {
  readonly kind: 'flag'
  readonly default: boolean
  /** The setting also takes a count from 2 to this number. `true` is the count 1. */
  readonly max?: number
}

/** `integer` accepts whole numbers, `number` also fractions. Both bounds are inclusive. */
export interface NumberSetting extends Described {
  readonly kind: 'integer' | 'number'
  readonly unit: string
  readonly default: number
  readonly min: number
  readonly max: number
}

export interface ChoiceSetting extends Described {
  readonly kind: 'choice'
  /** Empty if it matters whether somebody has chosen at all. */
  readonly default: string
  readonly choices: readonly string[]
}

/** List of texts: an array in the file, comma-separated in the environment and in flags. */
export interface ListSetting extends Described {
  readonly kind: 'list'
  readonly default: readonly string[]
  /** Without a format or choices, an item is any text. */
  readonly format?: Format
  readonly choices?: readonly string[]
  readonly max: number
}

/** Texts by name: `{ team = "payments" }` in the file, JSON in the environment and in flags. */
export interface PairsSetting extends Described {
  readonly kind: 'pairs'
  readonly default: Readonly<Record<string, string>>
  readonly max: number
}

/** List of tables: `[[section.key]]` in the file, JSON in the environment and in flags. */
export interface TablesSetting extends Described {
  readonly kind: 'tables'
  readonly default: readonly never[]
  readonly fields: readonly Setting[]
  readonly max: number
}

export interface Table {
  readonly [property: string]: SettingValue
}

export type SettingValue = string | number | boolean | readonly string[] | Table | readonly Table[]

/** A parsed value, with what the operator should change, or why there is none. An empty cause says nothing more. */
export type Reading<T = SettingValue> = { readonly value: T; readonly warning?: string } | { readonly cause: string }
