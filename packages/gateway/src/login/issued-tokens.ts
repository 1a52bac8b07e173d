/** Accepts the tokens of OpenID Connect issuers. A signature is verified once, so that reads keep their rate. */
import { hash } from 'node:crypto'
import { type Clock, holder, type Principal } from '@rollcall/core'
import { fail, ok, quoteText, type Result } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { TokenSource } from '../access/authenticator.ts'
import { rightsOf, type TeamOf } from './grants.ts'
import type { Issuer } from './issuer.ts'
import type { Grant } from './settings.ts'
import { expired, type Verified, verifyToken } from './verify.ts'

interface IssuedTokensInit {
  readonly issuers: readonly Issuer[]
  readonly grants: readonly Grant[]
  readonly teamOf: TeamOf
  readonly clock: Clock
}

interface Known extends Verified {
  readonly chars: number
  mapped?: { readonly result: Result<Principal>; readonly atMs: number }
}

/** Sum of the lengths of the cached tokens: about 16,000 usual ones. */
const CACHE_CHARS_MAX = 16 * 1024 * 1024
/** Handles change their holders, so the teams of a token are looked up again after this time. */
const MAPPING_MS = 5_000

export class IssuedTokens implements TokenSource {
  readonly #init: IssuedTokensInit
  /** By the hash of the token. */
  readonly #known = new LruMap<string, Known>(CACHE_CHARS_MAX, { sizeOf: ({ chars }) => chars })

  constructor(init: IssuedTokensInit) {
    this.#init = init
  }

  check(token: string): Result<Principal> | Promise<Result<Principal>> | undefined {
    // A JSON object in base64url, and further parts.
    if (!token.startsWith('ey') || !token.includes('.')) return undefined
    const key = hash('sha256', token, 'base64')
    const known = this.#known.get(key)
    return known !== undefined && known.keys === known.issuer.keys ? this.#resultOf(known) : this.#verify(token, key)
  }

  async #verify(token: string, key: string): Promise<Result<Principal>> {
    const verified = await verifyToken(token, this.#init.issuers, this.#init.clock.wallMs())
    if (!verified.ok) return verified
    const known: Known = { ...verified.value, chars: token.length }
    const result = this.#resultOf(known)
    // Anyone gets tokens from a shared issuer. They must not evict those that have rights.
    if (result.ok) this.#known.set(key, known)
    return result
  }

  #resultOf(known: Known): Result<Principal> {
    const { clock } = this.#init
    if (clock.wallMs() >= known.expiresAtMs) return expired(known.expiresAtMs)
    const atMs = clock.monotonicMs()
    if (known.mapped === undefined || atMs - known.mapped.atMs >= MAPPING_MS)
      known.mapped = { result: this.#principalOf(known), atMs }
    return known.mapped.result
  }

  #principalOf({ issuer: { settings }, claims, expiresAtMs }: Verified): Result<Principal> {
    const grants = this.#init.grants.filter(({ issuer }) => issuer === '' || issuer === settings.issuer)
    const rights = rightsOf(claims, grants, this.#init.teamOf)
    const sub = String(claims.sub)
    if (rights === undefined)
      return fail('forbidden', `the token of ${quoteText(sub, 200)} is valid, but matches no entry of access.grants`)
    // The subject goes into headers and log lines.
    const plain = sub.slice(0, SUBJECT_CHARS_MAX).replace(/[^!-$&-~]+/g, percentEncoded)
    return ok(holder({ ...rights, subject: `${settings.issuer}#${plain}`, expiresAtMs }))
  }
}

/** OpenID Connect allows 255. Those of CI jobs contain the name of a branch. */
const SUBJECT_CHARS_MAX = 1_024

const percentEncoded = (text: string): string => Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&')
