/** A token of the whole cluster, as nodes keep it (P4). Tokens have 256 random bits, so a plain hash resists guessing. */
import { type Encodable, type Reader, reject } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import { type DeveloperId, parseDeveloperId } from '../signing/ids.ts'
import { PUBLIC_KEY_BYTES } from '../signing/keys.ts'
import { sha256 } from '../signing/sha256.ts'
import { WALL_MS_MAX } from '../text/compare.ts'
import { base16, fromBase16, utf8 } from '../text/text.ts'
import { readScopeNames, type Scope, scopeNames, scopesNamed } from './scopes.ts'
import { formatSelection, readSelection, SELECTION_LIMITS, type Selection } from './selection.ts'

export const CLUSTER_TOKEN_PREFIX = 'rcc_'
export const TOKEN_ID_CHARS = 12
/** Children that a successor can keep. It is above the budget of a parent, which both sides of a partition can use up. */
export const KEPT_CHILDREN_MAX = 1_500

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
  /** The only tools that the token may use (P14). */
  readonly tools?: Selection | undefined
  /** Present in a token with the scope `mint`. */
  readonly parenthood?: Parenthood | undefined
}

export interface Parenthood {
  /** Its private half signs the children of the token (P15). */
  readonly publicKey: Uint8Array
  /** In a successor: the children of earlier tokens that stay, each by `SignedChild.hash` (P15c). */
  readonly keptChildren: readonly string[]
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

export const grantLayout = ({
  sha256,
  scopes,
  teams,
  expiresAtMs,
  note,
  replaces,
  tools,
  parenthood,
}: Grant): Encodable => {
  const optional = [
    replaces ? [replaces.id, replaces.firstId, replaces.endsAtMs] : null,
    tools ? formatSelection(tools) : null,
    parenthood ? [parenthood.publicKey, parenthood.keptChildren.map((hash) => fromBase16(hash))] : null,
  ]
  // A grant that needs none of the later items has the layout that every release reads.
  const present = optional.slice(0, optional.findLastIndex((item) => item !== null) + 1)
  return [fromBase16(sha256), scopeNames(scopes, tools !== undefined), teams, expiresAtMs ?? 0, note, ...present]
}

export const readTeams = (reader: Reader): readonly DeveloperId[] =>
  reader.list('teams', LIMITS.teamsMax, (items) => items.parsed('team', 64, parseDeveloperId))

export const readGrant = (reader: Reader): Grant => {
  const ifPresent = <T>(read: () => T): T | undefined => (reader.hasMore() ? reader.optional(read) : undefined)
  const sha256 = readHash(reader)
  const names = readScopeNames(reader)
  const teams = readTeams(reader)
  const expiresAtMs = reader.uint('expires at', WALL_MS_MAX) || undefined
  const note = reader.text('note', 2 * LIMITS.tokenNoteCharsMax)
  const replaces = ifPresent(() => reader.nested('replaces', readSuccession))
  const tools = ifPresent(() => readSelection(reader))
  const parenthood = ifPresent(() => reader.nested('parenthood', readParenthood))
  if (tools !== undefined && teams.length > SELECTION_LIMITS.teamsMax)
    reject(`a token that is limited to tools has at most ${SELECTION_LIMITS.teamsMax} teams`)
  return {
    sha256,
    scopes: scopesNamed(names, tools !== undefined),
    teams,
    expiresAtMs,
    note,
    ...(replaces && { replaces }),
    ...(tools && { tools }),
    ...(parenthood && { parenthood }),
  }
}

const readHash = (reader: Reader): string => base16(reader.bytesExactly('hash', 32))

const readParenthood = (reader: Reader): Parenthood => ({
  publicKey: reader.bytesExactly('key', PUBLIC_KEY_BYTES),
  keptChildren: reader.list('children', KEPT_CHILDREN_MAX, readHash),
})

const readSuccession = (reader: Reader): Succession => ({
  id: reader.text('token', TOKEN_ID_CHARS),
  firstId: reader.text('first token', TOKEN_ID_CHARS),
  endsAtMs: reader.uint('ends at', WALL_MS_MAX),
})
