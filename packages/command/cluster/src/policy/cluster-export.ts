import { type DataOptions, type Invocation, withDataOptions, withTokenOption } from '@rollcall/connection'
import type { Command } from 'commander'
import { readCluster } from './present.ts'

/** `rollcall cluster export`: prints the file for `rollcall cluster apply`. */
export const clusterExport = (command: Command) => {
  withTokenOption(withDataOptions(command.description('print the policy file of the cluster as it is now')))
  return async ({ terminal, connection }: Invocation, options: DataOptions): Promise<undefined> => {
    const { exportOf } = await import('./write-file.ts')
    const exported = exportOf(await terminal.progress('reading the cluster', readCluster(connection, options, false)))
    if (terminal.json) terminal.jsonLine(exported)
    else await terminal.write(exported.text)
    for (const difference of exported.differences) terminal.warn(difference)
  }
}
