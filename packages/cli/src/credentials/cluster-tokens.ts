/** Creates, lists and revokes the tokens of the whole cluster. Only creating one needs the cluster key. */
import { randomBytes } from 'node:crypto'
import type { ConfirmationJson } from '@rollcall/answers'
import { type RollcallClient, RollcallError } from '@rollcall/client'
import {
  CLUSTER_TOKEN_PREFIX,
  cutText,
  type DeveloperId,
  foldHandle,
  type Grant,
  hashOfToken,
  isJsonObject,
  type JsonObject,
  LIMITS,
  parseDeveloperId,
  quoteText,
  type Scope,
  TOKEN_ID_CHARS,
  tokenIdOf,
  withoutTeamKey,
} from '@rollcall/protocol'
import type { DataOptions } from '../local/data-folder.ts'
import { warnOfUnconfirmed } from '../output/restriction.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { adminClient, adminToken, givenToken } from './admin-token.ts'
import { clusterKey, ForeignKeyError, withKeyOrToken } from './cluster-key.ts'
import { submitDecision } from './decide.ts'

const TOKEN_BYTES = 32

/** As `--json` prints it. */
export interface Minted {
  readonly id: string
  readonly token: string
  readonly scopes: readonly Scope[]
  readonly teams: readonly DeveloperId[]
  readonly created_at: string
  readonly expires_at: string | undefined
  readonly note: string
}

interface Rights extends Pick<Grant, 'scopes' | 'note' | 'replaces'> {
  /** Handles or ids. */
  readonly teams: readonly string[]
  readonly lifetimeMs: number | undefined
}

export interface PreparedToken {
  readonly minted: Minted
  /** Makes the cluster accept the token. */
  grant(): Promise<ConfirmationJson>
}

/** Changes nothing. */
export const prepareClusterToken = async (
  context: Context,
  options: DataOptions,
  rights: Rights,
): Promise<PreparedToken> => {
  const { scopes, lifetimeMs, replaces } = rights
  const client = await keyHolder(context, options)
  const teams = [...new Set(await Promise.all(rights.teams.map((team) => teamOf(client, team))))]
  const token = CLUSTER_TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
  const [nowMs, note] = [context.nowMs(), cutText(rights.note, LIMITS.tokenNoteCharsMax)]
  const expiresAtMs = lifetimeMs === undefined ? undefined : nowMs + lifetimeMs
  const grant = { scopes, teams, expiresAtMs, note, replaces, sha256: hashOfToken(token) }
  const id = tokenIdOf(grant.sha256)
  const expires_at = expiresAtMs === undefined ? undefined : new Date(expiresAtMs).toISOString()
  const done = replaces ? `replaced the token ${replaces.id} by ${id}` : `created the token ${id}`
  return {
    minted: { id, token, scopes, teams, created_at: new Date(nowMs).toISOString(), expires_at, note },
    grant: () => context.change(done, submitDecision(context, options, { kind: 'grant', subjects: [], grant, nowMs })),
  }
}

/** The caller prints it with `Context.secret`. If that fails, nothing is lost but a token that nobody has seen. */
export const mintClusterToken = async (context: Context, options: DataOptions, rights: Rights): Promise<Minted> => {
  const { minted, grant } = await prepareClusterToken(context, options, rights)
  context.ifUnfinished(unprintedAdvice(minted.id))
  warnOfUnconfirmed(context, await grant())
  return minted
}

export const unprintedAdvice = (id: string): string =>
  `Nobody has that token. Repeat the command for another one, and tidy up with \`rollcall token revoke ${id}\`.`

export const listClusterTokens = async (context: Context, options: DataOptions): Promise<readonly JsonObject[]> => {
  const path = '/v1/cluster/tokens'
  const asAdmin = async (): Promise<JsonObject> =>
    adminClient(context, await adminToken(context, 'Listing tokens')).read(path)
  const { tokens } = await withKeyOrToken(context, options, {
    withKey: async () => withOwnKey((await keyHolder(context, options)).read(path)),
    withToken: asAdmin,
  })
  return Array.isArray(tokens) ? tokens.filter(isJsonObject) : []
}

