/** Creates, lists and revokes the tokens of the whole cluster. The cluster key signs all three. */
import { randomBytes } from 'node:crypto'
import { type RollcallClient, RollcallError } from '@rollcall/client'
import {
  CLUSTER_TOKEN_PREFIX,
  type DeveloperId,
  foldHandle,
  type Grant,
  hashOfToken,
  isJsonObject,
  type JsonObject,
  parseDeveloperId,
  quoteText,
  TOKEN_ID_CHARS,
  tokenIdOf,
} from '@rollcall/protocol'
import type { DataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { withClusterKey } from './cluster-key.ts'
import { foreignKey, submitDecision } from './decide.ts'

const TOKEN_BYTES = 32

export interface Minted {
  readonly id: string
  readonly token: string
  readonly teams: readonly DeveloperId[]
}

/** @param rights has handles or ids as `teams`. */
export const mintClusterToken = async (
  context: Context,
  options: DataOptions,
  rights: Omit<Grant, 'sha256' | 'teams'> & { readonly teams: readonly string[] },
): Promise<Minted> => {
  const client = await keyHolder(context, options)
  const teams = [...new Set(await Promise.all(rights.teams.map((team) => teamOf(client, team))))]
  const token = CLUSTER_TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
  const grant = { ...rights, teams, sha256: hashOfToken(token) }
  await submitDecision(context, options, { kind: 'grant', subjects: [], grant, nowMs: context.nowMs() })
  return { id: tokenIdOf(grant.sha256), token, teams }
}

export const listClusterTokens = async (context: Context, options: DataOptions): Promise<readonly JsonObject[]> => {
  const { tokens } = await withOwnKey((await keyHolder(context, options)).read('/v1/cluster/tokens'))
  return Array.isArray(tokens) ? tokens.filter(isJsonObject) : []
}

/** @param text the id of a token, or the token itself. Resolves with the id. */
export const revokeClusterToken = async (context: Context, options: DataOptions, text: string): Promise<string> => {
  const tokenId = text.startsWith(CLUSTER_TOKEN_PREFIX) ? tokenIdOf(hashOfToken(text)) : text.toLowerCase()
  if (!isClusterTokenId(tokenId))
    throw new UsageError(
      `invalid id: expected ${TOKEN_ID_CHARS} hexadecimal digits from \`rollcall token list --cluster\`.`,
    )
  await submitDecision(context, options, { kind: 'revoke', subjects: [], tokenId, nowMs: context.nowMs() })
  return tokenId
}

export const isClusterTokenId = (text: string): boolean => text.length === TOKEN_ID_CHARS && /^[0-9a-f]+$/.test(text)

/** Returns a client that proves the cluster key, so that no token is needed to create the first one. */
const keyHolder = (context: Context, options: DataOptions): Promise<RollcallClient> =>
  withClusterKey(context, options, async (config, node) => context.client(await node.requireClusterKey(config)))

const withOwnKey = <T>(request: Promise<T>): Promise<T> =>
  request.catch((error: unknown) => {
    const isDenied = error instanceof RollcallError && (error.code === 'unauthenticated' || error.code === 'forbidden')
    throw isDenied ? foreignKey(error) : error
  })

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
