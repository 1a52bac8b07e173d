/** The key file with which a command signs for an entity or a developer. */

import { join } from 'node:path'
import { type KeyPair, readKeyFile } from '@rollcall/identity/node'
import { homeOf, LocalError, type Surroundings } from '@rollcall/terminal'

export class KeyFile {
  readonly #option: string | undefined
  readonly #terminal: Surroundings

  constructor(option: string | undefined, terminal: Surroundings) {
    this.#option = option
    this.#terminal = terminal
  }

  get isOption(): boolean {
    return this.#option !== undefined
  }

  /** True if the user has named the file, which then comes before the key in a token. */
  get isChosen(): boolean {
    return Boolean(this.#option ?? this.#terminal.environment.ROLLCALL_KEY?.trim())
  }

  /** From --key, ROLLCALL_KEY, or the default in the home directory. */
  get path(): string {
    const { environment } = this.#terminal
    if (this.#option !== undefined) return this.#terminal.path(this.#option, '--key')
    const path = this.#terminal.path(environment.ROLLCALL_KEY?.trim() ?? '', 'ROLLCALL_KEY')
    return path === '' ? join(homeOf(environment), '.rollcall', 'key.json') : path
  }

  /** @throws LocalError `not_found` if the key file is missing, `malformed` if it is invalid. */
  async read(path: string = this.path): Promise<KeyPair> {
    const pair = await readKeyFile(this.#terminal.path(path, 'the key file'))
    if (pair.ok) return pair.value
    if (pair.code !== 'not_found') throw new LocalError(pair)
    throw new LocalError({
      ...pair,
      message: `${pair.message}; create one with \`rollcall keys new\` or pass --key FILE`,
    })
  }
}
