/** The file of the watcher while an import adds to it. Its entries and comments stay. */
import { dirname, relative, resolve } from 'node:path'
import type { JsonObject } from '@rollcall/protocol'
import { parseServicesFile, TextError } from '@rollcall/watcher/file'
import { type Document, isMap, isScalar, isSeq, parseDocument, visit, type YAMLMap, type YAMLSeq } from 'yaml'
import { UsageError } from '../program/failure.ts'
import type { Origin } from './found.ts'

const EMPTY = '# Services for `rollcall run --file`, which follows changes of this file.\nservices: []\n'
const ORIGIN = /^ imported from (.+?)(?:, project (.+))?$/

export class Output {
  readonly before: ReturnType<typeof parseServicesFile>
  readonly #file: string
  readonly #document: Document
  readonly #services: YAMLSeq | YAMLMap
  /** The services by their position or key. */
  readonly #nodes = new Map<string, unknown>()

  /** @param file absolute, or empty if the text goes elsewhere. */
  constructor(text: string, file: string) {
    const start = text.trim() === '' ? EMPTY : text
    this.before = parseServicesFile(start, file)
    this.#file = file
    // The keys are checked above, and this check takes quadratic time.
    this.#document = parseDocument(start, { uniqueKeys: false, prettyErrors: false })
    // A watcher has another parser, which forgives more.
    const [problem] = this.#document.errors
    if (problem !== undefined)
      throw new UsageError(new TextError(problem.pos[0], problem.message).locatedIn(start, file))
    const services = this.#document.get('services')
    if (!isSeq(services) && !isMap(services)) throw new UsageError('cannot add to services, because it is an alias.')
    this.#services = services
    if (isSeq(services)) for (const [at, node] of services.items.entries()) this.#nodes.set(String(at), node)
    else for (const { key, value } of services.items) this.#nodes.set(isScalar(key) ? String(key.source) : '', value)
  }

  /** Returns where an earlier import found the service at a position or key. */
  originAt(key: string): Origin | undefined {
    const node = this.#nodes.get(key)
    const name = isMap(node) ? node.get('name', true) : undefined
    const [, file, project] = ORIGIN.exec((isScalar(name) && name.comment) || '') ?? []
    return file === undefined ? undefined : { file: resolve(dirname(this.#file), file), project }
  }

  /** Returns false for an alias, which other services may share. */
  canChange(key: string): boolean {
    return isMap(this.#nodes.get(key))
  }

  change(key: string, members: JsonObject): void {
    const node = this.#nodes.get(key)
    if (isMap(node)) for (const [member, value] of Object.entries(members)) node.set(member, this.#nodeOf(value))
  }

  /** @param origin is noted in a comment. */
  add(entry: JsonObject, origin: Origin | undefined): void {
    const node = this.#nodeOf(entry)
    const name = isMap(node) ? node.get('name', true) : undefined
    if (origin !== undefined && this.#file !== '' && isScalar(name)) {
      const project = origin.project === undefined ? '' : `, project ${origin.project}`
      name.comment = ` imported from ${relative(dirname(this.#file), origin.file)}${project}`.replace(/\p{Cc}/gu, '?')
    }
    this.#services.flow = false
    if (isSeq(this.#services)) this.#services.add(node)
    else {
      let key = [entry.name, entry.id ?? []].flat().join(' ')
      while (this.#nodes.has(key)) key += '+'
      this.#nodes.set(key, node)
      this.#services.items.push(this.#document.createPair(this.#nodeOf(key), node))
    }
  }

  /** @throws UsageError if a watcher would refuse the text. */
  text(): string {
    const text = this.#document.toString({ lineWidth: 0 })
    try {
      parseServicesFile(text, this.#file || 'the result')
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      throw new UsageError(`nothing was written, because a watcher would refuse it: ${error.message}`)
    }
    return text
  }

  #nodeOf(value: unknown) {
    const node = this.#document.createNode(value, { aliasDuplicateObjects: false })
    // Without quotes, this text merges mappings.
    visit(node, {
      Scalar: (_, scalar) => void (scalar.value === '<<' && Object.assign(scalar, { type: 'QUOTE_DOUBLE' })),
    })
    return node
  }
}
