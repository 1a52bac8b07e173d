import { type Invocation, withDataOptions, withTokenOption } from '@rollcall/connection'
import type { Command } from 'commander'
import type { ApplyOptions } from './apply.ts'

/** `rollcall cluster apply`: makes a policy file true at all nodes, without a restart. */
export const clusterApply = (command: Command) => {
  withTokenOption(
    withDataOptions(
      command.description('set access, logins, teams and rules from a file; a change needs the cluster key'),
    ),
  )
    .argument('<file>', 'policy file (TOML), or - for standard input')
    .option(
      '--check',
      'change nothing; exit with 1 if the cluster differs from the file, or with 5 if a full node does not answer',
    )
    .option('--prune', 'also remove the teams, disables and limits that the file leaves out')
    .option('--yes', 'do not ask at a terminal, and agree to changes that widen access or cannot be undone')
    .option('--strict', 'the default: fail unless a majority of the full nodes has the policy')
    .option('--no-strict', 'exit with 0 however few nodes answer')
  return async ({ terminal, connection }: Invocation, path: string, options: ApplyOptions): Promise<number> =>
    (await import('./apply.ts')).applyPolicy(terminal, connection, path, options)
}
