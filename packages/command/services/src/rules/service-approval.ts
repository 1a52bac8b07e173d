import type { ApprovalsJson } from '@rollcall/answers'
import {
  adminClient,
  adminToken,
  type Connection,
  type Invocation,
  reportRestriction,
  type StrictOptions,
  withStrictOption,
  withTokenOption,
} from '@rollcall/connection'
import { counted, type Terminal, table } from '@rollcall/terminal'
import { Argument, type Command } from 'commander'

/** `rollcall service approval`: turns approval on or off for the cluster, or lists what waits. */
export const serviceApproval = (command: Command) => {
  withTokenOption(
    command.description('require approval of new and changed tools, or list what waits for it'),
  ).addArgument(
    new Argument('[state]', 'turning it on also approves all current tool definitions').choices(['on', 'off']),
  )
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    state: 'on' | 'off' | undefined,
    options: StrictOptions,
  ): Promise<number | undefined> => {
    if (state === undefined) return listWaiting(terminal, connection)
    const token = await adminToken(connection, 'Changing approval')
    const answer = await terminal.change(
      `turned approval ${state}`,
      adminClient(connection, token).requireApproval(state === 'on', token),
    )
    const skills = answer.skills ? ` and ${counted(answer.skills, 'skill')}` : ''
    const approved = `approved ${counted(answer.tools, 'tool')}${skills} of ${counted(answer.services, 'service')}, as they run now`
    const line =
      state === 'off'
        ? 'approval is off'
        : answer.was_required
          ? 'approval was on already'
          : `approval is on; ${approved}`
    return reportRestriction(terminal, options, { spread: answer, json: answer, quiet: [state], human: [line] })
  }
}

const listWaiting = async (terminal: Terminal, connection: Connection): Promise<undefined> => {
  const answer = (await connection.client().read('/v1/approvals')) as unknown as ApprovalsJson
  const rows = answer.services.map(({ service, waiting }) => [service, counted(waiting, 'definition')])
  const none = answer.required ? 'approval is on, and nothing waits' : 'approval is off'
  terminal.result({
    json: answer,
    quiet: answer.services.map(({ service }) => service),
    human: rows.length === 0 ? [none] : table(['SERVICE', 'WAITING'], rows),
    notes: rows.length === 0 ? [] : ['`rollcall service approve SERVICE --dry-run` shows the differences'],
  })
}
