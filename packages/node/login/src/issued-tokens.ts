/** Accepts the tokens of OpenID Connect issuers. A signature is verified once, so that reads keep their rate. */

import { hash } from 'node:crypto'
import { type Clock, holder, type Principal, type RuleBook } from '@rollcall/core'
import { partOfHeap, SUBJECT_CHARS_MAX, type TokenSource } from '@rollcall/http'
import { fail, LIMITS, ok, quoteText, type Result } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { describeClaims, noteOf } from './claims.ts'
import { handlesIn, type Rights, rightsOf } from './grants.ts'
import type { Holders } from './holders.ts'
import type { Issuer } from './issuer.ts'
import { GOOGLE_OPAQUE, isOfGoogle } from './providers.ts'
import { refusalOf } from './refusals.ts'
import type { Grant } from './settings.ts'
import { expired, invalid, type Verified, verifyToken } from './verify.ts'

interface IssuedTokensInit {
  readonly issuers: readonly Issuer[]
  readonly grants: readonly Grant[]
  readonly holders: Holders
  readonly rules: RuleBook
  readonly clock: Clock
  readonly relayUrl?: () => string | undefined
}

type Checked = Result<Principal> | Promise<Result<Principal>>

interface Known extends Verified {
  readonly chars: number
  mapped?: { readonly result: Checked; readonly atMs: number; readonly rules: string }
}

/** Sum of the lengths of the cached tokens: about 16,000 usual ones. */
const CACHE_CHARS_MAX = partOfHeap(1 / 64, 16 * 1024 * 1024)
/** Handles change their holders, so the teams of a token are looked up again after this time. */
const MAPPING_MS = 5_000

/** A JSON object in base64url, and further parts. */
export const isWebToken = (token: string): boolean => token.startsWith('ey') && token.includes('.')

export class IssuedTokens implements TokenSource {
  readonly #init: IssuedTokensInit
  /** By the hash of the token. */
  readonly #known = new LruMap<string, Known>(CACHE_CHARS_MAX, { sizeOf: ({ chars }) => chars })
  readonly #origins = new WeakMap<Principal, Verified>()

  constructor(init: IssuedTokensInit) {
    this.#init = init
  }

  check(token: string): Checked | undefined {
    if (isOfGoogle(token)) return invalid(GOOGLE_OPAQUE)
    if (!isWebToken(token)) return undefined
    const key = hash('sha256', token, 'base64')
    const known = this.#known.get(key)
    return known !== undefined && known.keys === known.issuer.keys ? this.#resultOf(known) : this.#verify(token, key)
  }

  /** Returns undefined for a principal that `check` has not returned. */
  describe(principal: Principal): string | undefined {
    const origin = this.#origins.get(principal)
    return origin && describeClaims(origin.claims, this.#grantsFor(origin))
  }

  async #verify(token: string, key: string): Promise<Result<Principal>> {
    const verified = await verifyToken(token, this.#init.issuers, this.#init.clock.wallMs(), this.#init.relayUrl?.())
    if (!verified.ok) return verified
    const known: Known = { ...verified.value, chars: token.length }
    const result = await this.#resultOf(known)
    // Anyone gets tokens from a shared issuer. They must not evict those that have rights.
    if (result.ok) this.#known.set(key, known)
    return result
  }

  #resultOf(known: Known): Checked {
    const { clock } = this.#init
    if (clock.wallMs() >= known.expiresAtMs) return expired(known.expiresAtMs)
    const atMs = clock.monotonicMs()
    const rules = `${this.#init.rules.version} ${this.#init.rules.isCurrent}`
    if (known.mapped?.rules !== rules || atMs - known.mapped.atMs >= MAPPING_MS)
      known.mapped = { result: this.#map(known), atMs, rules }
    return known.mapped.result
  }

  #map(known: Known): Checked {
    const { holders } = this.#init
    const grants = this.#grantsFor(known)
    const map = (): Result<Principal> => {
      const rights = rightsOf(known.claims, grants, (handle) => holders.get(handle))
      const result = principalOf(known, rights)
      if (!result.ok) return fail(result.code, `${result.message}; ${describeClaims(known.claims, grants)}`)
      this.#origins.set(result.value, known)
      return refusalOf(this.#init.rules, result.value.subject, known) ?? result
    }
    return holders.load?.(handlesIn(known.claims, grants))?.then(map) ?? map()
  }

  #grantsFor({ issuer: { settings } }: Verified): readonly Grant[] {
    return this.#init.grants.filter(({ issuer }) => issuer === '' || issuer === settings.issuer)
  }
}

const principalOf = ({ issuer, claims, expiresAtMs }: Verified, rights: Rights | undefined): Result<Principal> => {
  const sub = String(claims.sub)
  const valid = `the token of ${quoteText(sub, 200)} is valid`
  if (rights === undefined) return fail('forbidden', `${valid}, but matches no entry of access.grants`)
  if (rights.teams.length > LIMITS.teamsMax) return fail('forbidden', `${valid}, but has over ${LIMITS.teamsMax} teams`)
  // The subject goes into headers and log lines.
  const subject = `${issuer.settings.issuer}#${sub.replace(/[^!-$&-~]+/g, percentEncoded)}`
  if (subject.length > SUBJECT_CHARS_MAX) return fail('forbidden', `${valid}, but its claim sub is too long`)
  const note = noteOf(claims)
  return ok(holder({ ...rights, subject, expiresAtMs, ...(note && { note }) }))
}

const percentEncoded = (text: string): string => Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&')
