import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { clusterTokenId } from '../credentials/cluster-tokens.ts'
import { keyFacts, keyView } from '../credentials/identity.ts'
import type { SavedLogin } from '../login/login-file.ts'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'

const ENDED = ', has expired or was revoked; run `rollcall login`'
const TOKEN_IS_SET = 'is set, but not checked, because this command does not contact a node'

/** `rollcall whoami`: prints the current login, team, key and registry. Sends no request. */
export const whoami = (command: Command) => {
  command.description('show the current login, team, key and registry')
  return async (context: Context): Promise<undefined> => {
    const { team, keyPath: path } = context
    const token = team && { team: team.name, team_id: team.id, token_id: clusterTokenId(context.token ?? '') }
    const saved = context.login?.saved()
    const login = saved?.ok ? loginView(saved.value, context.nowMs()) : undefined
    if (saved?.ok === false) context.warn(saved.message)
    // Somebody with a login or a token needs no key file.
    const view =
      (context.token ?? saved) !== undefined && !existsSync(path) ? undefined : keyView(await context.key(path), path)
    const { urls, source } = context.registries
    context.result({
      json: { login, ...token, ...view, registries: urls, registry_source: source },
      quiet: [view?.agent_id ?? token?.team ?? login?.name ?? ''],
      human: [
        ...facts([['login       ', login && `${login.name} at ${login.issuer}${login.has_ended ? ENDED : ''}`]]),
        ...facts([['subject     ', login?.subject]]),
        ...facts([['team        ', token && `${token.team}, with the token ${token.token_id}`]]),
        ...facts([['token       ', team === undefined ? context.token && TOKEN_IS_SET : undefined]]),
        ...(view === undefined ? [] : keyFacts(view)),
        ...facts([['registry    ', `${urls.join(', ')} (${source})`]]),
      ],
    })
  }
}

const loginView = ({ name, subject, issuer, refreshToken, expiresAtMs }: SavedLogin, nowMs: number) => ({
  name,
  subject,
  issuer,
  has_ended: refreshToken === undefined && nowMs >= expiresAtMs,
})
