import type { Command } from 'commander'
import { withTokenOption } from '../credentials/admin-token.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import { readCluster } from '../policy/present.ts'
import type { Context } from '../program/context.ts'

/** `rollcall cluster export`: prints the file for `rollcall cluster apply`. */
export const clusterExport = (command: Command) => {
  withTokenOption(withDataOptions(command.description('print the policy file of the cluster as it is now')))
  return async (context: Context, options: DataOptions): Promise<undefined> => {
    const { exportOf } = await import('../policy/write-file.ts')
    const exported = exportOf(await context.progress('reading the cluster', readCluster(context, options, false)))
    if (context.json) context.jsonLine(exported)
    else await context.write(exported.text)
    for (const difference of exported.differences) context.warn(difference)
  }
}
