/** `rollcall alerts`: lists, tests and mutes alerts. */
import { adminClient, adminToken, type Invocation, withTokenOption } from '@rollcall/connection'
import { parseServiceId } from '@rollcall/protocol'
import { durationMs, EXIT, span, table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { mutedId } from '../find/find-service.ts'
import { alertTables, objectsIn, outcomeOf } from './tables.ts'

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

interface MuteOptions {
  readonly for: number
  readonly reason?: string
}

/** `rollcall alerts mute`: holds back the alerts of a service on all nodes. */
export const alertsMute = (command: Command) => {
  withTokenOption(command.description('mute the alerts of a service and its instances for some time'))
    .argument('<service>', 'NAME, TEAM/NAME or id of the service, or of a watcher or a node')
    .requiredOption('--for <time>', 'duration, such as 30m or 2h; at most 30d', durationMs)
    .option('--reason <text>', 'shown with the mute')
  return async ({ terminal, connection }: Invocation, service: string, options: MuteOptions): Promise<undefined> => {
    const token = await adminToken(connection, 'Muting')
    const [client, seconds] = [adminClient(connection, token), Math.ceil(options.for / 1_000)]
    const id = await mutedId(client, service)
    const mute = { seconds, reason: options.reason ?? '' }
    const answer = await terminal.change(`muted ${service}`, client.muteAlerts(id, mute, token))
    terminal.result({
      json: answer,
      quiet: [String(answer.until)],
      human: [`${answer.name} is muted for ${span(seconds)}, until ${answer.until}`],
    })
  }
}

/** `rollcall alerts unmute`: ends a mute early. */
export const alertsUnmute = (command: Command) => {
  withTokenOption(command.description('end the mute of a service; what is still down is then reported')).argument(
    '<service>',
    'NAME, TEAM/NAME or id of the service, or of a watcher or a node',
  )
  return async ({ terminal, connection }: Invocation, service: string): Promise<undefined> => {
    const token = await adminToken(connection, 'Unmuting')
    const client = adminClient(connection, token)
    // A removed service can still have a mute.
    const id = parseServiceId(service) ?? (await mutedId(client, service))
    const answer = await terminal.change(`ended any mute of ${service}`, client.unmuteAlerts(id, token))
    terminal.result({
      json: answer,
      quiet: [String(answer.service_id ?? id)],
      human: [answer.was_muted === true ? `${service} is no longer muted` : `${service} was not muted`],
    })
  }
}
