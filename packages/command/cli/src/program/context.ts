/** Context of a command: streams, global options, registry and key. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type ClientOptions, RollcallClient, type RollcallError, Team } from '@rollcall/client'
import { findNodeToken, type KeyPair, nativeSigner, parsePath, readKeyFile, tokenTextOf } from '@rollcall/identity/node'
import type { Signer } from '@rollcall/protocol'
import { latestTokenIn, tokensIn } from '../credentials/token-text.ts'
import { type Environment, homeOf } from '../local/home.ts'
import { Login } from '../login/login.ts'
import { ADMIN_TOKEN_FILE, readMachines, urlOf } from '../machines/machines-file.ts'
import { type ProgressText, showProgress } from '../output/progress.ts'
import { drawScreen } from '../output/screen.ts'
import { type Style, styleFor } from '../output/style.ts'
import { terminalJson, terminalLine, withoutPasswords } from '../output/terminal.ts'
import { type SavedCluster, savedClusterOf } from '../remote/named-contexts.ts'
import { provingFetch } from '../remote/proving-fetch.ts'
import { type ChosenRegistries, chooseRegistries, type RegistryOptions, tokenInUrls } from '../remote/registry.ts'
import { trustCa } from '../remote/trust.ts'
import { Changes } from './changes.ts'
import { LocalError, OutputError, UsageError } from './failure.ts'

/** Global options. */
export interface CommonOptions extends RegistryOptions {
  readonly key?: string
  readonly token?: string
  readonly tokenFile?: string
  readonly json?: boolean
  readonly quiet?: boolean
  /** Set by `forgoAdminToken`. */
  readonly isForOthers?: true
}

export interface Stream {
  readonly isTTY?: boolean
  /** Height of the terminal. */
  readonly rows?: number | undefined
  /** Aborts with the error of the first write that fails. */
  readonly failure?: AbortSignal
  /** Resolves when all writes so far have succeeded or failed. */
  flushed?(): Promise<void>
  /** Returns false if the reader is behind or gone. Unlike the event `drain`, `done` follows in both cases. */
  write(text: string | Uint8Array, done?: () => void): unknown
}

/** Streams and environment of the process that a command runs in. */
export interface Streams {
  readonly stdout: Stream
  readonly stderr: Stream
  readonly environment: Environment
  /** Data directory of the node that the environment names. Default: `./data`. */
  readonly nodeData?: string | undefined
  /** All contexts of one command share them. */
  readonly changes?: Changes
}

/** The same result for programs (--json), for scripts (--quiet) and for humans. */
export interface Views {
  readonly json: unknown
  readonly quiet: readonly string[]
  readonly human: readonly string[]
  /** Hints for humans, printed to standard error. */
  readonly notes?: readonly string[]
}

const NEVER = new AbortController().signal

export class Context {
  readonly json: boolean
  readonly quiet: boolean
  readonly style: Style
  readonly environment: Environment
  readonly #changes: Changes
  #options: CommonOptions
  readonly #io: Streams
  readonly #stdout: Stream
  readonly #stderr: Stream
  readonly #warned = new Set<string>()
  #proof: Pick<ClientOptions, 'fetch'> = {}
  #login: Login | undefined
  #saved: { readonly cluster: SavedCluster | undefined; readonly name: string | undefined } | undefined
  #inUrl: { readonly token: string | undefined } | undefined

  constructor(options: CommonOptions, io: Streams) {
    this.#options = options
    this.#changes = io.changes ?? new Changes()
    this.#io = { ...io, changes: this.#changes }
    this.#stdout = io.stdout
    this.#stderr = io.stderr
    this.environment = io.environment
    this.json = options.json === true
    this.quiet = options.quiet === true
    this.style = styleFor(io.stdout, io.environment)
  }

