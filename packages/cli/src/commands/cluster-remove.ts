import type { Command } from 'commander'
import { clusterKey } from '../credentials/cluster-key.ts'
import { decideAll } from '../credentials/decide.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { findNode, NODE } from '../remote/find-node.ts'

/** `rollcall cluster remove`: revokes the certificate of a node. Its peers disconnect it within seconds. */
export const clusterRemove = (command: Command) => {
  withDataOptions(command.description('remove a node from the cluster')).argument('<node>', NODE)
  return async (context: Context, text: string, options: DataOptions): Promise<undefined> => {
    await clusterKey(context, options)
    const id = await findNode(context, text)
    await context.progress('removing', decideAll(context, options, { kind: 'remove', subjects: [id] }))
    context.result({ json: { removed: [id] }, quiet: [id], human: [`removed ${id} from the cluster`] })
    context.note(`to admit it again: rollcall cluster invite ${id}${options.data ? ` --data ${options.data}` : ''}`)
  }
}
