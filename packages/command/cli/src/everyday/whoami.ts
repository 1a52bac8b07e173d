import { existsSync } from 'node:fs'
import type { TokenJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import { type Connection, describeToken, type Invocation, type SavedLogin } from '@rollcall/connection'
import { CLUSTER_TOKEN_PREFIX, hashOfToken, tokenIdOf, withoutTeamKey } from '@rollcall/protocol'
import { keyView } from '@rollcall/services'
import { facts, type Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'

const ENDED = ', has expired or was revoked; run `rollcall login`'
const TIMEOUT_MS = 2_000

/** `rollcall whoami`: prints the current login, team, key and registry. It also works if no node answers. */
export const whoami = (command: Command) => {
  command.description('show the current login, team, key and registry')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const { team } = connection
    const { path } = connection.keyFile
    const token = team && {
      team: team.name,
      team_id: team.id,
      token_id: tokenIdOf(hashOfToken(withoutTeamKey(connection.token ?? ''))),
    }
    const saved = connection.login?.saved()
    const login = saved?.ok ? loginView(saved.value, Date.now()) : undefined
    if (saved?.ok === false) terminal.warn(saved.message)
    // Somebody with a login or a token needs no key file.
    const view =
      (connection.token ?? saved) !== undefined && !existsSync(path)
        ? undefined
        : keyView(await connection.keyFile.read(path), path)
    const rights = team === undefined ? await rightsOfToken(terminal, connection) : undefined
    const { urls, source } = connection.registries
    terminal.result({
      json: { login, ...token, rights, ...view, registries: urls, registry_source: source },
      quiet: [view?.agent_id ?? token?.team ?? login?.name ?? ''],
      human: facts([
        ['login', login && `${login.name} at ${login.issuer}${login.has_ended ? ENDED : ''}`],
        ['subject', login?.subject],
        ['team', token && `${token.team}, with the token ${token.token_id}`],
        ['token', team === undefined ? connection.token && inWords(rights) : undefined],
        ['tools', rights?.tools],
        ['key file', view?.path],
        ['public key', view?.public_key],
        ['agent id', view?.agent_id],
        ['service id', view?.service_id],
        ['registry', `${urls.join(', ')} (${source})`],
      ]),
    })
  }
}

/** Only a node knows what a token without the key of a team may do. */
const rightsOfToken = async (terminal: Terminal, connection: Connection): Promise<TokenJson | undefined> => {
  const { token } = connection
  if (!token?.startsWith(CLUSTER_TOKEN_PREFIX)) return undefined
  return describeToken(connection, token, TIMEOUT_MS).catch((error: unknown): undefined => {
    if (!(error instanceof RollcallError)) throw error
    terminal.warn(`cannot check the token: ${error.message}`)
  })
}

const inWords = (rights: TokenJson | undefined): string => {
  if (rights === undefined) return 'is set, but not checked'
  const { id, scopes, teams, expires_at: end, parent } = rights
  const names = teams.map(({ handle }) => handle ?? 'a key without a team').join(', ')
  return `${id}, which may ${scopes.join(', ')}${names && ` for ${names}`}${end ? ` until ${end}` : ''}${parent ? `, a child of ${parent}` : ''}`
}

const loginView = ({ name, subject, issuer, refreshToken, expiresAtMs }: SavedLogin, nowMs: number) => ({
  name,
  subject,
  issuer,
  has_ended: refreshToken === undefined && nowMs >= expiresAtMs,
})