  /** Registries that commands use, and the source of that choice. @throws UsageError for an invalid URL. */
  get registries(): ChosenRegistries {
    const chosen = chooseRegistries(this.#options, this.environment)
    if (this.#saved === undefined) {
      this.#saved = { cluster: savedClusterOf(this.environment, chosen), name: chosen.context }
      // No request comes before this choice.
      if (this.#saved.cluster?.ca !== undefined) trustCa(this.#saved.cluster.ca)
    }
    return chosen
  }

  /** What a saved context knows of the registries in use. */
  get savedCluster(): SavedCluster | undefined {
    return this.registries && this.#saved?.cluster
  }

  /** Call it in a command that acts for an editor or a server. Those get an admin's rights only from a token that somebody names. */
  forgoAdminToken(): void {
    this.#options = { ...this.#options, isForOthers: true }
  }

  /** The token that `cluster init` has saved for these registries, unless the user has given one or has logged in. */
  get savedAdminToken(): string | undefined {
    const folder = this.#options.isForOthers || this.#hasGivenToken ? undefined : this.savedCluster?.folder
    if (folder === undefined || this.login !== undefined) return undefined
    const path = join(folder, ADMIN_TOKEN_FILE)
    if (!existsSync(path)) {
      this.warn(`${path} is missing. If you have moved its folder, run \`rollcall cluster init\` with the new path.`)
      return undefined
    }
    // `context add` can have put other hosts beside the machines.
    const own = readMachines(folder)?.machines.map(urlOf) ?? []
    if (!this.registries.urls.every((url) => own.includes(url))) return undefined
    return latestTokenIn(tokenTextOf(path), `token in ${path}`)
  }

  /** Returns the context of the same command at other nodes. */
  at(registry: readonly string[]): Context {
    const token = this.#tokenInUrl
    return this.with({ registry, ...(token !== undefined && token === this.token && { token }) })
  }

  with(options: Partial<CommonOptions>): Context {
    return new Context({ ...this.#options, ...options }, this.#io)
  }

  client(signer?: Signer): RollcallClient {
    return this.clientOf(this.registries.urls, signer)
  }

  /** @param timeoutMs overrides the default timeout for slow requests. */
  clientOf(
    registries: readonly string[],
    signer?: Signer,
    { timeoutMs, token }: { readonly timeoutMs?: number; readonly token?: string | undefined } = {},
  ): RollcallClient {
    const timeouts = timeoutMs === undefined ? {} : { attemptTimeoutMs: timeoutMs, deadlineMs: timeoutMs }
    return new RollcallClient({
      ...this.clientOptions(registries),
      ...timeouts,
      ...(signer && { signer }),
      ...(token && { token }),
    })
  }

  /** The token goes only to registries that the user has chosen. Each node chooses the URL that the cluster lists for it. */
  clientOptions(registries: readonly string[]): ClientOptions {
    const { login } = this
    if (login !== undefined)
      return { ...this.optionsWithoutToken(registries), token: async () => (await login.tokenFor(registries)) ?? null }
    if (this.token === undefined)
      return { ...this.optionsWithoutToken(registries), token: (url) => (url && this.nodeToken(url)) ?? null }
    const hasToken = registries.every((url) => this.registries.urls.includes(url))
    return { ...this.optionsWithoutToken(registries), ...(hasToken && { token: () => this.token ?? '' }) }
  }

  /**
   * Returns the token that a node on this machine has saved for this URL, if the command has no other credential. It is read for
   * each request, because a restart of the node replaces it.
   */
  nodeToken(url: string): string | undefined {
    if (this.#hasGivenToken || this.login !== undefined || this.#proof.fetch !== undefined) return undefined
    return findNodeToken(url, homeOf(this.environment), this.#io.nodeData ?? 'data')
  }

  optionsWithoutToken(registries: readonly string[]): ClientOptions {
    return { registries, onWarning: (text) => this.warn(text), ...this.#proof }
  }

  /** Adds a proof of the cluster key to the requests of all later clients. */
  prove(key: Signer): void {
    this.#proof = { fetch: provingFetch(key, () => this.nowMs()) }
  }

  /** A saved context is easy to forget, as when `rollcall dev` runs after `cluster init`. */
  remedyFor({ code }: RollcallError): string | undefined {
    if (code !== 'unreachable') return this.loginRemedy
    const name = this.#saved?.name
    return name && `This command uses the context ${name}. Check that its nodes run, or name others with --registry.`
  }

  get hasKeyOption(): boolean {
    return this.#options.key !== undefined
  }

  get hasTokenOption(): boolean {
    return (this.#options.token ?? this.#options.tokenFile) !== undefined
  }

  /** The file from which `token` comes, unless the user has given the token itself. */
  get tokenFile(): { readonly path: string; readonly source: string } | undefined {
    const [{ tokenFile }, { ROLLCALL_TOKEN_FILE: named }] = [this.#options, this.environment]
    if (tokensIn(...this.#givenText()).length > 0) return undefined
    const [file = '', source] = tokenFile === undefined ? [named, 'ROLLCALL_TOKEN_FILE'] : [tokenFile, '--token-file']
    return file.trim() === '' ? undefined : { path: this.path(file.trim(), source), source }
  }

  /**
   * Token of --token, --token-file, ROLLCALL_TOKEN, ROLLCALL_TOKEN_FILE or a URL for Zynd's clients, or else `savedAdminToken`.
   * Kubernetes replaces such files, so each use reads it again.
   * @throws UsageError if it is invalid.
   */
  get token(): string | undefined {
    return latestTokenIn(...this.#tokenText()) ?? this.savedAdminToken
  }

  /** Like `token`, for a watcher, which can have one of each team. */
  get tokens(): readonly string[] {
    return tokensIn(...this.#tokenText())
  }

  /**
   * The login at the registries in use, unless the user has given a token. An option or a file without one counts as given, so
   * that a script whose token is missing does not act as the person.
   */
  get login(): Login | undefined {
    if (!this.#hasGivenToken) this.#login ??= Login.of(this)
    return this.#login
  }

  get #hasGivenToken(): boolean {
    return this.hasTokenOption || Boolean(this.environment.ROLLCALL_TOKEN_FILE?.trim()) || this.tokens.length > 0
  }

  /** What to do about a node that asks for a valid token, if this command has used a login or could use the token of a node. */
  get loginRemedy(): string | undefined {
    if (this.#login !== undefined) return this.#login.remedy
    // Another user of the machine may listen at the other addresses of `localhost`, so the token does not go to that name.
    const urls = this.registries.urls.filter((url) => new URL(url).hostname === 'localhost')
    const own = urls.map((url) => url.replace('localhost', '127.0.0.1')).find((url) => this.nodeToken(url))
    return own && `Name the node as ${own}, and the command will use the token that it has saved on this machine.`
  }

  get hasTokenOrLogin(): boolean {
    return (this.token ?? this.login) !== undefined
  }

  /** Returns `token`, or else that of the login or of the node, for a request to the cluster in use that no client sends. */
  async currentToken(url: string): Promise<string | undefined> {
    return this.token ?? this.nodeToken(url) ?? this.login?.tokenFor(this.registries.urls)
  }

  /** The team whose key the token carries. */
  get team(): Team | undefined {
    return Team.ofToken(this.token ?? '', nativeSigner)
  }

  /** True if the user has named a key file, which then comes before the key in a token. */
  get hasChosenKey(): boolean {
    return Boolean(this.#options.key ?? this.environment.ROLLCALL_KEY?.trim())
  }

  get #tokenInUrl(): string | undefined {
    this.#inUrl ??= { token: tokenInUrls(this.#options, this.environment) }
    return this.#inUrl.token
  }

  #givenText(): readonly [text: string | undefined, source: string] {
    return this.hasTokenOption ? [this.#options.token, 'token'] : [this.environment.ROLLCALL_TOKEN, 'ROLLCALL_TOKEN']
  }

  #tokenText(): readonly [text: string | undefined, source: string] {
    const file = this.tokenFile
    if (file === undefined) {
      const [text, source] = this.#givenText()
      return text?.trim() || this.hasTokenOption ? [text, source] : [this.#tokenInUrl, 'token in the URL']
    }
    const { path, source } = file
    try {
      const saved = tokenTextOf(path)
      if (saved.trim() === '') this.warn(`${path}, which ${source} names, has no token`)
      return [saved, `token in ${path}`]
    } catch (error) {
      if (error instanceof UsageError || !(error instanceof Error)) throw error
      throw new UsageError(`cannot read ${source}: ${error.message}`)
    }
  }

  /** Path of the key file: --key, ROLLCALL_KEY, or the default in the home directory. */
  get keyPath(): string {
    const variable = this.environment.ROLLCALL_KEY?.trim() ?? ''
    if (this.#options.key !== undefined) return this.path(this.#options.key, '--key')
    const path = this.path(variable, 'ROLLCALL_KEY')
    return path === '' ? join(homeOf(this.environment), '.rollcall', 'key.json') : path
  }

  /** Returns the path that a user means, as `parsePath` does. @throws UsageError that names `source`. */
  path(text: string, source: string): string {
    const parsed = parsePath(text, homeOf(this.environment))
    if (!parsed.ok) throw new UsageError(`invalid ${source}: ${parsed.message}`)
    if (parsed.value.warning !== undefined) this.warn(`${source} ${parsed.value.warning}.`)
    return parsed.value.path
  }

  /** @throws LocalError `not_found` if the key file is missing, `malformed` if it is invalid. */
  async key(path: string = this.keyPath): Promise<KeyPair> {
    const pair = await readKeyFile(this.path(path, 'the key file'))
    if (pair.ok) return pair.value
    if (pair.code !== 'not_found') throw new LocalError(pair)
    throw new LocalError({
      ...pair,
      message: `${pair.message}; create one with \`rollcall keys new\` or pass --key FILE`,
    })
  }

  /** Wall-clock time in milliseconds. */
  nowMs(): number {
    return Date.now()
  }

  /** Prints the result as JSON (--json), as bare values (--quiet) or as text. */
  result({ json, quiet, human, notes = [] }: Views): void {
    if (this.json) this.jsonLine(json, this.#stdout.isTTY === true ? 2 : 0)
    else for (const line of this.quiet ? quiet : human) this.line(line)
    for (const note of notes) this.note(note)
  }

  /** Like `result`, for a secret that nobody can get in another way. @throws OutputError also if the reader has gone. */
  async secret({ notes = [], ...views }: Views): Promise<void> {
    this.result(views)
    await this.#stdout.flushed?.()
    if (this.outputFailure.aborted) throw new OutputError(this.outputFailure.reason, { isSecret: true })
    for (const note of notes) this.note(note)
  }

  /** Aborts when standard output takes no more. A command that would never end by itself must end then. */
  get outputFailure(): AbortSignal {
    return this.#stdout.failure ?? NEVER
  }

  /**
   * Waits for one request that changes something. A later failure of the command then begins with `what`, and that of the request
   * with `may have` and `what`, unless it has surely changed nothing.
   * @param what such as `revoked the token 4f0c9a1e77b2`.
   * @param hasChanged for a request that can succeed without changing anything.
   */
  change<T>(what: string, request: Promise<T>, hasChanged?: (answer: T) => boolean): Promise<T> {
    return this.progress('changing', this.#changes.follow(what, request, hasChanged))
  }

  /** Like `change`, for one that is made already. */
  changed(what: string): void {
    this.#changes.note(what)
  }

  /** Says how to go on if the command fails after a change, where repeating it is not enough. */
  ifUnfinished(advice: string): void {
    this.#changes.advice = advice
  }

  /** True if `draw` can replace earlier output: on a terminal, with text for humans. */
  get hasScreen(): boolean {
    return this.#stdout.isTTY === true && !this.json && !this.quiet
  }

  /** Replaces the contents of the terminal. */
  draw({ human, notes = [] }: Views): void {
    const hints = [...notes, `${new Date(this.nowMs()).toLocaleTimeString('en-GB')}, Ctrl-C ends`]
    drawScreen(this.#stdout, [...human, '', ...hints.map(this.style.dim)])
  }

  get isTerminal(): boolean {
    return this.#stdout.isTTY === true
  }

  /** Prints output as it is, and waits for a slow reader. */
  write(part: string | Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      if (this.#stdout.write(part, () => resolve()) !== false) resolve()
    })
  }

  line(text: string): void {
    this.#stdout.write(`${terminalLine(text)}\n`)
  }

  jsonLine(value: unknown, indent = 0): void {
    this.#stdout.write(`${terminalJson(value, indent)}\n`)
  }

  /** Prints a hint to standard error, unless --quiet or --json is set. */
  note(text: string): void {
    if (!this.quiet && !this.json) this.#stderr.write(`${terminalLine(text)}\n`)
  }

  /** Prints a warning once. With --json, standard error is reserved for the report of a failure. */
  warn(text: string): void {
    if (!this.json && !this.#warned.has(text)) this.printError(`rollcall: warning: ${text}`)
    this.#warned.add(text)
  }

  /** Prints an error to standard error in every output mode. */
  printError(text: string): void {
    this.#stderr.write(`${terminalLine(withoutPasswords(text))}\n`)
  }

  /** Shows a progress line while `work` is pending, on terminals only. */
  progress<T>(text: ProgressText, work: Promise<T>): Promise<T> {
    return this.quiet || this.json ? work : showProgress(this.#stderr, text, work)
  }
}
