import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { clusterTokenId } from '../credentials/cluster-tokens.ts'
import { keyFacts, keyView } from '../credentials/identity.ts'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** `rollcall whoami`: prints the current team, key and registry. Sends no request. */
export const whoami = (command: Command) => {
  command.description('show the current team, key and registry')
  return async (context: Context): Promise<undefined> => {
    const { team, keyPath: path } = context
    const token = team && { team: team.name, team_id: team.id, token_id: clusterTokenId(context.token ?? '') }
    // The token of a team needs no key file.
    const view = token !== undefined && !existsSync(path) ? undefined : keyView(await context.key(path), path)
    const { urls, source } = context.registries
    context.result({
      json: { ...token, ...view, registries: urls, registry_source: source },
      quiet: [view?.agent_id ?? token?.team ?? ''],
      human: [
        ...facts([['team        ', token && `${token.team}, with the token ${token.token_id}`]]),
        ...(view === undefined ? [] : keyFacts(view)),
        ...facts([['registry    ', `${urls.join(', ')} (${source})`]]),
      ],
    })
  }
}
