/** Named contexts: the registries of several clusters, saved in `~/.rollcall/contexts.json`. */

import { dirname, join } from 'node:path'
import { makeUserFolder, writeUserFile } from '@rollcall/identity/node'
import { foldText, isJsonObject, type Json, withoutCredentials } from '@rollcall/protocol'
import { type Environment, homeOf, readJsonFile, UsageError } from '@rollcall/terminal'

export interface SavedCluster {
  readonly urls: readonly string[]
  /** Certificate of the CA that has signed those of the nodes, in PEM. */
  readonly ca?: string | undefined
  /** The folder of `cluster init`, from which commands take the admin's token and the cluster key. */
  readonly folder?: string | undefined
}

export interface NamedContexts {
  /** Name of the context that commands use by default. */
  readonly current: string | undefined
  readonly clusters: ReadonlyMap<string, SavedCluster>
}

const pathOf = (environment: Environment): string => join(homeOf(environment), '.rollcall', 'contexts.json')

/** Returns no contexts if the file does not exist. @throws UsageError if it is invalid. */
export const readContexts = (environment: Environment): NamedContexts => {
  const path = pathOf(environment)
  const { current, contexts } = readJsonFile(path) ?? {}
  const clusters = new Map<string, SavedCluster>()
  // The next `context add` would delete what is ignored here.
  if (current !== undefined && typeof current !== 'string') throw new UsageError(`current in ${path} is not a name.`)
  if (contexts !== undefined && !isJsonObject(contexts))
    throw new UsageError(`contexts in ${path} is not a JSON object.`)
  for (const [name, entry] of Object.entries(contexts ?? {})) {
    const { urls, ca, folder } = isJsonObject(entry) ? entry : { urls: entry, ca: undefined, folder: undefined }
    if (!isTexts(urls)) throw new UsageError(`context ${name} in ${path} is not a list of URLs: ["https://…"].`)
    // A file that somebody has edited may have a password in a URL.
    clusters.set(name, { urls: urls.map(withoutCredentials), ca: ca?.toString(), folder: folder?.toString() })
  }
  return { current: current && savedName({ current, clusters }, current), clusters }
}

const isTexts = (value: Json | undefined): value is readonly string[] =>
  Array.isArray(value) && value.length > 0 && value.every((item) => typeof item === 'string')

export const writeContexts = (environment: Environment, { current, clusters }: NamedContexts): void => {
  const path = pathOf(environment)
  makeUserFolder(dirname(path))
  const entries = [...clusters].map(([name, one]) => [name, (one.ca ?? one.folder) === undefined ? one.urls : one])
  writeUserFile(path, `${JSON.stringify({ current, contexts: Object.fromEntries(entries) }, null, 2)}\n`)
}

/** Returns the spelling under which a name is saved, or the trimmed name if it is new. */
export const savedName = ({ clusters }: NamedContexts, name: string): string =>
  clusters.has(name) ? name : ([...clusters.keys()].find((saved) => foldText(saved) === foldText(name)) ?? name.trim())

/** @throws UsageError if there is no context of this name. */
export const registriesOf = (contexts: NamedContexts, name: string): readonly string[] => {
  const { clusters } = contexts
  const urls = clusters.get(savedName(contexts, name))?.urls
  if (urls !== undefined) return urls
  const names = [...clusters.keys()].join(', ') || 'none'
  throw new UsageError(`no context ${name}; saved contexts: ${names}. Add one with \`rollcall context add NAME URL\`.`)
}

/**
 * Returns the saved cluster that has all these URLs, so that `--registry` with one of its nodes works like the context. Only
 * clusters with HTTPS have more than their URLs.
 */
export const savedClusterOf = (
  environment: Environment,
  { urls, context }: { readonly urls: readonly string[]; readonly context?: string | undefined },
): SavedCluster | undefined => {
  if (!urls.every((url) => url.startsWith('https:'))) return undefined
  const contexts = readContexts(environment)
  if (context !== undefined) return contexts.clusters.get(savedName(contexts, context))
  return contexts.clusters.values().find((one) => (one.ca ?? one.folder) && urls.every((url) => one.urls.includes(url)))
}
