/** Reads the settings in a policy file with the rules of a node's own file, and writes them back. */
import { isJsonObject, type PolicySettings, policySettingsOf } from '@rollcall/protocol'
import { configOf, propertyName, type Setting, type SettingValue, splitKey, type Table } from '@rollcall/settings'
import { nearest } from './nearest.ts'
import { contradictions } from './relations.ts'
import { SETTINGS } from './settings.ts'
import { describeAllowed, readValue } from './values.ts'

/** A fault of a file, with the keys and indexes that lead to it. */
export interface FileProblem {
  readonly path: readonly (string | number)[]
  readonly text: string
}

const OTHER_KEYS = ['registration.policy', 'registration.developers', 'log.calls', 'log.audit']
const OF_POLICY: readonly Setting[] = SETTINGS.filter(
  ({ key }) => key.startsWith('access.') || OTHER_KEYS.includes(key),
)
const OWN_FILE = "belongs in each node's own file"

/** @param given values by key, such as `access.read`. */
export const readPolicySettings = (
  given: ReadonlyMap<string, unknown>,
): { readonly settings: PolicySettings; readonly problems: readonly FileProblem[] } => {
  const values = new Map<string, SettingValue>()
  const problems = [...given].flatMap(([key, raw]): readonly FileProblem[] => {
    const setting = OF_POLICY.find((one) => one.key === key)
    if (setting === undefined) return [{ path: splitKey(key), text: unknownKey(key) }]
    const reading = readValue(setting, raw, '')
    if ('cause' in reading) return [invalidValue(setting, reading.cause)]
    values.set(key, reading.value)
    return key === 'access.issuers' ? pathsIn([raw].flat()) : []
  })
  const config = configOf(SETTINGS, values)
  const vague = config.access.issuers.length > 1 ? config.access.grants.findIndex(({ issuer }) => issuer === '') : -1
  if (vague >= 0)
    problems.push({
      path: ['access', 'grants', vague],
      text: 'the grant needs its issuer, because access.issuers has several',
    })
  if (config.registration.developers.length > 0 && config.registration.policy !== 'developers')
    problems.push({
      path: ['registration', 'developers'],
      text: 'registration.developers restricts nothing unless registration.policy is "developers"',
    })
  return { settings: policySettingsOf(config), problems }
}

const unknownKey = (key: string): string => {
  if (SETTINGS.some((one) => one.key === key)) return `${key} ${OWN_FILE}`
  const near = nearest(
    key.slice(0, 200),
    OF_POLICY.map((one) => one.key),
  )
  return `unknown setting ${key}${near === undefined ? '' : `; did you mean ${near}?`}`
}

const invalidValue = (setting: Setting, cause: string): FileProblem => {
  const [, number, rest = ''] = /^table (\d+): (.*)$/s.exec(cause) ?? []
  if (number === undefined)
    return {
      path: splitKey(setting.key),
      text: `invalid ${setting.key}: expected ${describeAllowed(setting)}${cause && `; ${cause}`}`,
    }
  const field = /^(?:unknown key ")?(\w+)/.exec(rest)?.[1] ?? ''
  return { path: [...splitKey(setting.key), Number(number) - 1, field], text: `invalid ${setting.key}: ${rest}` }
}

const pathsIn = (issuers: readonly unknown[]): readonly FileProblem[] =>
  issuers.flatMap((issuer, at) =>
    Object.keys(isJsonObject(issuer) ? issuer : {})
      .filter((key) => key.endsWith('_file'))
      .map((key) => ({
        path: ['access', 'issuers', at, key],
        text: `${key} ${OWN_FILE}, in an entry with the same issuer and keys_url`,
      })),
  )

/** @param keysInFiles the issuers for which a node has a `keys_file`, and which therefore need no URL. */
export const policyContradictions = (
  { access }: PolicySettings,
  keysInFiles: readonly string[],
): readonly FileProblem[] => {
  const issuers = access.issuers.map((one) => ({
    ...one,
    caFile: '',
    tokenFile: '',
    keysFile: one.keysUrl === '' && keysInFiles.includes(one.issuer) ? 'at the nodes' : '',
  }))
  return contradictions({ ...configOf(SETTINGS, new Map()), access: { ...access, issuers } }).map((text) => {
    const [, key = '', number = '1'] = /^invalid (\w+\.\w+)(?:, entry (\d+))?/.exec(text) ?? []
    return { path: [...splitKey(key), Number(number) - 1], text: text.replace(/\.$/, '') }
  })
}

/** Returns the sections of a file with these settings. */
export const policyDocument = (settings: PolicySettings): Readonly<Record<string, Table>> => {
  const sections = Object.entries(settings).map(
    ([section, values]) =>
      [
        section,
        written(
          OF_POLICY.filter(({ key }) => splitKey(key)[0] === section),
          values,
        ),
      ] as const,
  )
  return Object.fromEntries(sections.filter(([, table]) => Object.keys(table).length > 0))
}

const written = (settings: readonly Setting[], values: Table): Table =>
  Object.fromEntries(
    settings.flatMap((setting) => {
      const name = setting.key.replace(/^\w+\./, '')
      const value = values[propertyName(name)] ?? setting.default
      if (JSON.stringify(value) === JSON.stringify(setting.default)) return []
      return [
        [
          name,
          setting.kind === 'tables' ? (value as readonly Table[]).map((one) => written(setting.fields, one)) : value,
        ],
      ]
    }),
  )
