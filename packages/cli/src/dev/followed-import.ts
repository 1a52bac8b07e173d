/** The files that `rollcall dev --import` reads, and reads again when one of them or of their editors' settings changes. */
import { existsSync, statSync } from 'node:fs'
import type { JsonObject } from '@rollcall/protocol'
import { copyOf } from '../import/editors/editor.ts'
import type { Draft, Reading } from '../import/found.ts'
import { type Imported, imported } from '../import/import.ts'
import type { KnownTools } from '../import/local-tools.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

interface FollowedInit {
  readonly files: readonly string[]
  /** The servers run, and are callable. */
  readonly start: boolean
  /** Of the nodes. */
  readonly ports: readonly number[]
}

/** Of what a callable server leaves out, only this keeps it from working as it does in the editor. */
const MATTERS = /^(?!left out (?!its tools))|^left out, because|did you mean|it must be/

const stampOf = (path: string): string => {
  try {
    const { ino, size, mtimeMs, ctimeMs } = statSync(path)
    return [ino, size, mtimeMs, ctimeMs].join()
  } catch {
    return 'missing'
  }
}

export class FollowedImport {
  readonly #context: Context
  readonly #init: FollowedInit
  readonly #knownTools: KnownTools = new Map()
  /** The last entry of each server that did not lead to this cluster. */
  readonly #entries = new Map<string, JsonObject>()
  #stamps = new Map<string, string>()
  #told: ReadonlySet<string> = new Set()
  #current: Imported | undefined

  constructor(context: Context, init: FollowedInit) {
    this.#context = context
    this.#init = init
  }

  get current(): Imported {
    if (this.#current === undefined) throw new Error('nothing is imported yet')
    return this.#current
  }

  get hasChanged(): boolean {
    return [...this.#stamps].some(([path, stamp]) => stampOf(path) !== stamp)
  }

  /** The first import. @throws UsageError */
  async open(): Promise<void> {
    for (const line of await this.read()) this.#context.printError(line)
    if (this.current.added.length > 0) return
    const { files } = this.#init
    const copy = files.map(copyOf).find((file) => !files.includes(file) && existsSync(file))
    throw new UsageError(
      `found no service to list in ${files.join(', ')}${copy === undefined ? '.' : `; did you mean ${copy}?`}`,
    )
  }

  /** Imports the files, and returns what is new about what was left out. @throws UsageError, and then changes nothing. */
  async read(): Promise<readonly string[]> {
    const { files, start, ports } = this.#init
    // A change during the import must lead to another.
    const stamps = new Map([...this.#stamps.keys(), ...files].map((path) => [path, stampOf(path)]))
    this.#stamps = stamps
    const readings: Reading[] = []
    const onReading = (reading: Reading): void => {
      reading.serverOf = (draft, written) => this.#serverOf(draft, written)
      readings.push(reading)
    }
    const dev = { ports, onReading, knownTools: this.#knownTools, isRepeat: this.#current !== undefined }
    const result = await imported(this.#context, files, { start, dev }, { text: '', file: '' })
    for (const path of readings.flatMap(({ consulted }) => [...consulted]))
      if (!stamps.has(path)) stamps.set(path, stampOf(path))
    this.#current = result
    // The watcher gets these secrets as variables.
    const given = Object.keys(result.variables)
    const lines = result.leftOut
      .filter(({ what }) => !given.some((name) => what.endsWith(` ${name}`)))
      .filter(({ what }) => !start || MATTERS.test(what) || what.includes('the watcher reads it'))
      .map(({ name, what }) => `${name}: ${what}`)
    const told = this.#told
    this.#told = new Set(lines)
    return lines.filter((line) => !told.has(line))
  }

  /** Whoever imports the editor's own file, and pastes the printed entries into it, must not lose the servers at that moment. */
  #serverOf(draft: Draft, written: JsonObject): JsonObject {
    const key = JSON.stringify([draft.file, draft.project, draft.name])
    const own = new RegExp(`//(?:127\\.0\\.0\\.1|localhost):(?:${this.#init.ports.join('|')})/mcp\\b`)
    const earlier = this.#entries.get(key)
    if (!own.test(JSON.stringify(written))) this.#entries.set(key, written)
    else if (earlier !== undefined) {
      draft.notes.push(
        'its entry now leads to rollcall. It goes on for now, but the next start needs a copy of the file with its old entry',
      )
      return earlier
    }
    return written
  }
}
