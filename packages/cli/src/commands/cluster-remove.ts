import { dirname } from 'node:path'
import type { Command } from 'commander'
import { clusterKey, withClusterKey } from '../credentials/cluster-key.ts'
import { decideAll } from '../credentials/decide.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import { readMachines, shortPath } from '../machines/machines-file.ts'
import { reportRestriction, type StrictOptions, withStrictOption } from '../output/restriction.ts'
import { shellQuote } from '../output/shell-quote.ts'
import type { Context } from '../program/context.ts'
import { findNode, NODE } from '../remote/find-node.ts'
import { unknownSubjects, unmatchedOf } from '../remote/unknown-subjects.ts'

const LOGS_LEAVE =
  'its logs of calls and registrations leave with it; the other full nodes know who changed rules, tokens and teams there'

/** `rollcall cluster remove`: revokes the certificate of a node. Its peers disconnect it within seconds. */
export const clusterRemove = (command: Command) => {
  withDataOptions(command.description('remove a node from the cluster, or withdraw an invitation')).argument(
    '<node>',
    NODE,
  )
  withStrictOption(command)
  return async (context: Context, text: string, options: DataOptions & StrictOptions): Promise<number> => {
    await clusterKey(context, options)
    const { folder, invited } = await withClusterKey(context, options, async (config, node) => {
      const keyFolder = dirname(node.clusterKeyFile(config).path)
      return { folder: keyFolder, invited: node.listedInvitations(keyFolder).map(({ nodeId }) => nodeId) }
    })
    const machines = readMachines(folder)?.machines ?? []
    const id =
      machines.find(({ name, host }) => [name, host].includes(text.toLowerCase()))?.nodeId ??
      (await findNode(context, text))
    const strangers = await unknownSubjects(context, [id])
    const isUnused = invited.includes(id) && strangers.unknown.length > 0
    const unmatched = invited.includes(id) ? undefined : unmatchedOf(strangers)
    const done = (): string => `stored the removal of ${text}`
    const spread = await decideAll(context, options, { kind: 'remove', subjects: [id] }, done)
    const machine = machines.find(({ nodeId }) => nodeId === id)
    if (machine !== undefined) await (await import('../machines/write-folder.ts')).dropMachine(context, folder, machine)
    const removed = isUnused ? `withdrew the invitation of ${id}` : `removed ${id} from the cluster`
    const again = machine
      ? `stop it there with \`docker compose down\`; to replace it: rollcall cluster init ${shellQuote(shortPath(folder))} --node ${machine.host}`
      : `to admit it again: rollcall cluster invite ${id}${options.data ? ` --data ${options.data}` : ''}`
    return reportRestriction(context, options, {
      unmatched,
      spread,
      json: { removed: [id] },
      quiet: [id],
      human: [unmatched ? `${unmatched.message}; an invitation for it no longer counts` : removed],
      notes: [...(isUnused ? [] : [LOGS_LEAVE]), again],
    })
  }
}
