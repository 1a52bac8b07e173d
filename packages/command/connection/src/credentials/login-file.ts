/** The logins of this user, one for each cluster, saved in `~/.rollcall/logins.json`. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { reasonOf } from '@rollcall/client'
import { readTextFile, writeUserFile } from '@rollcall/identity/node'
import { fail, isJsonObject, ok, parseJsonObject, type Result } from '@rollcall/protocol'
import { type Environment, homeOf } from '@rollcall/terminal'

/** What every request to an issuer needs. */
export interface IssuerClient {
  readonly issuer: string
  readonly clientId: string
  readonly clientSecret?: string | undefined
  /** Present if the issuer needs the scopes again for each renewal. */
  readonly scope?: string | undefined
  /** The token that nodes take. */
  readonly tokenKind: 'access' | 'id'
  /** RFC 8707. Some issuers need it again for each token. */
  readonly resource?: string | undefined
}

export interface Tokens {
  readonly token: string
  /** Absent if the issuer has given none, or no longer accepts it. */
  readonly refreshToken?: string | undefined
  readonly renewAtMs: number
  readonly expiresAtMs: number
}

export interface SavedLogin extends IssuerClient, Tokens {
  /** The only nodes that get the token. */
  readonly registries: readonly string[]
  readonly name: string
  /** As the logs of nodes name the person. */
  readonly subject: string
}

export const loginFileOf = (environment: Environment): string => join(homeOf(environment), '.rollcall', 'logins.json')

/** Returns no logins if the file does not exist. A failure never quotes the file, which has secrets. */
export const readLogins = (path: string): Result<readonly SavedLogin[]> => {
  if (!existsSync(path)) return ok([])
  try {
    const logins: unknown = parseJsonObject(readTextFile(path))?.logins
    return Array.isArray(logins) && logins.every(isLogin) ? ok(logins) : fail('malformed', `${path} is damaged`)
  } catch (error) {
    return fail('malformed', `cannot read ${path}: ${reasonOf(error)}`)
  }
}

const isLogin = (value: unknown): value is SavedLogin =>
  isJsonObject(value) &&
  Array.isArray(value.registries) &&
  [value.issuer, value.clientId, value.token, value.name, value.subject, ...value.registries].every(isText) &&
  [value.refreshToken ?? '', value.resource ?? '', value.clientSecret ?? '', value.scope ?? ''].every(isText) &&
  [value.renewAtMs, value.expiresAtMs].every(Number.isFinite) &&
  (value.tokenKind === 'access' || value.tokenKind === 'id') &&
  /^[!-~]+$/.test(String(value.token))

const isText = (value: unknown): boolean => typeof value === 'string'

/** Call it within `withLock`. @throws Error that names the file and the cause, such as a full disk. */
export const writeLogins = (path: string, logins: readonly SavedLogin[]): void => {
  try {
    if (logins.length === 0) rmSync(path, { force: true })
    else writeUserFile(path, `${JSON.stringify({ logins }, null, 2)}\n`, { isSecret: true })
  } catch (cause) {
    throw new Error(`cannot write ${path}: ${reasonOf(cause)}`, { cause })
  }
}

export const isForAny = ({ registries }: SavedLogin, urls: readonly string[]): boolean =>
  urls.some((url) => registries.includes(url))

export const isForAll = ({ registries }: SavedLogin, urls: readonly string[]): boolean =>
  urls.every((url) => registries.includes(url))
