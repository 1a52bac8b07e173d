import { copyOf } from '@rollcall/protocol'
import { WideMap } from '@rollcall/utils'

/** Numbers the providers of all documents, because searches compare numbers faster than text. */
export class Providers {
  readonly #known = new WideMap<string, { readonly number: number; documents: number }>()
  #last = 0

  /**
   * Adds a document. Returns the number of its provider; a document without provider gets a number of its own. `keep` returns the
   * text to store. Texts from a saved index need no copy, which saves up to 2 s with a million providers.
   */
  enter(provider: string | undefined, keep: (text: string) => string = copyOf): number {
    const known = provider === undefined ? undefined : this.#known.get(provider)
    if (known !== undefined) {
      known.documents += 1
      return known.number
    }
    this.#last += 1
    if (provider !== undefined) this.#known.set(keep(provider), { number: this.#last, documents: 1 })
    return this.#last
  }

  /** Returns the names of the numbered providers. */
  names(): Map<number, string> {
    return new Map(Array.from(this.#known, ([name, { number }]) => [number, name]))
  }

  /** Removes a document of the provider. */
  leave(provider: string | undefined): void {
    const known = provider === undefined ? undefined : this.#known.get(provider)
    if (provider === undefined || known === undefined) return
    known.documents -= 1
    if (known.documents === 0) this.#known.delete(provider)
  }
}
