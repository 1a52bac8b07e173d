import type { Invocation } from '@rollcall/connection'
import { isJsonObject } from '@rollcall/protocol'
import { table } from '@rollcall/terminal'
import type { Command } from 'commander'

/** `rollcall bans`: lists banned instances, teams and nodes. */
export const bans = (command: Command) => {
  command.description('list banned instances, teams and nodes, newest first')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const answer = await terminal.progress('fetching the bans', connection.client().read('/v1/cluster/bans'))
    const listed = Array.isArray(answer.bans) ? answer.bans.filter(isJsonObject) : []
    const rows = listed.map(({ id, banned_at }) => [String(id), String(banned_at)])
    const omitted = Number(answer.total) - rows.length
    terminal.result({
      json: answer,
      quiet: rows.map(([id = '']) => id),
      human: rows.length === 0 ? ['nothing is banned'] : table(['ID', 'BANNED'], rows),
      notes: omitted > 0 ? [`${omitted} older bans are not shown`] : [],
    })
  }
}
