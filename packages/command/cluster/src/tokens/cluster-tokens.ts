/** Lists and revokes the tokens of the whole cluster. */
import type { ConfirmationJson, TokenJson } from '@rollcall/answers'
import { type RollcallClient, RollcallError } from '@rollcall/client'
import {
  adminClient,
  adminToken,
  type Connection,
  clusterKey,
  type DataOptions,
  ForeignKeyError,
  givenToken,
  withKeyOrToken,
} from '@rollcall/connection'
import {
  CLUSTER_TOKEN_PREFIX,
  hashOfToken,
  type JsonObject,
  TOKEN_ID_CHARS,
  tokenIdOf,
  withoutTeamKey,
} from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { submitDecision } from '../decisions/decide.ts'

export const listClusterTokens = async (
  connection: Connection,
  options: DataOptions,
): Promise<readonly TokenJson[]> => {
  const path = '/v1/cluster/tokens'
  const asAdmin = async (): Promise<JsonObject> =>
    adminClient(connection, await adminToken(connection, 'Listing tokens')).read(path)
  const { tokens } = await withKeyOrToken(connection, options, {
    withKey: async () => withOwnKey((await keyHolder(connection, options)).read(path)),
    withToken: asAdmin,
  })
  return Array.isArray(tokens) ? (tokens as TokenJson[]) : []
}

export const liveChildrenIn = (tokens: readonly TokenJson[], parentId: string, nowMs: number): readonly TokenJson[] =>
  tokens.filter(({ parent, expires_at: end }) => parent === parentId && Date.parse(end ?? '') > nowMs)

/** @param text the id of a token, or the token itself. @throws UsageError */
export const clusterTokenId = (text: string): string => {
  const id = text.startsWith(CLUSTER_TOKEN_PREFIX) ? tokenIdOf(hashOfToken(withoutTeamKey(text))) : text.toLowerCase()
  if (isClusterTokenId(id)) return id
  throw new UsageError(`invalid id: expected ${TOKEN_ID_CHARS} hexadecimal digits from \`rollcall token list\`.`)
}

export const revokeClusterToken = (
  connection: Connection,
  options: DataOptions,
  tokenId: string,
): Promise<ConfirmationJson> =>
  submitDecision(connection, options, { kind: 'revoke', subjects: [], tokenId, nowMs: Date.now() }).catch(
    (error: unknown) => {
      // A decision is kept for good, so a child is revoked by a request that proves the cluster key.
      if (error instanceof RollcallError && error.details?.child === true)
        return connection.client().revokeToken(tokenId)
      throw error
    },
  )

export interface Revocation {
  readonly spread: ConfirmationJson
  /** The token of the admin who has revoked it, or `itself` for the token or its parent. Undefined for the cluster key. */
  readonly by?: string
  /** Only for `itself`. Null if the node cannot tell. */
  readonly hasInstances?: boolean | null | undefined
}

/**
 * Also succeeds for a token that is revoked already, so that a repetition can finish the rest.
 * @param text the id of the token, or the token itself, which then needs no other credential.
 */
export const revokeAnyhow = (
  terminal: Terminal,
  connection: Connection,
  options: DataOptions,
  text: string,
): Promise<Revocation> => {
  const [id, isToken] = [clusterTokenId(text), text.startsWith(CLUSTER_TOKEN_PREFIX)]
  const done = `revoked the token ${id}`
  const revoke = async (token: string): Promise<Revocation> => {
    const { has_instances: hasInstances, ...spread } = await terminal.change(
      done,
      adminClient(connection, token).revokeToken(id, token),
    )
    const isOwn = token.startsWith(CLUSTER_TOKEN_PREFIX) && clusterTokenId(token) === id
    return { spread, by: isOwn || hasInstances !== undefined ? 'itself' : token, hasInstances }
  }
  const unlessRepeated = (error: unknown): ConfirmationJson => {
    if (error instanceof RollcallError && error.details?.revoked === true) return error.details
    throw error
  }
  const withToken = async (): Promise<Revocation> => {
    if (!isToken) return revoke(await adminToken(connection, 'Revoking a token by its id'))
    // The audit log should name an admin who has found the token, but nobody's own credential may stand in the way.
    const [own] = await Promise.allSettled([givenToken(connection)])
    if (own.status === 'rejected' || own.value === undefined) return revoke(text)
    return revoke(own.value).catch((error: unknown) => (isDenial(error) ? revoke(text) : Promise.reject(error)))
  }
  return withKeyOrToken(connection, options, {
    withKey: async () => ({
      spread: await terminal.change(done, revokeClusterToken(connection, options, id).catch(unlessRepeated)),
    }),
    withToken,
    bringsToken: isToken,
  })
}

export const isClusterTokenId = (text: string): boolean => text.length === TOKEN_ID_CHARS && /^[0-9a-f]+$/.test(text)

/** Returns a client that proves the cluster key, so that no token is needed to create the first one. */
export const keyHolder = async (connection: Connection, options: DataOptions): Promise<RollcallClient> =>
  connection.client(await clusterKey(connection, options))

/** Explains a denial of a request that proves the cluster key. */
export const withOwnKey = <T>(request: Promise<T>): Promise<T> =>
  request.catch((error: unknown) => {
    throw isDenial(error) ? new ForeignKeyError(error.code) : error
  })

const isDenial = (error: unknown): error is RollcallError =>
  error instanceof RollcallError && (error.code === 'unauthenticated' || error.code === 'forbidden')
