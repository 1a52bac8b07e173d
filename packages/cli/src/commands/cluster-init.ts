import type { SetUpNode } from '@rollcall/node'
import type { Command } from 'commander'
import { withClusterKey } from '../credentials/cluster-key.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'

/** `rollcall cluster init`: admits nodes before their start, as an init container does. It can be repeated while they run. */
export const clusterInit = (
  command: Command,
): ((context: Context, folders: readonly string[], options: DataOptions) => Promise<undefined>) => {
  withDataOptions(
    command.description('admit nodes before their start, so that they run without the cluster key in --data'),
  ).argument('<dir...>', 'data directory of each node; if all are new and there is no key, it is created')
  return async (context, folders, options) => {
    const dataDirs = folders.map((folder) => context.path(folder, 'data directory'))
    const warn = (text: string): void => context.warn(text)
    const log = { debug: () => undefined, info: (text: string) => context.note(text), warn, error: warn }
    const { key, keyFile, nodes } = await withClusterKey(context, options, (config, { setUpNodes }) =>
      setUpNodes({ config, nowMs: context.nowMs(), log }, dataDirs),
    )
    if (key === 'created') context.changed(`created the key ${keyFile}`)
    for (const { dataDir, isAdmitted } of nodes) if (isAdmitted) context.changed(`admitted ${dataDir}`)
    context.result({
      json: {
        key,
        nodes: nodes.map((one) => ({
          data_dir: one.dataDir,
          node_id: one.nodeId,
          admitted: one.isAdmitted,
          got_handover: one.gotHandover,
        })),
      },
      quiet: nodes.map(({ nodeId }) => nodeId),
      human: [
        ...(key === 'created' ? [`created a new cluster with the key ${keyFile}; keep a copy`] : []),
        ...nodes.map(lineOf),
      ],
    })
    if (key === 'missing') context.note(`there is no cluster key at ${keyFile}, and these nodes need none`)
    if (key === 'retired')
      context.warn(`the cluster key in ${keyFile} was replaced; delete the file, or put the new key there`)
  }
}

const lineOf = ({ dataDir, isAdmitted, gotHandover }: SetUpNode): string =>
  `${dataDir}: ${isAdmitted ? 'admitted' : 'a member already'}${gotHandover ? '; it has the handover for its next start' : ''}`
