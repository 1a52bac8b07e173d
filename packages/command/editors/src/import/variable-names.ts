import type { Environment } from '@rollcall/terminal'

/** Without a prefix, a variable that the user has set for another purpose would get the token of a server. */
const PREFIX = 'ROLLCALL_IMPORT_'

/** Hands out the names of the variables that stand for secrets. */
export class VariableNames {
  readonly #taken: Set<string>
  readonly #environment: Environment
  /** The last number given to each stem. */
  readonly #numbers = new Map<string, number>()

  /** @param text the file of the watcher so far. */
  constructor(text: string, environment: Environment) {
    this.#taken = new Set(Array.from(text.matchAll(/\$\{(\w+)/g), ([, name = '']) => name))
    this.#environment = environment
  }

  /** Avoids names that are set to another value, as for an import into another file. */
  next(words: string, value: string | undefined): string {
    const stem =
      PREFIX +
      words
        .toUpperCase()
        .replace(/[^A-Z0-9]+/g, '_')
        .replace(/^_/, '')
    for (let number = (this.#numbers.get(stem) ?? 0) + 1; ; number++) {
      const name = number === 1 ? stem : `${stem}_${number}`
      if (this.#taken.has(name) || (value !== undefined && (this.#environment[name] ?? value) !== value)) continue
      this.#taken.add(name)
      this.#numbers.set(stem, number)
      return name
    }
  }
}
