import type { Invocation } from '@rollcall/connection'
import { adminToken, withTokenOption } from '@rollcall/connection'
import { EXIT, table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { objectsIn, outcomeOf } from './tables.ts'

/** `rollcall alerts test`: makes a node send a message to its receivers. Fails if one does not accept it. */
export const alertsTest = (command: Command) => {
  withTokenOption(command.description('send a test message from a node to its receivers')).argument(
    '[receiver]',
    'name of one receiver (default: all)',
  )
  return async ({ terminal, connection }: Invocation, receiver: string | undefined): Promise<number> => {
    const token = await adminToken(connection, 'Testing alerts')
    const answer = await terminal.change('requested a test message', connection.client().testAlerts(receiver, token))
    const deliveries = objectsIn(answer.deliveries)
    const rows = deliveries.map((one) => [String(one.receiver), String(one.node), outcomeOf(one)])
    terminal.result({
      json: answer,
      quiet: deliveries.map(({ state }) => String(state)),
      human: table(['RECEIVER', 'NODE', 'OUTCOME'], rows),
    })
    return deliveries.every(({ state }) => state === 'delivered') ? EXIT.ok : EXIT.failed
  }
}
