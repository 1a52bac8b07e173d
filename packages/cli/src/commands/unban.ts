import type { Command } from 'commander'
import { decideAll, subjectsOf } from '../credentials/decide.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'

/** `rollcall unban`: lifts a ban. Entities that the ban removed must register again. */
export const unban = (command: Command) => {
  withDataOptions(command.description('lift the ban of instances, developers or nodes')).argument(
    '<id...>',
    'complete ids, as `rollcall bans` lists them',
  )
  return async (context: Context, texts: readonly string[], options: DataOptions): Promise<undefined> => {
    const subjects = subjectsOf(texts)
    await context.progress('unbanning', decideAll(context, options, { kind: 'unban', subjects }))
    context.result({
      json: { unbanned: subjects },
      quiet: subjects,
      human: subjects.map((id) => `unbanned ${id}`),
    })
  }
}
