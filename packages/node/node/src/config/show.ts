import { propertyName, splitKey } from '@rollcall/settings'
import { type LoadedConfig, loadConfig } from './load.ts'
import { SETTINGS } from './settings.ts'
import type { NodeOptions } from './sources.ts'
import { showValue } from './values.ts'
import type { Environment } from './variable-names.ts'

/** One line of `rollcall node config show`. */
export interface ShownSetting {
  readonly key: string
  /** Printable value. Possible secrets are masked. */
  readonly value: string
  /** `default`, `file PATH`, `environment NAME` or `flag --NAME`. */
  readonly source: string
}

/** Invalid configuration. `problems` has one sentence per error. */
export class ConfigError extends Error {
  readonly problems: readonly string[]
  constructor(problems: readonly string[]) {
    super(problems.join('\n'))
    this.name = 'ConfigError'
    this.problems = problems
  }
}

/** Lists every setting with its value and source. @throws ConfigError if the configuration is invalid. */
export const showConfig = (options: NodeOptions, environment: Environment = process.env): readonly ShownSetting[] => {
  const loaded = loadConfig(options, environment)
  if (!loaded.ok) throw new ConfigError(loaded.problems)
  return shownSettings(loaded)
}

/** Like `showConfig`, for a configuration that is already loaded. A pipe can be read only once. */
export const shownSettings = (loaded: LoadedConfig & { readonly ok: true }): readonly ShownSetting[] => {
  const sections: Readonly<Record<string, Readonly<Record<string, unknown>>>> = loaded.config
  return SETTINGS.map((setting) => {
    const [section, name] = splitKey(setting.key)
    return {
      key: setting.key,
      value: showValue(setting, sections[section]?.[propertyName(name)]),
      source: loaded.sources.get(setting.key) ?? 'default',
    }
  })
}
