/** Keeps the token of the user. It stays in this tab, survives a reload, and ends with the tab. */

import { PREFIX } from './base.ts'

export interface Credentials {
  readonly token: string
  /** From the ID token of the issuer. */
  readonly name?: string | undefined
  readonly refreshToken?: string | undefined
}

/** A login that waits for the answer of the issuer. */
export interface Attempt {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
  /** The view to open afterwards. */
  readonly next: string
}

interface Stored {
  readonly credentials: Credentials
  readonly attempt: Attempt
  /** The `state` of the login at a service that this tab has begun. */
  readonly connecting: string
  /** The ids of open tasks. */
  readonly tasks: Readonly<Record<string, string | undefined>>
  /** Why the last login ended. */
  readonly notice: string
  /** The issuer must ask for the account again. */
  readonly hasLoggedOut: true
}

/** One origin can serve several clusters under different prefixes. */
const keyOf = (name: string): string => `rollcall${PREFIX}:${name}`

export const stored = <K extends keyof Stored>(name: K): Stored[K] | undefined => {
  try {
    return JSON.parse(sessionStorage.getItem(keyOf(name)) ?? 'null') ?? undefined
  } catch {
    // The browser forbids storage. Open nodes work without it.
    return undefined
  }
}

export const store = <K extends keyof Stored>(name: K, value: Stored[K]): void =>
  sessionStorage.setItem(keyOf(name), JSON.stringify(value))

/** Returns a value and removes it. */
export const take = <K extends keyof Stored>(name: K): Stored[K] | undefined => {
  const value = stored(name)
  if (value !== undefined) sessionStorage.removeItem(keyOf(name))
  return value
}
