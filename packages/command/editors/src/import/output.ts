/** The file of the watcher while an import adds to it. Its entries and comments stay. */
import { dirname, relative, resolve } from 'node:path'
import type { JsonObject } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { type Addition, EditedYaml, parseServicesFile } from '@rollcall/watcher/file'
import type { Origin } from './found.ts'

const EMPTY = '# Services for `rollcall run --file`, which follows changes of this file.\nservices: []\n'
const ORIGIN = / # imported from (.+?)(?:, project (.+))?$/

export class Output {
  readonly before: ReturnType<typeof parseServicesFile>
  readonly #file: string
  readonly #edited: EditedYaml
  /** The keys of the services, or undefined if they are a list. */
  readonly #keys: Set<string> | undefined
  readonly #added: Addition[] = []

  /** @param file absolute, or empty if the text goes elsewhere. */
  constructor(text: string, file: string) {
    const start = text.trim() === '' ? EMPTY : text
    this.before = parseServicesFile(start, file)
    this.#file = file
    const { yaml } = this.before
    this.#edited = new EditedYaml(start, yaml)
    if (yaml.spanOf(['services']) === undefined) throw new UsageError('cannot add to services, because it is an alias.')
    const { services } = yaml.top as { readonly services: object }
    this.#keys = Array.isArray(services) ? undefined : new Set(Object.keys(services))
  }

  /** Returns where an earlier import found the service at a position or key. */
  originAt(key: string): Origin | undefined {
    const [, file, project] = ORIGIN.exec(this.#edited.lineAt([...this.#pathOf(key), 'name'])) ?? []
    return file === undefined ? undefined : { file: resolve(dirname(this.#file), file), project }
  }

  /** Returns false for an alias, which other services may share. */
  canChange(key: string): boolean {
    return this.before.yaml.spanOf(this.#pathOf(key)) !== undefined
  }

  /** Sets members that the service lacks. */
  change(key: string, members: JsonObject): void {
    this.#edited.complete(this.#pathOf(key), members)
  }

  /** @param origin is noted in a comment. */
  add(entry: JsonObject, origin: Origin | undefined): void {
    const project = origin?.project === undefined ? '' : `, project ${origin.project}`
    const from = origin === undefined || this.#file === '' ? undefined : relative(dirname(this.#file), origin.file)
    let key = [entry.name, entry.id ?? []].flat().join(' ')
    while (this.#keys?.has(key)) key += '+'
    this.#keys?.add(key)
    this.#added.push({
      value: { name: entry.name, ...entry },
      ...(this.#keys !== undefined && { key }),
      ...(from !== undefined && { comment: ` imported from ${from}${project}`.replace(/[\p{Cc}\u2028\u2029]/gu, '?') }),
    })
  }

  /** Returns the new text, once. @throws UsageError if a watcher would refuse it. */
  text(): string {
    this.#edited.append(['services'], this.#added)
    const text = String(this.#edited)
    try {
      const { entries } = parseServicesFile(text, this.#file || 'the result')
      if (entries.length !== this.before.entries.length + this.#added.length)
        throw new UsageError('the new services did not fit into its layout; pass --out - and add them yourself')
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      throw new UsageError(`nothing was written, because a watcher would refuse it: ${error.message}`)
    }
    return text
  }

  #pathOf(key: string): readonly (string | number)[] {
    return ['services', this.#keys === undefined ? Number(key) : key]
  }
}
