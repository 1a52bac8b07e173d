import type { Invocation } from '@rollcall/connection'
import type { Command } from 'commander'
import { alertTables, objectsIn } from './tables.ts'

/** `rollcall alerts list`: shows receivers, mutes and the latest deliveries. */
export const alertsList = (command: Command) => {
  command.description('list the receivers of alerts, muted services and the latest deliveries')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const answer = await terminal.progress('fetching the alerts', connection.client().read('/v1/alerts?limit=20'))
    const lines = alertTables(answer, Date.now())
    terminal.result({
      json: answer,
      quiet: objectsIn(answer.deliveries).map(({ id }) => String(id)),
      human: lines.length === 0 ? ['this node has no alert receivers; set alerts.webhook_url'] : lines,
    })
  }
}
