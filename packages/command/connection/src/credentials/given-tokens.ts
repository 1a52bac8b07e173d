/** Reads the tokens that the user has given in an option, a variable, a file or a URL. */

import { tokenTextOf } from '@rollcall/identity/node'
import { type Surroundings, UsageError } from '@rollcall/terminal'
import { latestTokenIn, tokenIn, tokensIn } from '../credentials/token-text.ts'
import { type RegistryOptions, tokenInUrls } from '../nodes/registry.ts'

export interface TokenOptions extends RegistryOptions {
  readonly token?: string
  readonly tokenFile?: string
}

/** Kubernetes replaces the file of a token, so each use reads it again. All members throw a `UsageError` for an invalid token. */
export class GivenTokens {
  readonly #options: TokenOptions
  readonly #terminal: Surroundings
  #inUrl: { readonly token: string | undefined } | undefined

  constructor(options: TokenOptions, terminal: Surroundings) {
    this.#options = options
    this.#terminal = terminal
  }

  get isOption(): boolean {
    return (this.#options.token ?? this.#options.tokenFile) !== undefined
  }

  /** An option or a file without a token counts too, so that a script whose token is missing does not act as the person. */
  get isPresent(): boolean {
    return this.isOption || Boolean(this.#terminal.environment.ROLLCALL_TOKEN_FILE?.trim()) || this.tokens.length > 0
  }

  /** The first of --token, --token-file, ROLLCALL_TOKEN, ROLLCALL_TOKEN_FILE, and the token in a URL for Zynd's clients. */
  get token(): string | undefined {
    return latestTokenIn(...this.#text())
  }

  /** Like `token`, for a watcher, which can have one of each team. */
  get tokens(): readonly string[] {
    return tokensIn(...this.#text())
  }

  /** From ROLLCALL_ADMIN_TOKEN, unless an option overrides it. */
  get adminToken(): string | undefined {
    return this.isOption ? undefined : tokenIn(this.#terminal.environment.ROLLCALL_ADMIN_TOKEN, 'admin token')
  }

  /** The file from which `token` comes, unless the user has given the token itself. */
  get file(): { readonly path: string; readonly source: string } | undefined {
    const { tokenFile } = this.#options
    if (tokensIn(...this.#ownText()).length > 0) return undefined
    const source = tokenFile === undefined ? 'ROLLCALL_TOKEN_FILE' : '--token-file'
    const file = (tokenFile ?? this.#terminal.environment.ROLLCALL_TOKEN_FILE ?? '').trim()
    return file === '' ? undefined : { path: this.#terminal.path(file, source), source }
  }

  get inUrl(): string | undefined {
    this.#inUrl ??= { token: tokenInUrls(this.#options, this.#terminal.environment) }
    return this.#inUrl.token
  }

  #ownText(): readonly [text: string | undefined, source: string] {
    return this.isOption
      ? [this.#options.token, 'token']
      : [this.#terminal.environment.ROLLCALL_TOKEN, 'ROLLCALL_TOKEN']
  }

  #text(): readonly [text: string | undefined, source: string] {
    const file = this.file
    if (file === undefined) {
      const [text, source] = this.#ownText()
      return text?.trim() || this.isOption ? [text, source] : [this.inUrl, 'token in the URL']
    }
    const { path, source } = file
    try {
      const saved = tokenTextOf(path)
      if (saved.trim() === '') this.#terminal.warn(`${path}, which ${source} names, has no token`)
      return [saved, `token in ${path}`]
    } catch (error) {
      if (error instanceof UsageError || !(error instanceof Error)) throw error
      throw new UsageError(`cannot read ${source}: ${error.message}`)
    }
  }
}
