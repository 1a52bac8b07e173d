/** Keeps the latest versions of the tools of entities and services on disk. Equal lists are stored once. */
import type { Store, ToolSet, ToolVersion } from '@rollcall/core'
import { fromUtf8, type Profile, parseJson, toolsMeaningOf, utf8 } from '@rollcall/protocol'
import type { RowWriter } from './row-writer.ts'

export interface VersionLimits {
  readonly perSubject: number
  readonly subjects: number
  /** Of all lists together. */
  readonly bytes: number
}

export const VERSION_LIMITS: VersionLimits = { perSubject: 10, subjects: 20_000, bytes: 256 * 1024 * 1024 }

/** Starts of the keys: the versions of a subject, and a list by its hash. */
const [SUBJECT, LIST] = ['s/', 'l/'] as const

interface Stored extends ToolVersion {
  readonly bytes: number
}

export class VersionStore {
  readonly #rows: RowWriter
  readonly #limits: VersionLimits
  /** The subject that changed last is last. */
  readonly #subjects = new Map<string, readonly Stored[]>()
  readonly #lists = new Map<string, { readonly bytes: number; uses: number }>()
  #bytes = 0

  constructor(rows: RowWriter, limits: VersionLimits = VERSION_LIMITS) {
    this.#rows = rows
    this.#limits = limits
  }

  async load(store: Store): Promise<void> {
    const found: (readonly [string, readonly Stored[]])[] = []
    for await (const [key, value] of store.scan('tools', { gte: utf8(SUBJECT), lt: utf8('s0') })) {
      const versions: unknown = parseJson(fromUtf8(value) ?? '')
      if (Array.isArray(versions)) found.push([(fromUtf8(key) ?? '').slice(SUBJECT.length), versions])
    }
    found.sort(([, a], [, b]) => (a.at(-1)?.atMs ?? 0) - (b.at(-1)?.atMs ?? 0))
    for (const [id, versions] of found) {
      this.#subjects.set(id, versions)
      for (const version of versions) this.#use(version)
    }
  }

  of(id: string): readonly ToolVersion[] {
    return this.#subjects.get(id) ?? []
  }

  async read(id: string, hash: string): Promise<ToolSet | undefined> {
    const text = this.of(id).some((one) => one.hash === hash) ? await this.#rows.read(LIST + hash) : undefined
    return parseJson(text ?? '') as ToolSet | undefined
  }

  add(id: string, { hash, atMs }: Omit<ToolVersion, 'count'>, { tools, instructions }: Profile): void {
    const meaning = toolsMeaningOf({ tools, instructions }) ?? hash
    let bytes = this.#lists.get(hash)?.bytes
    if (bytes === undefined) {
      const rest = instructions === undefined ? '' : `,"instructions":${JSON.stringify(instructions)}`
      const row = utf8(`{"tools":${tools?.text ?? '[]'}${rest}}`)
      this.#rows.set(LIST + hash, row)
      bytes = row.length
    }
    const version = { hash, atMs, count: tools?.count ?? 0, bytes, ...(meaning !== hash && { meaning }) }
    this.#use(version)
    const all = [...(this.#subjects.get(id) ?? []), version]
    this.#subjects.delete(id)
    this.#subjects.set(id, all)
    this.#drop(id, Math.max(0, all.length - this.#limits.perSubject))
    const [oldest = id] = this.#subjects.keys()
    if (this.#subjects.size > this.#limits.subjects) this.#drop(oldest, this.#limits.perSubject)
    if (this.#bytes > this.#limits.bytes) this.#shrink()
  }

  /** Frees a tenth of the space. The largest histories lose first, so that a few servers cannot erase those of all others. */
  #shrink(): void {
    const sizes = [...this.#subjects].flatMap(([id, versions]) => {
      let size = 0
      return versions.toReversed().map(({ bytes }) => {
        size += bytes
        return { id, size }
      })
    })
    for (const { id } of sizes.sort((a, b) => b.size - a.size)) {
      if (this.#bytes <= 0.9 * this.#limits.bytes) return
      this.#drop(id, 1)
    }
  }

  #use({ hash, bytes }: Stored): void {
    const list = this.#lists.get(hash) ?? { bytes, uses: 0 }
    this.#lists.set(hash, list)
    if (list.uses++ === 0) this.#bytes += bytes
  }

  /** Removes the oldest versions of a subject, and writes the rest. */
  #drop(id: string, count: number): void {
    const all = this.#subjects.get(id) ?? []
    for (const { hash } of all.slice(0, count)) {
      const list = this.#lists.get(hash)
      if (list === undefined || --list.uses > 0) continue
      this.#lists.delete(hash)
      this.#bytes -= list.bytes
      this.#rows.set(LIST + hash, undefined)
    }
    const kept = all.slice(count)
    if (kept.length === 0) this.#subjects.delete(id)
    else this.#subjects.set(id, kept)
    this.#rows.set(SUBJECT + id, kept.length === 0 ? undefined : utf8(JSON.stringify(kept)))
  }
}
