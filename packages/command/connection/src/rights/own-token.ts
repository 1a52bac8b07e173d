/** Asks a node what a token of the cluster may do. Its text does not say. */
import type { TokenJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import { CLUSTER_TOKEN_PREFIX, type Grant, parseDeveloperId, parseSelection, SCOPES } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import type { Connection } from '../connection.ts'

export const describeToken = async (connection: Connection, token: string, timeoutMs?: number): Promise<TokenJson> => {
  const client = connection.clientOf(connection.registries.urls, undefined, { token, ...(timeoutMs && { timeoutMs }) })
  return (await client.read('/v1/cluster/tokens/self')) as TokenJson
}

/** @throws UsageError for a selection that it cannot read, which must never count as no limit. */
export const rightsOf = ({ id, scopes, teams, tools }: TokenJson): Pick<Grant, 'scopes' | 'teams' | 'tools'> => {
  const selection = tools === undefined ? undefined : parseSelection(tools)
  if (selection?.ok === false)
    throw new UsageError(`cannot read the tools of the token ${id}; use the command of the node's version.`)
  return {
    scopes: SCOPES.filter((scope) => scopes.includes(scope)),
    teams: teams.flatMap(({ developer_id }) => parseDeveloperId(developer_id) ?? []),
    tools: selection?.value,
  }
}

/** Call it after a look-up has failed. Returns true if the token can call tools, but cannot read the registry. */
export const mayOnlyCall = async (connection: Connection, failure: unknown): Promise<boolean> => {
  const { token } = connection
  const isUnanswered = failure instanceof RollcallError && (failure.http ?? 500) >= 500
  if (isUnanswered || !token?.startsWith(CLUSTER_TOKEN_PREFIX)) return false
  const [own] = await Promise.allSettled([describeToken(connection, token)])
  return own.status === 'fulfilled' && own.value.scopes.includes('call') && !own.value.scopes.some(mayRead)
}

const mayRead = (scope: string): boolean => scope === 'search' || scope === 'admin'
