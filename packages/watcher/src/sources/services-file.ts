/** Reads the YAML file of a watcher. */
import { readFileSync, statSync } from 'node:fs'
import { decodeText, encodingError, readTextFile } from '@rollcall/identity/node'
import { isJsonObject, type Json, type JsonObject, quoteText } from '@rollcall/protocol'
import { type Document, isCollection, isMap, isNode, isPair, isScalar, LineCounter, parseDocument, visit } from 'yaml'
import type { Environment } from '../input.ts'
import { UsageError } from '../input.ts'
import { keyOf, type Target } from '../target.ts'
import { parseService, ServiceError } from './service.ts'

const FILE_MIB_MAX = 64
/** Each service of a large file may use several anchors. */
const ALIASES_MAX = 100_000
/** Members whose numbers and booleans keep their type. */
const TYPED: readonly unknown[] = ['server_json', 'tools']

type Path = readonly (string | number)[]

export interface ServicesFile {
  readonly document: Document
  /** The services as written, with their defaults. */
  readonly entries: readonly { readonly written: JsonObject; readonly path: Path }[]
  /** Completes a service with the defaults of the file. */
  readonly withDefaults: (own: JsonObject) => JsonObject
  /** Returns an error that starts with file, line and column. */
  readonly errorAt: (path: Path, message: string) => UsageError
}

/** Like `readTextFile`, for files that may hold the tools of many servers or the history of an editor. */
export const readLargeText = (path: string): string => {
  const stats = statSync(path)
  if (!stats.isFile()) return readTextFile(path)
  if (stats.size > FILE_MIB_MAX * 2 ** 20) throw new UsageError(`${path} is larger than ${FILE_MIB_MAX} MiB`)
  const text = decodeText(readFileSync(path))
  if (text === undefined) throw encodingError(path)
  return text
}

/** @throws UsageError with line and column. */
export const parseServices = (text: string, file: string, environment: Environment): readonly Target[] => {
  const { entries, errorAt } = parseServicesFile(text, file)
  const keys = new Set<string>()
  return entries.map(({ written, path }) => {
    try {
      const service = parseService(written, environment)
      if (keys.has(keyOf(service)))
        throw new ServiceError('name', `${quoteText(service.name)} is listed twice; give each instance its own id`)
      keys.add(keyOf(service))
      return service
    } catch (error) {
      throw error instanceof ServiceError ? errorAt([...path, error.member], error.message) : error
    }
  })
}

/** Checks only the outline. @throws UsageError with line and column. */
export const parseServicesFile = (text: string, file: string): ServicesFile => {
  const lineCounter = new LineCounter()
  // Pretty errors quote lines, which may contain secrets.
  const document = parseDocument(text, { lineCounter, merge: true, prettyErrors: false, logLevel: 'error' })
  const errorIn = (offset: number, message: string): UsageError => {
    const { line, col } = lineCounter.linePos(offset)
    return new UsageError(`${file}:${Math.max(1, line)}:${Math.max(1, col)}: ${message}`)
  }
  const errorAt = (path: Path, message: string): UsageError => errorIn(offsetOf(document, path), message)
  const [problem] = document.errors
  if (problem !== undefined) throw errorIn(problem.pos[0], problem.message)
  const anchors = new Set<string | undefined>()
  visit(document, {
    Node: (_, node) => void anchors.add(node.anchor),
    Alias: (_, { source, range }) => {
      if (!anchors.has(source)) throw errorIn(range?.[0] ?? 0, `no anchor &${source} precedes this alias`)
    },
    Scalar: (_, node, path) => {
      anchors.add(node.anchor)
      if (typeof node.value !== 'number' && typeof node.value !== 'boolean') return
      // The version 1.10 is not 1.1.
      if (!path.some((above, at) => isTyped(above, path[at - 2]))) node.value = node.source
    },
  })
  const top: Json = document.toJS({ maxAliasCount: ALIASES_MAX })
  if (!isJsonObject(top) || typeof top.services !== 'object' || top.services === null)
    throw errorAt(['services'], 'expected services: with a list; write services: [] to list nothing')
  const unknown = Object.keys(top).find((key) => !/^(?:services$|defaults$|x-)/.test(key))
  if (unknown !== undefined)
    throw errorAt([unknown], `unknown member ${quoteText(unknown)}; expected services or defaults`)
  const defaults = top.defaults ?? {}
  if (!isJsonObject(defaults)) throw errorAt(['defaults'], 'defaults is not a mapping')
  const withDefaults = (own: JsonObject): JsonObject => {
    const both = ['labels', 'headers'].flatMap((member) => {
      const [first, second] = [defaults[member], own[member]]
      return isJsonObject(first) && isJsonObject(second) ? [[member, { ...first, ...second }]] : []
    })
    return { ...defaults, ...own, ...Object.fromEntries(both) }
  }
  const isList = Array.isArray(top.services)
  const entries = Object.entries(top.services).map(([key, value]: [string, Json | undefined]) => {
    const path = ['services', isList ? Number(key) : key]
    const own = !isList && typeof value === 'string' ? { url: value } : value
    if (!isJsonObject(own)) throw errorAt(path, 'expected a service with name and url')
    return { written: withDefaults(isList ? own : { name: key, ...own }), path }
  })
  return { document, entries, withDefaults, errorAt }
}

const keyIn = (node: unknown): unknown => (isPair(node) && isScalar(node.key) ? node.key.value : undefined)

/** A service or a label may have the name of such a member. */
const isTyped = (node: unknown, above: unknown): boolean =>
  isPair(node) && isCollection(node.value) && TYPED.includes(keyIn(node)) && keyIn(above) !== 'services'

/** Returns the position of a member, of its default, or else of what encloses it. */
const offsetOf = (document: Document, path: Path): number => {
  const find = (steps: Path): number | undefined => {
    const parent = steps.length === 1 ? document.contents : document.getIn(steps.slice(0, -1), true)
    const last = steps.at(-1)
    const node = isMap(parent)
      ? parent.items.find(({ key }) => isScalar(key) && String(key.value) === last)?.key
      : isCollection(parent) && parent.get(last, true)
    return isNode(node) ? node.range?.[0] : undefined
  }
  const [, , member] = path
  return find(path) ?? (member === undefined ? 0 : (find(['defaults', member]) ?? find(path.slice(0, -1)) ?? 0))
}
