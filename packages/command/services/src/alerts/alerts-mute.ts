import type { Invocation } from '@rollcall/connection'
import { adminClient, adminToken, withTokenOption } from '@rollcall/connection'
import { durationMs, span } from '@rollcall/terminal'
import type { Command } from 'commander'
import { mutedId } from '../find/find-service.ts'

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
