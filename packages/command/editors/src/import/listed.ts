/**
 * Tells whether a server is listed already. Names in an editor are local, and an entry lacks the command or the secret
 * part of the URL that tells two servers apart. It therefore names its origin, which is read again.
 */
import { foldText, type JsonObject } from '@rollcall/protocol'
import { type Environment, UsageError } from '@rollcall/terminal'
import { keyOf } from '@rollcall/watcher/file'
import { type Draft, type Origin, Reading, textIn } from './found.ts'
import type { Output } from './output.ts'
import { readSource } from './read-source.ts'
import { VariableNames } from './variable-names.ts'

export interface Entry {
  readonly written: JsonObject
  /** Position or key in the file. Undefined for an entry of this import. */
  readonly key?: string
  /** As in a draft. Undefined if unknown. */
  identity: string | undefined
}

const placeOf = (name: unknown, url: unknown): string => JSON.stringify([foldText(String(name)), url])
const originKey = (name: unknown, project: string | undefined): string => JSON.stringify([name, project])

export class Listed {
  readonly #entries = new Map<string, Entry[]>()
  readonly #keys = new Set<string>()
  /** The next id for each name. */
  readonly #numbers = new Map<string, number>()

  static async of(output: Output, environment: Environment): Promise<Listed> {
    const listed = new Listed()
    const sources = new Map<string, ReadonlyMap<string, string | undefined>>()
    const identityOf = async (name: unknown, origin: Origin | undefined): Promise<string | undefined> => {
      if (origin === undefined) return undefined
      if (!sources.has(origin.file)) sources.set(origin.file, await identitiesIn(origin.file, environment))
      return sources.get(origin.file)?.get(originKey(name, origin.project))
    }
    for (const { written, path } of output.before.entries) {
      const key = String(path.at(-1))
      listed.#add({ written, key, identity: await identityOf(written.name, output.originAt(key)) })
    }
    return listed
  }

  /** Returns the entry of the same server. An entry of unknown identity stands for the first server that fits. */
  find({ name, members, identity }: Draft): Entry | undefined {
    const fitting = (this.#entries.get(placeOf(name, members.url)) ?? []).filter(
      ({ written }) => members.id === undefined || written.id === members.id,
    )
    const entry = fitting.find((one) => one.identity === identity) ?? fitting.find((one) => one.identity === undefined)
    if (entry !== undefined) entry.identity ??= identity
    return entry
  }

  /** Gives the draft an id if another service has its name. */
  add({ name, members, identity }: Draft): void {
    const isTaken = (): boolean => this.#keys.has(keyOf({ name, id: textIn(members.id) ?? '' }))
    for (let number = this.#numbers.get(name) ?? 2; isTaken(); this.#numbers.set(name, ++number))
      members.id = String(number)
    this.#add({ written: { name, url: members.url, id: members.id } as JsonObject, identity })
  }

  #add(entry: Entry): void {
    const { name, url, id } = entry.written
    const place = placeOf(name, url)
    this.#entries.set(place, [...(this.#entries.get(place) ?? []), entry])
    this.#keys.add(keyOf({ name: String(name), id: textIn(id) ?? '' }))
  }
}

const identitiesIn = async (file: string, environment: Environment): Promise<Map<string, string | undefined>> => {
  try {
    const drafts = await readSource(new Reading(file, environment, new VariableNames('', {})))
    return new Map(drafts.map(({ name, project, identity }) => [originKey(name, project), identity]))
  } catch (error) {
    // The file may have moved, or lie on another machine.
    if (error instanceof UsageError) return new Map()
    throw error
  }
}
