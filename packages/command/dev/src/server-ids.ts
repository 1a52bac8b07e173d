/**
 * Two editors often have different servers of one name, and the later one is listed as `NAME-2`. Their addresses are pasted into the
 * editors, so each must stay with its file and entry, also if the order of the files changes or the other server is removed.
 */
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Draft, originalOf } from '@rollcall/editors/import'
import { readTextFile, writeUserFile } from '@rollcall/identity/node'
import { foldText, parseJsonObject, textsIn } from '@rollcall/protocol'
import { SERVER_IDS_FILE } from './files.ts'

export class ServerIds {
  readonly #dataDir: string
  /** By name, the places that have had a server of that name, in the order in which they came. */
  readonly #places = new Map<string, readonly string[]>()

  constructor(dataDir: string, isFresh: boolean) {
    this.#dataDir = dataDir
    const path = join(dataDir, SERVER_IDS_FILE)
    const saved = isFresh || !existsSync(path) ? undefined : parseJsonObject(readTextFile(path))
    for (const [name, places] of Object.entries(saved ?? {})) this.#places.set(name, textsIn(places))
  }

  /** As they are listed. */
  get names(): readonly string[] {
    return [...this.#places].flatMap(([name, places]) => places.map((_, at) => (at === 0 ? name : `${name}-${at + 1}`)))
  }

  /** Returns undefined for the first server of its name. */
  idOf(draft: Draft): string | undefined {
    const own = [draft, ...draft.twins].map((one) => this.#placeOf(one))
    const known = this.#places.get(foldText(draft.name)) ?? []
    const places = known.some((place) => own.includes(place)) ? known : [...known, this.#placeOf(draft)]
    this.#places.set(foldText(draft.name), places)
    const at = places.findIndex((place) => own.includes(place))
    return at === 0 ? undefined : String(at + 1)
  }

  /** A relative path stays the same when the project is moved. */
  #placeOf({ file, project }: Draft): string {
    return [originalOf(file), project ?? []]
      .flat()
      .map((path) => relative(this.#dataDir, path))
      .join(' in ')
  }

  save(): void {
    writeUserFile(
      join(this.#dataDir, SERVER_IDS_FILE),
      `${JSON.stringify(Object.fromEntries(this.#places), undefined, 2)}\n`,
    )
  }
}
