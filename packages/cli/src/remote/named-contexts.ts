/** Named contexts: the registries of several clusters, saved in `~/.rollcall/contexts.json`. */

import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { replaceFileSync } from '@rollcall/identity/node'
import { foldText, isJsonObject, type Json, withoutCredentials } from '@rollcall/protocol'
import { type Environment, homeOf, readJsonFile } from '../local/home.ts'
import { UsageError } from '../program/failure.ts'

export interface NamedContexts {
  /** Name of the context that commands use by default. */
  readonly current: string | undefined
  readonly registries: ReadonlyMap<string, readonly string[]>
}

const pathOf = (environment: Environment): string => join(homeOf(environment), '.rollcall', 'contexts.json')

/** Returns no contexts if the file does not exist. @throws UsageError if it is invalid. */
export const readContexts = (environment: Environment): NamedContexts => {
  const path = pathOf(environment)
  const { current, contexts } = readJsonFile(path) ?? {}
  const registries = new Map<string, readonly string[]>()
  // The next `context add` would delete what is ignored here.
  if (current !== undefined && typeof current !== 'string') throw new UsageError(`current in ${path} is not a name.`)
  if (contexts !== undefined && !isJsonObject(contexts))
    throw new UsageError(`contexts in ${path} is not a JSON object.`)
  for (const [name, urls] of Object.entries(contexts ?? {})) {
    if (!isTexts(urls)) throw new UsageError(`context ${name} in ${path} is not a list of URLs: ["https://…"].`)
    // A file that somebody has edited may have a password in a URL.
    registries.set(name, urls.map(withoutCredentials))
  }
  return { current: current && savedName({ current, registries }, current), registries }
}

const isTexts = (value: Json | undefined): value is readonly string[] =>
  Array.isArray(value) && value.length > 0 && value.every((item) => typeof item === 'string')

export const writeContexts = (environment: Environment, { current, registries }: NamedContexts): void => {
  const path = pathOf(environment)
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  replaceFileSync(path, `${JSON.stringify({ current, contexts: Object.fromEntries(registries) }, null, 2)}\n`)
}

/** Returns the spelling under which a name is saved, or the trimmed name if it is new. */
export const savedName = ({ registries }: NamedContexts, name: string): string =>
  registries.has(name)
    ? name
    : ([...registries.keys()].find((saved) => foldText(saved) === foldText(name)) ?? name.trim())

/** @throws UsageError if there is no context of this name. */
export const registriesOf = (contexts: NamedContexts, name: string): readonly string[] => {
  const { registries } = contexts
  const urls = registries.get(savedName(contexts, name))
  if (urls !== undefined) return urls
  const names = [...registries.keys()].join(', ') || 'none'
  throw new UsageError(`no context ${name}; saved contexts: ${names}. Add one with \`rollcall context add NAME URL\`.`)
}
