/** The files that `rollcall dev --import` reads, and reads again when one of them or of their editors' settings changes. */
import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import {
  copyOf,
  type Draft,
  type Imported,
  imported,
  type KnownTools,
  originalOf,
  type Reading,
} from '@rollcall/editors/import'
import { writeUserFile } from '@rollcall/identity/node'
import type { Json, JsonObject } from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { ServerIds } from './server-ids.ts'

interface FollowedInit {
  readonly files: readonly string[]
  /** The servers run, and are callable. */
  readonly start: boolean
  /** Of the nodes. */
  readonly ports: readonly number[]
  readonly dataDir: string
  readonly isFresh: boolean
}

/** `import` names every member that it does not read, such as `timeout`. Beside the entries, only these notes have room. */
const IMPORTANT = ['left out, because', 'left out its tools', 'the watcher reads it from', 'did you mean', 'it must be']
const matters = (note: string): boolean =>
  !note.startsWith('left out') || IMPORTANT.some((words) => note.includes(words))

const stampOf = (path: string): string => {
  try {
    const { ino, size, mtimeMs, ctimeMs } = statSync(path)
    return [ino, size, mtimeMs, ctimeMs].join()
  } catch {
    return 'missing'
  }
}

export class FollowedImport {
  readonly #terminal: Terminal
  readonly #init: FollowedInit
  readonly #ids: ServerIds
  readonly #knownTools: KnownTools = new Map()
  readonly #knownOAuth = new Map<string, string>()
  /** The servers that were last read, by file and project. */
  readonly #tables = new Map<string, JsonObject>()
  #stamps = new Map<string, string>()
  #told: ReadonlySet<string> = new Set()
  #current: Imported | undefined

  constructor(terminal: Terminal, init: FollowedInit) {
    this.#terminal = terminal
    this.#init = init
    this.#ids = new ServerIds(resolve(init.dataDir), init.isFresh)
  }

  get current(): Imported {
    if (this.#current === undefined) throw new Error('nothing is imported yet')
    return this.#current
  }

  /** The names of all servers that were imported into this data folder, also in earlier runs. */
  get everListed(): readonly string[] {
    return this.#ids.names
  }

  get hasChanged(): boolean {
    return [...this.#stamps].some(([path, stamp]) => stampOf(path) !== stamp)
  }

  /** Gives the watcher the current servers. */
  writeTo(file: string): void {
    this.#ids.save()
    writeUserFile(file, this.current.text)
  }

  /** The first import. @throws UsageError */
  async open(): Promise<void> {
    for (const line of await this.read()) this.#terminal.printError(line)
    if (this.current.added.length > 0) return
    const { files } = this.#init
    const copy = files.map(copyOf).find((file) => !files.includes(file) && existsSync(file))
    throw new UsageError(
      `found no service to register in ${files.join(', ')}${copy === undefined ? '.' : `; did you mean ${copy}?`}`,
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
      reading.serversOf = (written, project) => this.#serversOf(reading, written, project)
      readings.push(reading)
    }
    const dev = {
      ports,
      onReading,
      idOf: (draft: Draft) => this.#ids.idOf(draft),
      knownTools: this.#knownTools,
      knownOAuth: this.#knownOAuth,
      isRepeat: this.#current !== undefined,
    }
    const result = await imported(this.#terminal, files, { start, dev }, { text: '', file: '' })
    for (const path of readings.flatMap(({ consulted }) => [...consulted]))
      if (!stamps.has(path)) stamps.set(path, stampOf(path))
    this.#current = result
    // The watcher gets these secrets as variables.
    const given = Object.keys(result.variables)
    const lines = result.leftOut
      .filter(({ what }) => !given.some((name) => what.endsWith(` ${name}`)))
      .filter(({ what }) => !start || matters(what))
      .map(
        ({ name, what }) =>
          `${name}: ${what}${what.includes('the watcher reads it from') ? '. Set that to the whole value before you start' : ''}`,
      )
    const told = this.#told
    this.#told = new Set(lines)
    return lines.filter((line) => !told.has(line))
  }

  /**
   * Whoever imports the editor's own file, and then puts the printed entries in the place of its servers, must not lose those
   * servers at that moment.
   */
  #serversOf({ file, notes }: Reading, written: JsonObject, project: string | undefined): JsonObject {
    const key = JSON.stringify([file, project])
    const own = new RegExp(`//(?:127\\.0\\.0\\.1|localhost):(?:${this.#init.ports.join('|')})/mcp\\b`)
    const leadsHere = (entry: Json | undefined): boolean => own.test(JSON.stringify(entry ?? ''))
    const isReplaced = (name: string): boolean =>
      name in written ? leadsHere(written[name]) : originalOf(file) === file && leadsHere(written)
    const kept = Object.entries(this.#tables.get(key) ?? {}).filter(
      ([name, entry]) => !leadsHere(entry) && isReplaced(name),
    )
    if (kept.length > 0)
      notes.add(
        `rollcall has replaced ${kept.map(([name]) => name).join(', ')} in it. They go on for now, but the next start needs a copy of the file as it was`,
      )
    const servers = { ...written, ...Object.fromEntries(kept) }
    this.#tables.set(key, servers)
    return servers
  }
}
