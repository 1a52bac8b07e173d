/** Typed configuration of a node: `heartbeat.interval_seconds` becomes `config.heartbeat.intervalSeconds`. */
import { propertyName } from './property-name.ts'
import type { SettingValue } from './setting.ts'
import { SETTINGS, type SettingKey } from './settings.ts'

type Camel<S extends string> = S extends `${infer Head}_${infer Tail}` ? `${Head}${Capitalize<Camel<Tail>>}` : S
type Known = (typeof SETTINGS)[number]
type Section = SettingKey extends `${infer S}.${string}` ? S : never
type ValueOf<S> = S extends { kind: 'flag' }
  ? boolean
  : S extends { kind: 'integer' | 'number' }
    ? number
    : S extends { kind: 'list' }
      ? readonly TextOf<S>[]
      : S extends { kind: 'pairs' }
        ? Readonly<Record<string, string>>
        : S extends { fields: readonly (infer F extends { key: string })[] }
          ? readonly { readonly [K in F as Camel<K['key']>]: ValueOf<K> }[]
          : TextOf<S>
type TextOf<S> = S extends { choices: readonly (infer C)[] } ? C : string

export type Config = {
  readonly [S in Section]: {
    readonly [K in Known as K['key'] extends `${S}.${infer Name}` ? Camel<Name> : never]: ValueOf<K>
  }
}

/** Splits `heartbeat.interval_seconds` into section and name. */
export const splitKey = (key: string): readonly [section: string, name: string] => {
  const dot = key.indexOf('.')
  return [key.slice(0, dot), key.slice(dot + 1)]
}

/** Builds the typed configuration from validated values. Every setting must have a value. */
export const toConfig = (values: ReadonlyMap<SettingKey, SettingValue>): Config => {
  const sections: Record<string, Record<string, SettingValue>> = {}
  for (const { key } of SETTINGS) {
    const value = values.get(key)
    if (value === undefined) throw new Error(`missing value for ${key}`)
    const [section, name] = splitKey(key)
    sections[section] = { ...sections[section], [propertyName(name)]: value }
  }
  // The type is derived from the same list as the loop.
  return sections as Config
}
