import type { RestartJson } from '@rollcall/answers'
import { adminClient, adminToken, type Invocation, withTokenOption } from '@rollcall/connection'
import { EXIT } from '@rollcall/terminal'
import type { Command } from 'commander'

/** `rollcall service restart`: ends the sessions and processes of one service. Succeeds once every instance has restarted. */
export const serviceRestart = (command: Command) => {
  withTokenOption(
    command.description('end the sessions and processes of a callable service, after their running calls'),
  ).argument('<service>', 'TEAM/NAME')
  return async ({ terminal, connection }: Invocation, service: string): Promise<number> => {
    const token = await adminToken(connection, 'Restarting a service', 'the token of its team or an admin token')
    const answer = await terminal.change(
      `requested a restart of ${service}`,
      adminClient(connection, token).restartService(service, token),
    )
    terminal.result({
      json: answer,
      quiet: answer.instances.map(({ state }) => state),
      human: answer.instances.map((one) => `${answer.service} at ${one.watcher} ${inWords(one)}`),
    })
    const states = new Set(answer.instances.map(({ state }) => state))
    if (states.has('failed')) return EXIT.failed
    return states.has('restarting') ? EXIT.unreachable : EXIT.ok
  }
}

const inWords = ({ state, cause, sessions, running_calls: calls }: RestartJson['instances'][number]): string => {
  const ended = `${sessions} session${sessions === 1 ? '' : 's'} ended`
  if (state === 'failed') return `has failed to restart: ${cause}`
  if (state === 'restarted') return `has restarted; ${ended}`
  if (calls === 0) return `is still starting; ${ended}`
  return `finishes its restart after ${calls === 1 ? '1 call that still runs' : `${calls} calls that still run`}; check it then with \`rollcall info\``
}