/** @param text the id of a token, or the token itself. @throws UsageError */
export const clusterTokenId = (text: string): string => {
  const id = text.startsWith(CLUSTER_TOKEN_PREFIX) ? tokenIdOf(hashOfToken(withoutTeamKey(text))) : text.toLowerCase()
  if (isClusterTokenId(id)) return id
  throw new UsageError(
    `invalid id: expected ${TOKEN_ID_CHARS} hexadecimal digits from \`rollcall token list --cluster\`.`,
  )
}

export const revokeClusterToken = (
  context: Context,
  options: DataOptions,
  tokenId: string,
): Promise<ConfirmationJson> =>
  submitDecision(context, options, { kind: 'revoke', subjects: [], tokenId, nowMs: context.nowMs() })

export interface Revocation {
  readonly spread: ConfirmationJson
  /** The token of the admin who has revoked it, or `itself`. Undefined for the cluster key. */
  readonly by?: string
  /** Only if it has revoked itself, and the node can tell. */
  readonly hasInstances?: boolean | undefined
}

/**
 * Also succeeds for a token that is revoked already, so that a repetition can finish the rest.
 * @param text the id of the token, or the token itself, which then needs no other credential.
 */
export const revokeAnyhow = (context: Context, options: DataOptions, text: string): Promise<Revocation> => {
  const [id, isToken] = [clusterTokenId(text), text.startsWith(CLUSTER_TOKEN_PREFIX)]
  const done = `revoked the token ${id}`
  const revoke = async (token: string): Promise<Revocation> => {
    const { has_instances: hasInstances, ...spread } = await context.change(
      done,
      adminClient(context, token).revokeToken(id, token),
    )
    const isOwn = token.startsWith(CLUSTER_TOKEN_PREFIX) && clusterTokenId(token) === id
    return { spread, by: isOwn ? 'itself' : token, hasInstances }
  }
  const unlessRepeated = (error: unknown): ConfirmationJson => {
    if (error instanceof RollcallError && error.details?.revoked === true) return error.details
    throw error
  }
  const withToken = async (): Promise<Revocation> => {
    if (!isToken) return revoke(await adminToken(context, 'Revoking a token by its id'))
    // The audit log should name an admin who has found the token, but nobody's own credential may stand in the way.
    const [own] = await Promise.allSettled([givenToken(context)])
    if (own.status === 'rejected' || own.value === undefined) return revoke(text)
    return revoke(own.value).catch((error: unknown) => (isDenial(error) ? revoke(text) : Promise.reject(error)))
  }
  return withKeyOrToken(context, options, {
    withKey: async () => ({
      spread: await context.change(done, revokeClusterToken(context, options, id).catch(unlessRepeated)),
    }),
    withToken,
    bringsToken: isToken,
  })
}

export const isClusterTokenId = (text: string): boolean => text.length === TOKEN_ID_CHARS && /^[0-9a-f]+$/.test(text)

/** Returns a client that proves the cluster key, so that no token is needed to create the first one. */
const keyHolder = async (context: Context, options: DataOptions): Promise<RollcallClient> =>
  context.client(await clusterKey(context, options))

/** Explains a denial of a request that proves the cluster key. */
export const withOwnKey = <T>(request: Promise<T>): Promise<T> =>
  request.catch((error: unknown) => {
    throw isDenial(error) ? new ForeignKeyError(error.code) : error
  })

const isDenial = (error: unknown): error is RollcallError =>
  error instanceof RollcallError && (error.code === 'unauthenticated' || error.code === 'forbidden')

const teamOf = async (client: RollcallClient, text: string): Promise<DeveloperId> => {
  const given = parseDeveloperId(text.trim().toLowerCase())
  if (given !== undefined) return given
  const handle = foldHandle(text.trim().replace(/^@/, ''))
  const holder = await withOwnKey(client.read(`/v1/handles/${encodeURIComponent(handle)}`)).catch((error: unknown) => {
    if (error instanceof RollcallError && error.http === 404) return undefined
    throw error
  })
  const id = parseDeveloperId(String(holder?.developer_id))
  if (id !== undefined) return id
  throw new UsageError(
    `no team has the handle ${quoteText(text)}. For a team that has not registered yet, pass the developer id that \`rollcall keys show\` prints.`,
  )
}
