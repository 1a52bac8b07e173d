/** Loads the configuration from flags, environment, file and defaults, and validates it. */

import { homedir, hostname } from 'node:os'
import { parsePath } from '@rollcall/identity/node'
import { configOf, type SettingValue } from '@rollcall/settings'
import { deriveAddresses } from './addresses.ts'
import { contradictions } from './relations.ts'
import { type Config, SETTINGS, type SettingKey } from './settings.ts'
import { fromEnvironment, fromFile, fromFlags, type NodeOptions } from './sources.ts'
import { describeAllowed, readValue, showValue } from './values.ts'
import type { Environment } from './variable-names.ts'
import { unknownVariables } from './variables.ts'

/** The difference between the defaults of the idle limit of sessions and of the threshold. */
const IDLE_MARGIN_SECONDS = 60

export type LoadedConfig =
  | {
      readonly ok: true
      readonly config: Config
      /** Path of the settings file, or empty. */
      readonly file: string
      readonly sources: ReadonlyMap<SettingKey, string>
      /** What the file says, also where a variable or a flag overrides it. */
      readonly inFile: ReadonlyMap<SettingKey, unknown>
      /** The settings that a variable or a flag sets. */
      readonly overridden: ReadonlySet<SettingKey>
      /** One sentence for each setting that the operator should change. */
      readonly warnings: readonly string[]
    }
  | { readonly ok: false; readonly problems: readonly string[] }

/**
 * Loads the configuration of a node. Flags override the environment, the environment overrides the file, the file
 * overrides the defaults. The file is `options.config` or ROLLCALL_CONFIG. Reports every problem, not only the first.
 */
export const loadConfig = (options: NodeOptions, environment: Environment): LoadedConfig => {
  const home = environment.HOME || homedir()
  const named = parsePath((options.config ?? environment.ROLLCALL_CONFIG ?? '').trim(), home)
  if (!named.ok) return { ok: false, problems: [`invalid configuration file: ${named.message}.`] }
  const { path: file, warning: fileWarning } = named.value
  const ofFile = file === '' ? [] : [fromFile(file)]
  const inFile = new Map(ofFile.flatMap((part) => part.given).map(({ setting, raw }) => [setting.key, raw]))
  const overriding = [fromEnvironment(environment), fromFlags(options)]
  const overridden = new Set(overriding.flatMap((part) => part.given).map(({ setting }) => setting.key))
  const gathered = [...ofFile, ...overriding]
  const problems = gathered.flatMap((part) => part.problems)
  const remarks = new Map<SettingKey, readonly string[]>()
  const values = new Map<SettingKey, SettingValue>(SETTINGS.map((setting) => [setting.key, setting.default]))
  const sources = new Map<SettingKey, string>(SETTINGS.map((setting) => [setting.key, 'default']))
  for (const { setting, raw, source } of gathered.flatMap((part) => part.given)) {
    const reading = readValue(setting, raw, home)
    if ('cause' in reading) {
      const cause = reading.cause === '' ? '' : `; ${reading.cause}`
      problems.push(
        `invalid ${setting.key} = ${showValue(setting, raw)} (${source}): expected ${describeAllowed(setting)}${cause}.`,
      )
      continue
    }
    remarks.set(setting.key, reading.warning === undefined ? [] : [`${setting.key} (${source}) ${reading.warning}.`])
    values.set(setting.key, reading.value)
    sources.set(setting.key, source)
  }
  if (values.get('node.name') === '') values.set('node.name', hostname())
  deriveAddresses(values, sources)
  const warnings: string[] = []
  if (fileWarning !== undefined) warnings.push(`the path of the configuration file ${fileWarning}.`)
  warnings.push(...[...remarks.values()].flat(), ...unknownVariables(environment).map(({ warning }) => warning))
  const threshold = Number(values.get('heartbeat.inactive_threshold_seconds'))
  if (
    sources.get('limits.socket_idle_seconds') === 'default' &&
    threshold >= Number(values.get('limits.socket_idle_seconds'))
  ) {
    values.set('limits.socket_idle_seconds', threshold + IDLE_MARGIN_SECONDS)
    sources.set('limits.socket_idle_seconds', 'raised to fit heartbeat.inactive_threshold_seconds')
  }
  const config = configOf(SETTINGS, values)
  if (problems.length === 0) problems.push(...contradictions(config))
  return problems.length === 0
    ? { ok: true, config, file, sources, inFile, overridden, warnings }
    : { ok: false, problems }
}
