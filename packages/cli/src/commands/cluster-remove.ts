import type { Command } from 'commander'
import { clusterKey } from '../credentials/cluster-key.ts'
import { decideAll } from '../credentials/decide.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import { reportRestriction, type StrictOptions, withStrictOption } from '../output/restriction.ts'
import type { Context } from '../program/context.ts'
import { findNode, NODE } from '../remote/find-node.ts'
import { unknownSubjects, unmatchedOf } from '../remote/unknown-subjects.ts'

/** `rollcall cluster remove`: revokes the certificate of a node. Its peers disconnect it within seconds. */
export const clusterRemove = (command: Command) => {
  withDataOptions(command.description('remove a node from the cluster')).argument('<node>', NODE)
  withStrictOption(command)
  return async (context: Context, text: string, options: DataOptions & StrictOptions): Promise<number> => {
    await clusterKey(context, options)
    const id = await findNode(context, text)
    const unmatched = unmatchedOf(await unknownSubjects(context, [id]))
    return reportRestriction(context, options, {
      unmatched,
      spread: await decideAll(
        context,
        options,
        { kind: 'remove', subjects: [id] },
        () => `stored the removal of ${text}`,
      ),
      json: { removed: [id] },
      quiet: [id],
      human: [
        unmatched ? `${unmatched.message}; an invitation for it no longer counts` : `removed ${id} from the cluster`,
      ],
      notes: [
        'its logs of calls and registrations leave with it; the other full nodes know who changed rules, tokens and teams there',
        `to admit it again: rollcall cluster invite ${id}${options.data ? ` --data ${options.data}` : ''}`,
      ],
    })
  }
}
