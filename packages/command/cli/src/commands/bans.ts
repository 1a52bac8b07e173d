import { isJsonObject } from '@rollcall/protocol'
import type { Command } from 'commander'
import { table } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** `rollcall bans`: lists banned instances, teams and nodes. */
export const bans = (command: Command) => {
  command.description('list banned instances, teams and nodes, newest first')
  return async (context: Context): Promise<undefined> => {
    const answer = await context.progress('fetching the bans', context.client().read('/v1/cluster/bans'))
    const listed = Array.isArray(answer.bans) ? answer.bans.filter(isJsonObject) : []
    const rows = listed.map(({ id, banned_at }) => [String(id), String(banned_at)])
    const omitted = Number(answer.total) - rows.length
    context.result({
      json: answer,
      quiet: rows.map(([id = '']) => id),
      human: rows.length === 0 ? ['nothing is banned'] : table(['ID', 'BANNED'], rows),
      notes: omitted > 0 ? [`${omitted} older bans are not shown`] : [],
    })
  }
}
