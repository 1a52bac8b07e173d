/** Typed values of settings: `heartbeat.interval_seconds` becomes `config.heartbeat.intervalSeconds`. */
import { propertyName } from './property-name.ts'
import type { Setting, SettingValue } from './setting.ts'

type Camel<S extends string> = S extends `${infer Head}_${infer Tail}` ? `${Head}${Capitalize<Camel<Tail>>}` : S
type SectionOf<Key> = Key extends `${infer S}.${string}` ? S : never
type ValueOf<S> = S extends { kind: 'flag' }
  ? boolean | (S extends { max: number } ? number : never)
  : S extends { kind: 'integer' | 'number' }
    ? number
    : S extends { kind: 'list' }
      ? readonly TextOf<S>[]
      : S extends { kind: 'pairs' }
        ? Readonly<Record<string, string>>
        : S extends { fields: readonly (infer F extends { key: string })[] }
          ? readonly { readonly [K in F as Camel<K['key']>]: ValueOf<K> }[]
          : TextOf<S>
type TextOf<S> = S extends { choices: readonly (infer C)[] } ? C | (S extends { default: '' } ? '' : never) : string

export type ConfigOf<Settings extends readonly Setting[]> = {
  readonly [S in SectionOf<Settings[number]['key']>]: {
    readonly [K in Settings[number] as K['key'] extends `${S}.${infer Name}` ? Camel<Name> : never]: ValueOf<K>
  }
}

/** Splits `heartbeat.interval_seconds` into section and name. */
export const splitKey = (key: string): readonly [section: string, name: string] => {
  const dot = key.indexOf('.')
  return [key.slice(0, dot), key.slice(dot + 1)]
}

/** Builds the typed configuration from validated values, by key. A setting without a value has its default. */
export const configOf = <Settings extends readonly Setting[]>(
  settings: Settings,
  values: ReadonlyMap<string, SettingValue>,
): ConfigOf<Settings> => {
  const sections: Record<string, Record<string, SettingValue>> = {}
  for (const setting of settings) {
    const [section, name] = splitKey(setting.key)
    sections[section] = { ...sections[section], [propertyName(name)]: values.get(setting.key) ?? setting.default }
  }
  // The type is derived from the same list as the loop.
  return sections as ConfigOf<Settings>
}
