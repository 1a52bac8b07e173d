import type { Command } from 'commander'
import { clusterKey } from '../credentials/cluster-key.ts'
import { decideAll } from '../credentials/decide.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { ENTITY, findSubjects } from '../remote/find-entity.ts'

/** `rollcall ban`: removes entities, nodes, or developers with all their entities, and prevents their return. */
export const ban = (command: Command) => {
  withDataOptions(command.description('remove instances, developers or nodes and prevent their return')).argument(
    '<instance...>',
    `instances: ${ENTITY}; or ids of developers and nodes`,
  )
  return async (context: Context, texts: readonly string[], options: DataOptions): Promise<undefined> => {
    await clusterKey(context, options)
    const subjects = await findSubjects(context, texts)
    await context.progress('banning', decideAll(context, options, { kind: 'ban', subjects }))
    context.result({ json: { banned: subjects }, quiet: subjects, human: subjects.map((id) => `${id} is banned`) })
  }
}
