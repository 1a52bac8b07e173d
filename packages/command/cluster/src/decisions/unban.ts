import {
  clusterKey,
  type DataOptions,
  type Invocation,
  reportRestriction,
  type StrictOptions,
  withDataOptions,
  withStrictOption,
} from '@rollcall/connection'
import type { Command } from 'commander'
import { decideAll, subjectsOf } from './decide.ts'

/** `rollcall unban`: lifts a ban. Entities that the ban removed must register again. */
export const unban = (command: Command) => {
  withDataOptions(command.description('lift the ban of instances, teams or nodes')).argument(
    '<id...>',
    'complete ids, as `rollcall bans` lists them',
  )
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    texts: readonly string[],
    options: DataOptions & StrictOptions,
  ): Promise<number> => {
    const subjects = subjectsOf(texts)
    await clusterKey(connection, options)
    const { bans, total } = (await connection.client().read('/v1/cluster/bans')) as {
      bans: { id: string }[]
      total: number
    }
    // A node lists only its newest bans.
    const free = total > bans.length ? [] : subjects.filter((id) => !bans.some((ban) => ban.id === id))
    const spread = await decideAll(
      terminal,
      connection,
      options,
      { kind: 'unban', subjects },
      (ids) => `lifted any ban of ${ids}`,
    )
    return reportRestriction(terminal, options, {
      spread,
      unmatched:
        free.length === 0
          ? undefined
          : { message: `${free.join(', ')} was not banned`, remedy: '`rollcall bans` lists the ids.' },
      json: { unbanned: subjects },
      quiet: subjects,
      human: subjects.map((id) => (free.includes(id) ? `${id} was not banned` : `unbanned ${id}`)),
    })
  }
}
