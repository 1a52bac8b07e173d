import type { ConnectionJson } from '@rollcall/answers'
import { ago, table } from '@rollcall/terminal'
import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'

const KINDS: Readonly<Record<ConnectionJson['login'], string>> = {
  each: 'your login',
  shared: "its team's login",
  key: 'your key',
}

const STATES: Readonly<Record<ConnectionJson['state'], string>> = {
  connected: 'connected',
  refused: 'refused by its server',
  outdated: 'given for another server',
  none: 'not connected',
  unknown: 'no watcher answers',
}

/** Longer than the node waits for a watcher that hangs. */
const LIST_MS = 30_000

/** `rollcall connections`: lists the services that ask for a login or a key, and what the caller has connected. */
export const connections = (command: Command) => {
  command.description('list the services that ask for your account or key, and whether you have connected them')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const client = connection.clientOf(connection.registries.urls, undefined, { timeoutMs: LIST_MS })
    const answer = await terminal.progress('asking the watchers', client.connections())
    const rows = answer.connections.map(
      ({ service, login, state, connected_at: at, watcher = '', held_at: holders = [watcher] }) => [
        service,
        KINDS[login],
        STATES[state],
        at === undefined ? '' : ago(at, Date.now()),
        holders.join(', '),
      ],
    )
    terminal.result({
      json: answer,
      quiet: answer.connections.filter(({ state }) => state === 'connected').map(({ service }) => service),
      human:
        rows.length === 0
          ? ['no service that you may use asks for a login or a key']
          : table(['SERVICE', 'NEEDS', 'STATE', 'SINCE', 'WATCHER'], rows),
      notes:
        rows.length === 0
          ? []
          : [
              `of ${answer.caller}; \`rollcall login SERVICE\` connects one, and \`rollcall logout SERVICE\` disconnects it`,
            ],
    })
  }
}
