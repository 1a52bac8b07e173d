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

/** Returns true for a token that may stand in the URL of Zynd's clients, which print it (P11). */
export const fitsInUrl = ({
  scopes,
  teams,
}: {
  readonly scopes: readonly Scope[]
  readonly teams: readonly string[]
}): boolean => teams.length === 0 && scopes.every((scope) => scope === 'search' || scope === 'register')

/** Masks the tokens that somebody has put into a URL, before it goes into a log or a message. */
export const withoutTokens = (url: string): string => url.replace(/(rc[ac]_)[\w.-]+/g, '$1…')

export interface Grant {
  /** Hash of the token, hexadecimal. */
  readonly sha256: string
  readonly scopes: readonly Scope[]
  readonly teams: readonly DeveloperId[]
  readonly expiresAtMs: number | undefined
  readonly note: string
  readonly replaces?: Succession | undefined
}

/** Makes a token the successor of another (P4b). */
export interface Succession {
  readonly id: string
  /** The first token of the line. Watchers keep connected accounts under its id. */
  readonly firstId: string
  /** The replaced token expires at this time, unless it would earlier. */
  readonly endsAtMs: number
}

/** Precedes the id of a token where it names a caller. */
export const TOKEN_SUBJECT = 'token:'

/** Returns undefined for a caller without a token, such as a login. */
export const tokenIdIn = (subject: string): string | undefined =>
  subject.startsWith(TOKEN_SUBJECT) ? subject.slice(TOKEN_SUBJECT.length) : undefined

export const hashOfToken = (token: string): string => base16(sha256(utf8(token)))

/** The id follows from the token, so whoever finds a leaked token can name it. */
export const tokenIdOf = (hash: string): string => hash.slice(0, TOKEN_ID_CHARS)

export const grantLayout = (grant: Grant): Encodable => [
  fromBase16(grant.sha256),
  grant.scopes,
  grant.teams,
  grant.expiresAtMs ?? 0,
  grant.note,
  ...(grant.replaces ? [[grant.replaces.id, grant.replaces.firstId, grant.replaces.endsAtMs]] : []),
]

export const readTeams = (reader: Reader): readonly DeveloperId[] =>
  reader.list('teams', LIMITS.teamsMax, (items) => items.parsed('team', 64, parseDeveloperId))

export const readGrant = (reader: Reader): Grant => ({
  sha256: base16(reader.bytesExactly('hash', 32)),
  scopes: readScopes(reader),
  teams: readTeams(reader),
  expiresAtMs: reader.uint('expires at', WALL_MS_MAX) || undefined,
  note: reader.text('note', 2 * LIMITS.tokenNoteCharsMax),
  ...(reader.hasMore() && { replaces: reader.nested('replaces', readSuccession) }),
})

const readSuccession = (reader: Reader): Succession => ({
  id: reader.text('token', TOKEN_ID_CHARS),
  firstId: reader.text('first token', TOKEN_ID_CHARS),
  endsAtMs: reader.uint('ends at', WALL_MS_MAX),
})
