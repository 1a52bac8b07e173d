/** Chooses the registry of a command. */

import { join } from 'node:path'
import { registryUrls } from '@rollcall/client'
import { withoutQuotes } from '@rollcall/identity/node'
import { type Environment, homeOf, readJsonFile, UsageError } from '@rollcall/terminal'
import { type NamedContexts, readContexts, registriesOf } from './named-contexts.ts'

export const DEFAULT_REGISTRY = 'http://127.0.0.1:8081'

export interface ChosenRegistries {
  /** In order of preference. */
  readonly urls: readonly string[]
  /** `--registry`, an environment variable, a file path, or `default`. */
  readonly source: string
  /** Present if they are those of a saved context. */
  readonly context?: string | undefined
}

/** Registries chosen by options of the command line. */
export interface RegistryOptions {
  readonly registry?: readonly string[]
  /** Name of a saved context. */
  readonly context?: string
}

/**
 * Uses the first of: --registry, --context, ROLLCALL_REGISTRY_URL, ZYND_REGISTRY_URL, the current context, Zynd's
 * configuration file, a node on this machine. Variables may list several URLs, separated by commas. @throws UsageError if
 * a URL is invalid.
 */
export const chooseRegistries = (options: RegistryOptions, environment: Environment): ChosenRegistries => {
  const chosen = firstSet(options, environment)
  return checkRegistries({ ...chosen, urls: chosen.urls.map((text) => text.replaceAll(URL_TOKEN, '')) })
}

/** The end of a URL for Zynd's clients. This command shares their settings, but sends the token in a header, and never prints it. */
const URL_TOKEN = /\/+t\/(rcc_[\w.-]+)/g

export const tokenInUrls = (options: RegistryOptions, environment: Environment): string | undefined =>
  firstSet(options, environment).urls.join().matchAll(URL_TOKEN).next().value?.[1]

/** Returns `chosen` with its URLs in one spelling. @throws UsageError if there is none, or if one is invalid. */
export const checkRegistries = ({ urls: written, source, context }: ChosenRegistries): ChosenRegistries => {
  if (written.join().match(URL_TOKEN))
    throw new UsageError(`invalid registry: the URL has a token; pass that as --token instead (${source})`)
  let urls: readonly string[]
  try {
    urls = registryUrls(written.map((url) => withoutQuotes(url.trim())))
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(`${error.message} (${source})`) : error
  }
  if (urls.length === 0) throw new UsageError(`invalid registry: the URL is empty (${source})`)
  return { urls, source, ...(context !== undefined && { context }) }
}

const firstSet = ({ registry = [], context }: RegistryOptions, environment: Environment): ChosenRegistries => {
  if (registry.length > 0) return { urls: registry, source: '--registry' }
  if (context !== undefined) return fromContext(readContexts(environment), context)
  for (const name of ['ROLLCALL_REGISTRY_URL', 'ZYND_REGISTRY_URL']) {
    const text = environment[name] ?? ''
    if (/[^\s,"']/.test(text)) return { urls: [text], source: name }
  }
  const contexts = readContexts(environment)
  if (contexts.current !== undefined) return fromContext(contexts, contexts.current)
  const path = join(environment.ZYND_HOME ?? join(homeOf(environment), '.zynd'), 'config.json')
  const url = readJsonFile(path)?.registry_url ?? ''
  if (typeof url !== 'string') throw new UsageError(`registry_url in ${path} is not one URL in quotes.`)
  return url === '' ? { urls: [DEFAULT_REGISTRY], source: 'default' } : { urls: [url], source: path }
}

const fromContext = (contexts: NamedContexts, name: string): ChosenRegistries => ({
  urls: registriesOf(contexts, name),
  source: `context ${name}`,
  context: name,
})
