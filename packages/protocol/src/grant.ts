/** A token of the whole cluster, as nodes keep it (P4). Tokens have 256 random bits, so a plain hash resists guessing. */
import type { Encodable, Reader } from './codec.ts'
import { WALL_MS_MAX } from './compare.ts'
import { type DeveloperId, parseDeveloperId } from './ids.ts'
import { LIMITS } from './limits.ts'
import { readScopes, type Scope } from './scopes.ts'
import { sha256 } from './sha256.ts'
import { base16, fromBase16, utf8 } from './text.ts'

export const CLUSTER_TOKEN_PREFIX = 'rcc_'
export const TOKEN_ID_CHARS = 12

export interface Grant {
  /** Hash of the token, hexadecimal. */
  readonly sha256: string
  readonly scopes: readonly Scope[]
  readonly teams: readonly DeveloperId[]
  readonly expiresAtMs: number | undefined
  readonly note: string
}

export const hashOfToken = (token: string): string => base16(sha256(utf8(token)))

/** The id follows from the token, so whoever finds a leaked token can name it. */
export const tokenIdOf = (hash: string): string => hash.slice(0, TOKEN_ID_CHARS)

export const grantLayout = (grant: Grant): Encodable => [
  fromBase16(grant.sha256),
  grant.scopes,
  grant.teams,
  grant.expiresAtMs ?? 0,
  grant.note,
]

export const readTeams = (reader: Reader): readonly DeveloperId[] =>
  reader.list('teams', LIMITS.teamsMax, (items) => items.parsed('team', 64, parseDeveloperId))

export const readGrant = (reader: Reader): Grant => ({
  sha256: base16(reader.bytesExactly('hash', 32)),
  scopes: readScopes(reader),
  teams: readTeams(reader),
  expiresAtMs: reader.uint('expires at', WALL_MS_MAX) || undefined,
  note: reader.text('note', 2 * LIMITS.tokenNoteCharsMax),
})
