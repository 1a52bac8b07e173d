/** The credentials that one watcher holds. Memory says what is true, and the files follow it. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { reasonOf } from '@rollcall/client'
import { LruMap } from '@rollcall/utils'
import { Credential, type Saved } from './credential.ts'
import type { LoginFiles } from './files.ts'

/** Whose credential it is. Empty for the one that all callers share. */
type Holder = string

const CAUSES_MAX = 10_000

export const hashOf = (...parts: readonly unknown[]): string =>
  createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 32)

/** Watchers with one key file differ in their names, and must not renew each other's tokens. */
export const loginFolderOf = (keyPath: string, watcher: string): string => join(`${keyPath}.logins`, hashOf(watcher))

const holderOf = ({ isShared, caller }: Saved): Holder => (isShared ? '' : caller)

const fileOf = (saved: Saved): string => `${hashOf(saved.service, holderOf(saved))}.json`

export class LoginStore {
  readonly #files: LoginFiles
  readonly #warn: (problem: string) => void
  readonly #byService = new Map<string, Map<Holder, Credential>>()
  readonly #writes = new Map<string, Promise<unknown>>()
  /** Those whose files are behind, by file. */
  readonly #unsaved = new Map<string, Saved>()
  readonly #renewals = new Set<Promise<unknown>>()
  readonly #causes = new LruMap<string, string>(CAUSES_MAX)
  readonly #listeners = new Map<string, (credential: Credential) => Promise<void>>()

  constructor(files: LoginFiles, warn: (problem: string) => void) {
    this.#files = files
    this.#warn = warn
    try {
      for (const file of files.list()) this.#load(file)
      void this.settle()
    } catch (error) {
      warn(`cannot read the logins in ${files.folder}: ${reasonOf(error)}; their people are asked to connect again`)
    }
  }

  of(service: string): ReadonlyMap<Holder, Credential> {
    return this.#byService.get(service) ?? new Map()
  }

  all(): readonly Credential[] {
    return [...this.#byService.values()].flatMap((credentials) => [...credentials.values()])
  }

  /** For a service that asks for logins, and whose tools an earlier run has registered. */
  warnIfMissing(): void {
    if (this.#files.exists) return
    this.#warn(
      `found no logins in ${this.#files.folder}; if the key file was moved, move this folder with it and restart, or people must connect again`,
    )
  }

  /** For the moment at which another process has taken over with the key and the name of this watcher. */
  warnOfCopy(): void {
    if (!this.all().some(({ saved }) => saved.grant?.refreshToken !== undefined)) return
    this.#warn(
      `another watcher has taken over; if it has a copy of ${this.#files.folder}, stop one of the two, because many providers end a login whose refresh token they see twice`,
    )
  }

  /** Returns why a holder no longer has a credential, if that is known. */
  causeOfEnd(service: string, holder: Holder): string | undefined {
    return this.#causes.get(`${service} ${holder}`)
  }

  /** Replaces that of its holder. @throws Error if it cannot be saved, and then changes nothing. */
  async add(saved: Saved): Promise<void> {
    const before = this.of(saved.service).get(holderOf(saved))
    const credential = new Credential(saved)
    this.#set(saved, credential)
    try {
      await this.#write(saved)
    } catch (error) {
      if (this.#has(credential)) this.#set(saved, before)
      this.#warn(
        `cannot save a login in ${this.#files.folder}: ${reasonOf(error)}; nobody can connect until that works`,
      )
      throw error
    }
  }

  /** Never rejects. A spent refresh token cannot be taken back, so the change holds in memory even if the disk is full. */
  async update(credential: Credential, change: Partial<Saved>): Promise<void> {
    credential.saved = { ...credential.saved, ...change }
    if (this.#has(credential)) await this.#writeOrWarn(credential.saved)
  }

  /** Never rejects. @param cause tells its person why the next call asks for a login. */
  async delete(credential: Credential, cause?: string): Promise<void> {
    const { saved } = credential
    if (!this.#has(credential)) return
    this.#set(saved, undefined)
    if (cause !== undefined) this.#causes.set(`${saved.service} ${holderOf(saved)}`, cause)
    await this.#writeOrWarn(saved)
  }

  /** Like `delete`, for a person who has left. It first ends their sessions, which takes the credential. */
  async end(credential: Credential, cause?: string): Promise<void> {
    await this.#listeners.get(credential.saved.service)?.(credential)
    await this.delete(credential, cause)
  }

  /** Returns the function that removes the listener. */
  beforeEnd(service: string, listener: (credential: Credential) => Promise<void>): () => void {
    this.#listeners.set(service, listener)
    return () => this.#listeners.get(service) === listener && this.#listeners.delete(service)
  }

  /** Another process of this watcher, with other sources, may have used it since it was loaded. */
  usedAtMs({ saved }: Credential): number {
    return Math.max(saved.usedAtMs, this.#files.read(fileOf(saved))?.saved.usedAtMs ?? 0)
  }

  /** Makes `settle` wait for a renewal. A stop in the middle of one would lose the only refresh token that works. */
  keepAlive(renewal: Promise<unknown>): void {
    const settled: Promise<unknown> = Promise.allSettled([renewal]).then(() => this.#renewals.delete(settled))
    this.#renewals.add(settled)
  }

  /** Waits for what is under way, and tries again what has failed. */
  async settle(): Promise<void> {
    await Promise.all([...this.#renewals, ...this.#writes.values()])
    for (const saved of [...this.#unsaved.values()]) await this.#writeOrWarn(saved)
  }

  #has(credential: Credential): boolean {
    return this.of(credential.saved.service).get(holderOf(credential.saved)) === credential
  }

  #set(saved: Saved, credential: Credential | undefined): void {
    const credentials = this.#byService.get(saved.service) ?? new Map<Holder, Credential>()
    this.#byService.set(saved.service, credentials)
    this.#causes.delete(`${saved.service} ${holderOf(saved)}`)
    if (credential === undefined) credentials.delete(holderOf(saved))
    else credentials.set(holderOf(saved), credential)
  }

  #load(file: string): void {
    const { saved, isOutdated } = this.#files.read(file) ?? {}
    const path = join(this.#files.folder, file)
    if (saved === undefined || fileOf(saved) !== file)
      return this.#warn(`${path} is damaged, unreadable or of a later release; its person is asked to connect again`)
    this.#set(saved, new Credential(saved))
    if (isOutdated) this.#unsaved.set(file, saved)
  }

  async #writeOrWarn(saved: Saved): Promise<void> {
    try {
      await this.#write(saved)
    } catch (error) {
      this.#unsaved.set(fileOf(saved), saved)
      this.#warn(
        `cannot update the logins in ${this.#files.folder}: ${reasonOf(error)}; retrying, and a restart would lose the change`,
      )
    }
  }

  /** Writes what its holder has when it is its turn, so that a late renewal cannot bring back a deleted credential. */
  #write(saved: Saved): Promise<void> {
    const file = fileOf(saved)
    const written = Promise.resolve(this.#writes.get(file)).then(async () => {
      await this.#files.write(file, this.of(saved.service).get(holderOf(saved))?.saved)
      this.#unsaved.delete(file)
    })
    const settled: Promise<unknown> = Promise.allSettled([written]).then(
      () => this.#writes.get(file) === settled && this.#writes.delete(file),
    )
    this.#writes.set(file, settled)
    return written
  }
}
