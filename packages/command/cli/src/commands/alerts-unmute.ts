import { parseServiceId } from '@rollcall/protocol'
import type { Command } from 'commander'
import { adminClient, adminToken, withTokenOption } from '../credentials/admin-token.ts'
import type { Context } from '../program/context.ts'
import { mutedId } from '../remote/find-service.ts'

/** `rollcall alerts unmute`: ends a mute early. */
export const alertsUnmute = (command: Command) => {
  withTokenOption(command.description('end the mute of a service; what is still down is then reported')).argument(
    '<service>',
    'NAME, TEAM/NAME or id of the service, or of a watcher or a node',
  )
  return async (context: Context, service: string): Promise<undefined> => {
    const token = await adminToken(context, 'Unmuting')
    const client = adminClient(context, token)
    // A removed service can still have a mute.
    const id = parseServiceId(service) ?? (await mutedId(client, service))
    const answer = await context.change(`ended any mute of ${service}`, client.unmuteAlerts(id, token))
    context.result({
      json: answer,
      quiet: [String(answer.service_id ?? id)],
      human: [answer.was_muted === true ? `${service} is no longer muted` : `${service} was not muted`],
    })
  }
}
