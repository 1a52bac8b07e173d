import {
  clusterKey,
  type DataOptions,
  type Invocation,
  reportRestriction,
  type StrictOptions,
  withDataOptions,
  withStrictOption,
} from '@rollcall/connection'
import { ENTITY, findSubjects } from '@rollcall/services'
import type { Command } from 'commander'
import { decideAll } from './decide.ts'
import { bannedIds, unknownSubjects, unmatchedOf } from './unknown-subjects.ts'

/** `rollcall ban`: removes entities, nodes, or developers with all their entities, and prevents their return. */
export const ban = (command: Command) => {
  withDataOptions(command.description('remove instances, teams or nodes and prevent their return')).argument(
    '<instance...>',
    `instances: ${ENTITY}; or ids of teams, keys and nodes`,
  )
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    texts: readonly string[],
    options: DataOptions & StrictOptions,
  ): Promise<number> => {
    await clusterKey(connection, options)
    const subjects = await findSubjects(terminal, connection, texts)
    const [{ unknown, unchecked }, banned] = await Promise.all([
      unknownSubjects(connection, subjects),
      bannedIds(connection),
    ])
    // A ban that is repeated, because too few nodes had confirmed it, has removed its subject already.
    const isNew = (id: string): boolean => !banned.includes(id)
    const unmatched = unmatchedOf({ unknown: unknown.filter(isNew), unchecked: unchecked.filter(isNew) })
    const spread = await decideAll(
      terminal,
      connection,
      options,
      { kind: 'ban', subjects },
      (ids) => `stored the ban of ${ids}`,
    )
    const human = [
      ...(unmatched ? [`${unmatched.message}; the ban holds if it comes`] : []),
      ...subjects.map((id) => `${id} is banned`),
    ]
    return reportRestriction(terminal, options, {
      json: { banned: subjects },
      quiet: subjects,
      human,
      spread,
      unmatched,
    })
  }
}
