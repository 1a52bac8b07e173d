/** The nodes that a command talks to, and what it proves itself with. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type ClientOptions, RollcallClient, type RollcallError, Team } from '@rollcall/client'
import { findNodeToken, nativeSigner, tokenTextOf } from '@rollcall/identity/node'
import type { Signer } from '@rollcall/protocol'
import { homeOf, type Surroundings, type Terminal } from '@rollcall/terminal'
import { type Credential, chooseCredential, type Purpose } from './credentials/credential.ts'
import { GivenTokens, type TokenOptions } from './credentials/given-tokens.ts'
import { KeyFile } from './credentials/key-file.ts'
import { Login } from './credentials/login.ts'
import { provingFetch } from './credentials/proving-fetch.ts'
import { latestTokenIn } from './credentials/token-text.ts'
import { ADMIN_TOKEN_FILE, readMachines, urlOf } from './nodes/machines-file.ts'
import { type SavedCluster, savedClusterOf } from './nodes/named-contexts.ts'
import { type ChosenRegistries, chooseRegistries } from './nodes/registry.ts'
import { trustCa } from './nodes/trust.ts'

/** What the action of a command gets. It takes the parts that it needs, and passes only those on. */
export interface Invocation {
  readonly terminal: Terminal
  readonly connection: Connection
}

export interface ConnectionOptions extends TokenOptions {
  readonly key?: string
  /** Data directory of the node that the environment names. Default: `./data`. */
  readonly nodeData?: string | undefined
  /** Set by `forgoAdminToken`. */
  readonly isForOthers?: true
}

export class Connection {
  readonly surroundings: Surroundings
  readonly given: GivenTokens
  readonly keyFile: KeyFile
  #options: ConnectionOptions
  #proof: Pick<ClientOptions, 'fetch'> = {}
  #login: Login | undefined
  #saved: { readonly cluster: SavedCluster | undefined; readonly name: string | undefined } | undefined

  constructor(options: ConnectionOptions, terminal: Surroundings) {
    this.#options = options
    this.surroundings = terminal
    this.given = new GivenTokens(options, terminal)
    this.keyFile = new KeyFile(options.key, terminal)
  }

  /** Registries that commands use, and the source of that choice. @throws UsageError for an invalid URL. */
  get registries(): ChosenRegistries {
    const chosen = chooseRegistries(this.#options, this.surroundings.environment)
    if (this.#saved === undefined) {
      this.#saved = { cluster: savedClusterOf(this.surroundings.environment, chosen), name: chosen.context }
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

  /** Returns the connection of the same user to other nodes. */
  at(registry: readonly string[]): Connection {
    const token = this.given.inUrl
    return this.with({ registry, ...(token !== undefined && token === this.token && { token }) })
  }

  with(options: Partial<ConnectionOptions>): Connection {
    return new Connection({ ...this.#options, ...options }, this.surroundings)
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

  clientOptions(registries: readonly string[]): ClientOptions {
    const credential = this.credential({ to: registries })
    const options = this.optionsWithoutToken(registries)
    if (credential.kind === 'none') return options
    if (credential.kind === 'node') return { ...options, token: (url) => (url && this.nodeToken(url)) ?? null }
    if (credential.kind === 'login')
      return { ...options, token: async () => (await credential.login.tokenFor(registries)) ?? null }
    // An invalid token is a mistake of usage, which must show before any request.
    credential.read()
    // The client refuses an empty token, and so does not go on as a stranger after the file has lost it.
    return { ...options, token: () => credential.read() ?? '' }
  }

  optionsWithoutToken(registries: readonly string[]): ClientOptions {
    return { registries, onWarning: (text) => this.surroundings.warn(text), ...this.#proof }
  }

  /** Adds a proof of the cluster key to the requests of all later clients. */
  prove(key: Signer): void {
    this.#proof = { fetch: provingFetch(key) }
  }

  /** All that follows derives from this. @throws UsageError if the token is invalid. */
  credential(purpose: Purpose = {}): Credential {
    const registries = (): readonly string[] => this.registries.urls
    const login = (): Login | undefined => {
      this.#login ??= Login.of(this.surroundings, registries())
      return this.#login
    }
    return chooseCredential({ registries, given: this.given, login, initToken: () => this.#initToken() }, purpose)
  }

  get token(): string | undefined {
    const credential = this.credential()
    return 'read' in credential ? credential.read() : undefined
  }

  get login(): Login | undefined {
    const credential = this.credential()
    return credential.kind === 'login' ? credential.login : undefined
  }

  get hasTokenOrLogin(): boolean {
    return (this.token ?? this.login) !== undefined
  }

  /** The team whose key the token carries. */
  get team(): Team | undefined {
    return Team.ofToken(this.token ?? '', nativeSigner)
  }

  /** Reads the token for each request, because a restart of the node replaces it. A proof of the cluster key needs none. */
  nodeToken(url: string): string | undefined {
    const { kind } = this.credential()
    // The link to the dashboard has this token also where requests carry that of `cluster init`.
    if (this.#proof.fetch !== undefined || (kind !== 'node' && kind !== 'init')) return undefined
    return findNodeToken(url, homeOf(this.surroundings.environment), this.#options.nodeData ?? 'data')
  }

  /** For a request to the cluster in use that no client sends, such as one to its relay. */
  async currentToken(url: string): Promise<string | undefined> {
    return this.token ?? this.nodeToken(url) ?? this.login?.tokenFor(this.registries.urls)
  }

  /** A saved context is easy to forget, as when `rollcall dev` runs after `cluster init`. */
  remedyFor({ code }: RollcallError): string | undefined {
    if (code !== 'unreachable') return this.loginRemedy
    const name = this.#saved?.name
    return name && `This command uses the context ${name}. Check that its nodes run, or name others with --registry.`
  }

  /** What to do about a node that asks for a valid token, if this command has used a login or could use the token of a node. */
  get loginRemedy(): string | undefined {
    if (this.#login !== undefined) return this.#login.remedy
    // Another user of the machine may listen at the other addresses of `localhost`, so the token does not go to that name.
    const urls = this.registries.urls.filter((url) => new URL(url).hostname === 'localhost')
    const own = urls.map((url) => url.replace('localhost', '127.0.0.1')).find((url) => this.nodeToken(url))
    return own && `Name the node as ${own}, and the command will use the token that it has saved on this machine.`
  }

  #initToken(): string | undefined {
    const folder = this.#options.isForOthers ? undefined : this.savedCluster?.folder
    if (folder === undefined) return undefined
    const path = join(folder, ADMIN_TOKEN_FILE)
    if (!existsSync(path)) {
      this.surroundings.warn(
        `${path} is missing. If you have moved its folder, run \`rollcall cluster init\` with the new path.`,
      )
      return undefined
    }
    // `context add` can have put other hosts beside the machines.
    const own = readMachines(folder)?.machines.map(urlOf) ?? []
    if (!this.registries.urls.every((url) => own.includes(url))) return undefined
    return latestTokenIn(tokenTextOf(path), `token in ${path}`)
  }
}
