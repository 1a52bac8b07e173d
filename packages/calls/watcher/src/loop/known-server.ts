/** Notices when another server takes the address of an entry. It would otherwise get the entry's calls, and have its tools offered. */
import { cutText, quoteText } from '@rollcall/protocol'
import { areMostlyOthers } from '@rollcall/serving'
import { type Detection, isAlive } from '../probes/types.ts'

const NAME_CHARS_MAX = 60

interface Doubt extends PromiseWithResolvers<string | undefined> {
  readonly name: string
}

export class KnownServer {
  /** Why the server at the address is not the known one. */
  stranger: string | undefined
  #known: { readonly name: string; readonly tools: readonly string[] } | undefined
  #doubt: Doubt | undefined
  /** Sessions get other names than readings do, for example from several replicas behind one address. */
  #namesVary = false

  /** Present from a greeting with an unknown name until the next reading. Resolves with `stranger`. */
  get doubt(): Promise<string | undefined> | undefined {
    return this.#doubt?.promise
  }

  /** Takes the name with which the server has greeted a caller. Returns true if a reading must now decide. */
  onGreeting(name: string): boolean {
    if (this.#namesVary || this.#doubt !== undefined || name === (this.#known?.name ?? name)) return false
    this.#doubt = { ...Promise.withResolvers(), name }
    return true
  }

  /** A server may change its name or its tools, but one that has changed both is another. */
  onReading(detection: Detection): void {
    const { name, tools } = detection
    if (!isAlive(detection) || name === undefined || tools === undefined) return this.endDoubt()
    const known = this.#known
    const names = tools.map((tool) => tool.name)
    const isOther = known !== undefined && name !== known.name && areMostlyOthers(known.tools, names)
    this.#namesVary ||= !isOther && name !== (this.#doubt?.name ?? name)
    this.stranger = isOther ? strangerText(known.name, name) : undefined
    if (!isOther) this.#known = { name, tools: names }
    this.endDoubt()
  }

  /** The owner has restarted the entry, so whatever answers next is the right server. */
  forget(): void {
    this.#known = undefined
    this.stranger = undefined
    this.endDoubt()
  }

  endDoubt(): void {
    this.#doubt?.resolve(this.stranger)
    this.#doubt = undefined
  }
}

const shown = (name: string): string => quoteText(cutText(name, NAME_CHARS_MAX))

const strangerText = (known: string, name: string): string =>
  `another server, ${shown(name)}, has taken the address of ${shown(known)}; if that is intended, run rollcall service restart, or restart the watcher`
