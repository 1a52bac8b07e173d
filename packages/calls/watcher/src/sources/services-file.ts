/** Reads the YAML file of a watcher. */
import { dirname, resolve } from 'node:path'
import { readTextFile } from '@rollcall/identity/node'
import { isJsonObject, type JsonObject, quoteText } from '@rollcall/protocol'
import { type Environment, UsageError } from '../input.ts'
import { keyOf, type Target } from '../target.ts'
import { BoundedYaml } from './bounded-yaml.ts'
import { EXCESS, FILE_LIMITS, FILE_MIB_MAX, TextError } from './file-limits.ts'
import { parseFileService } from './local-server.ts'
import { ServiceError } from './service.ts'
import { isCollection, isMapping, membersOf } from './yaml-scalars.ts'

export const TOP_MEMBERS = ['services', 'defaults']
/** Members whose defaults add to those of a service. */
export const JOINED = ['labels', 'headers', 'env']

type Path = readonly (string | number)[]

export interface ServicesFile {
  readonly yaml: BoundedYaml
  /** The services as written, with their defaults and without. */
  readonly entries: readonly { readonly written: JsonObject; readonly own: JsonObject; readonly path: Path }[]
  /** Completes a service with the defaults of the file. */
  readonly withDefaults: (own: JsonObject) => JsonObject
  /** Returns an error that starts with file, line and column. */
  readonly errorAt: (path: Path, message: string) => UsageError
}

/** Like `readTextFile`, for files that may hold the tools of many servers or the history of an editor. */
export const readLargeText = (path: string): string => readTextFile(path, FILE_MIB_MAX)

/** @throws UsageError with line and column. */
export const parseServices = (
  text: string,
  file: string,
  environment: Environment,
  mayStart = false,
): readonly Target[] => {
  const place = { folder: dirname(resolve(file)), environment, mayStart }
  const { entries, errorAt } = parseServicesFile(text, file)
  const teams = new Map<string, readonly (string | undefined)[]>()
  return entries.map(({ written, own, path }) => {
    try {
      const service = parseFileService(written, own, place)
      const before = teams.get(keyOf(service)) ?? []
      // Two teams may each have a service of one name.
      if (before.some((team) => team === undefined || team === (service.team ?? team)))
        throw new ServiceError('name', `${quoteText(service.name)} is listed twice; give each instance its own id`)
      teams.set(keyOf(service), [...before, service.team])
      return service
    } catch (error) {
      throw error instanceof ServiceError ? errorAt([...path, error.member], error.message) : error
    }
  })
}

/** Checks only the outline. @throws UsageError with line and column. */
export const parseServicesFile = (text: string, file: string): ServicesFile => {
  const located = (error: TextError): UsageError => new UsageError(error.locatedIn(text, file))
  try {
    const yaml = new BoundedYaml(text)
    return outlineOf(yaml, (path, message) => located(new TextError(offsetOf(yaml, path), message)))
  } catch (error) {
    throw error instanceof TextError ? located(error) : error
  }
}

const outlineOf = (yaml: BoundedYaml, errorAt: ServicesFile['errorAt']): ServicesFile => {
  const { top } = yaml
  if (!isMapping(top) || !isCollection(top.services))
    throw errorAt(['services'], 'expected services: with a list; write services: [] to register nothing')
  const unknown = Object.keys(top).find((key) => !TOP_MEMBERS.includes(key) && !key.startsWith('x-'))
  if (unknown !== undefined)
    throw errorAt([unknown], `unknown field ${quoteText(unknown)}; expected services or defaults`)
  const given = top.defaults ?? {}
  if (!isMapping(given)) throw errorAt(['defaults'], 'defaults is not a mapping')
  const isList = Array.isArray(top.services)
  const listed = Object.entries(top.services)
  if (yaml.sizeOf(top) + listed.length * yaml.sizeOf(given) > FILE_LIMITS.expandedCharsMax)
    throw errorAt(['defaults'], EXCESS.expandedCharsMax)
  const ofDefaults = listed.length * copiedOf(given).flatMap(Object.keys).length
  if (ofDefaults > FILE_LIMITS.copiesMax) throw errorAt(['defaults'], EXCESS.copiesMax)
  const seen = new Set<object>()
  let copies = ofDefaults
  const services = listed.map(([key, value]) => {
    const path = ['services', isList ? Number(key) : key]
    const own = isList || isCollection(value) || value === null ? value : { url: value }
    if (!isMapping(own)) throw errorAt(path, 'expected a service with name and url')
    for (const one of copiedOf(own)) copies += seen.size === seen.add(one).size ? Object.keys(one).length : 0
    if (copies > FILE_LIMITS.copiesMax) throw errorAt(path, EXCESS.copiesMax)
    return { own: isList ? own : { name: key, ...own }, path }
  })
  const [defaults = {}, ...owns] = membersOf([given, ...services.map(({ own }) => own)])
  const withDefaults = (own: JsonObject): JsonObject => {
    const both = JOINED.flatMap((member) => {
      const [first, second] = [defaults[member], own[member]]
      return isJsonObject(first) && isJsonObject(second) ? [[member, { ...first, ...second }]] : []
    })
    return { ...defaults, ...own, ...Object.fromEntries(both) }
  }
  const entries = owns.map((own, at) => ({ written: withDefaults(own), own, path: services[at]?.path ?? [] }))
  return { yaml, entries, withDefaults, errorAt }
}

/** Returns the mappings of which each service gets a copy, also if they come from an anchor. */
const copiedOf = (service: Record<string, unknown>): readonly object[] =>
  [service, ...JOINED.map((member) => service[member])].filter(isMapping)

/** Returns the position of a member, of its default, or else of what encloses it. */
const offsetOf = (yaml: BoundedYaml, path: Path): number => {
  const [, , member] = path
  return (
    yaml.offsetOf(path) ??
    (member === undefined ? 0 : (yaml.offsetOf(['defaults', member]) ?? yaml.offsetOf(path.slice(0, -1)) ?? 0))
  )
}
