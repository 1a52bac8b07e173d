import { type ClientOptions, Team } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { nativeSigner } from '@rollcall/identity/node'
import { parseTeamToken } from '@rollcall/protocol'
import type { TeamAccess } from '@rollcall/watcher/command'

/** Sorts the tokens of a watcher by team. Each request reads its token again, so a new one in the file needs no restart. */
export const watcherTokens = (
  connection: Connection,
): { readonly registry: ClientOptions; readonly teams: readonly TeamAccess[] } => {
  if (connection.given.tokens.length === 0)
    return { registry: connection.clientOptions(connection.registries.urls), teams: [] }
  const teamIn = (text: string): string | undefined => {
    const parsed = parseTeamToken(text)
    return parsed.ok ? parsed.value?.team : undefined
  }
  // Of two tokens of one team, the later line is the newer one.
  const tokenOf = (team: string | undefined) => (): string => {
    const token = connection.given.tokens.findLast((text) => teamIn(text) === team)
    if (token === undefined) throw new Error(`the token ${team ? `of ${team} ` : ''}is gone from its file`)
    return token
  }
  const { tokens } = connection.given
  const teams = new Map(
    tokens.flatMap((text) => Team.ofToken(text, nativeSigner) ?? []).map((team) => [team.name, team]),
  )
  const hasPlain = tokens.some((text) => teamIn(text) === undefined)
  return {
    registry: {
      ...connection.optionsWithoutToken(connection.registries.urls),
      ...(hasPlain && { token: tokenOf(undefined) }),
    },
    teams: [...teams.values()].map((team) => ({ team, token: tokenOf(team.name) })),
  }
}
