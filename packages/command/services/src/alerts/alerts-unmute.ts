import type { Invocation } from '@rollcall/connection'
import { adminClient, adminToken, withTokenOption } from '@rollcall/connection'
import { parseServiceId } from '@rollcall/protocol'
import type { Command } from 'commander'
import { mutedId } from '../find/find-service.ts'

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
