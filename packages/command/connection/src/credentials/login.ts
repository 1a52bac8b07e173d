/** Gives a command the token of a saved login. Each use reads the file again, because other commands renew it too. */
import { type Failure, fail, ok, type Result } from '@rollcall/protocol'
import { LocalError, type Surroundings } from '@rollcall/terminal'
import { isForAll, isForAny, loginFileOf, readLogins, type SavedLogin } from './login-file.ts'

/** Time after a failed renewal in which requests do not wait for another one. */
const RETRY_MS = 15_000
const LOG_IN = 'run `rollcall login`'

const unusable = (cause: string, remedy = LOG_IN): Failure => fail('unauthenticated', `${cause}; ${remedy}`, { cause })

export class Login {
  readonly #terminal: Surroundings
  readonly #path: string
  /** The registries at the start of the command. `rollcall context use` must not change the login of one that runs. */
  readonly #urls: readonly string[]
  #renewal: Promise<void> | undefined
  #failed: { readonly token: string; readonly atMs: number; readonly reason: string } | undefined
  #remedy: string | undefined
  #problem: string | undefined
  /** When a renewal last ran because a node had refused a token. */
  #refusedAtMs = Number.NEGATIVE_INFINITY

  /** Returns undefined if the user has not logged in at any of the registries in use. */
  static of(terminal: Surroundings, urls: readonly string[]): Login | undefined {
    let path: string
    try {
      path = loginFileOf(terminal.environment)
    } catch {
      // The user of a service may have no home directory.
      return undefined
    }
    const logins = readLogins(path)
    if (logins.ok && !logins.value.some((one) => isForAny(one, urls))) return undefined
    return new Login(terminal, urls, path)
  }

  private constructor(terminal: Surroundings, urls: readonly string[], path: string) {
    this.#terminal = terminal
    this.#path = path
    this.#urls = urls
  }

  /** A sentence for the error of a node that asks for a valid token. Undefined until a request has needed the login. */
  get remedy(): string | undefined {
    return this.#remedy
  }

  /** Why the last request was sent without a token. */
  get problem(): string | undefined {
    return this.#problem
  }

  /** Returns the login as it is saved now, which may have expired. */
  saved(): Result<SavedLogin> {
    const logins = readLogins(this.#path)
    if (!logins.ok) return unusable(logins.message)
    const login = logins.value.find((one) => isForAny(one, this.#urls))
    if (login === undefined) return unusable('you have logged out')
    if (isForAll(login, this.#urls)) return ok(login)
    const others = this.#urls.filter((url) => !login.registries.includes(url))
    return unusable(`your login is not for ${others.join(', ')}`, `${LOG_IN} with the same registries as this command`)
  }

  /** Returns undefined for other nodes than those of the login. Only warns of an unusable login: the node may need no token. */
  async tokenFor(registries: readonly string[]): Promise<string | undefined> {
    const login = await this.#current()
    this.#problem = login.ok ? undefined : String(login.details?.cause)
    if (login.ok) return isForAll(login.value, registries) ? this.#send(login.value) : undefined
    this.#terminal.warn(`continuing without a token: ${login.message}`)
    this.#remedy = `No token was sent: ${login.message}.`
    return undefined
  }

  /** For requests that always need a token. @throws LocalError */
  async requireToken(): Promise<string> {
    const login = await this.#current()
    if (!login.ok) throw new LocalError(login)
    return this.#send(login.value)
  }

  /** A token can end before its time, as when the issuer changes its keys. A node that refuses every token must not cause a flood. */
  async renewRefused(token: string): Promise<void> {
    const [login, nowMs] = [this.saved(), Date.now()]
    if (!login.ok || login.value.token !== token || login.value.refreshToken === undefined) return
    if (nowMs - this.#refusedAtMs < RETRY_MS) return this.#renewal
    this.#refusedAtMs = nowMs
    await this.#renewOnce(login.value)
  }

  #send({ name, token }: SavedLogin): string {
    this.#remedy = `The token is that of your login as ${name}; ${LOG_IN} for a new one.`
    return token
  }

  async #current(): Promise<Result<SavedLogin>> {
    let login = this.saved()
    if (login.ok && this.#isDue(login.value)) {
      await this.#renewOnce(login.value)
      login = this.saved()
    }
    if (!login.ok || Date.now() < login.value.expiresAtMs) return login
    const { issuer, token, refreshToken } = login.value
    const reason = this.#failed?.token === token ? ` (${this.#failed.reason})` : ''
    return refreshToken === undefined
      ? unusable(`your login at ${issuer} has expired or was revoked${reason}`)
      : unusable(`cannot renew your login${reason}`, `try again, or ${LOG_IN}`)
  }

  #isDue({ token, refreshToken, renewAtMs }: SavedLogin): boolean {
    const nowMs = Date.now()
    const hasJustFailed = this.#failed?.token === token && nowMs - this.#failed.atMs < RETRY_MS
    return refreshToken !== undefined && nowMs >= renewAtMs && !hasJustFailed
  }

  #renewOnce(login: SavedLogin): Promise<void> {
    this.#renewal ??= this.#renew(login).finally(() => {
      this.#renewal = undefined
    })
    return this.#renewal
  }

  async #renew(login: SavedLogin): Promise<void> {
    try {
      // Imported on demand: most commands need no OAuth library.
      const { renew } = await import('./renew.ts')
      await renew(this.#path, login)
    } catch (error) {
      this.#failed = {
        token: login.token,
        atMs: Date.now(),
        reason: error instanceof Error ? error.message : String(error),
      }
    }
  }
}
