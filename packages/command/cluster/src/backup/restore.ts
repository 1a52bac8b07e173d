import { type DataOptions, dataFolder, type Invocation, withDataOptions } from '@rollcall/connection'
import { shellQuote } from '@rollcall/terminal'
import type { Command } from 'commander'
import { withBackups } from './backup-failure.ts'

/** `rollcall restore`: restores the data directory of a stopped node from a backup. Never deletes existing data. */
export const restore = (command: Command) => {
  withDataOptions(command.description('restore the data directory of a node from a backup'))
    .argument('<file>', 'backup file')
    .option('--force', 'move existing data aside')
  return async (
    { terminal }: Invocation,
    text: string,
    options: DataOptions & { readonly force?: boolean },
  ): Promise<undefined> => {
    const file = terminal.path(text, 'the backup file')
    const folder = await dataFolder(terminal, options)
    const replace = options.force === true
    const restored = await withBackups(({ restoreBackup }) =>
      terminal.progress(`restoring ${folder}`, restoreBackup(file, folder, { replace })),
    )
    const { nodeId, madeAt, hasKey, rows, movedTo, members } = restored
    terminal.changed(`restored ${folder}`)
    terminal.result({
      json: {
        data_dir: folder,
        node_id: nodeId,
        made_at: madeAt,
        has_key: hasKey,
        rows,
        moved_to: movedTo ?? null,
        members: members.map(({ id, name }) => ({ node_id: id, name })),
      },
      quiet: [folder],
      human: [`restored ${folder} from the backup of ${madeAt}: node ${nodeId}, ${rows} rows`],
    })
    if (movedTo !== undefined) terminal.note(`the previous data was moved to ${movedTo}`)
    if (!hasKey)
      terminal.note('the backup contains no key: the node keeps the key in its data directory or creates a new one')
    terminal.note('if another node is left, start this one: the first sync applies all changes since the backup')
    if (members.length === 0)
      terminal.warn(
        'the backup knows no other node; if the cluster has any now, start this one with --join and the mesh address of one, or it runs alone without their policy',
      )
    terminal.warn(
      `if no other node is left, all changes after ${madeAt} are lost: the tokens and secrets that were revoked or replaced since the backup work again, tools that were disabled run again, and later teams, tokens, bans, rules and approvals are gone`,
    )
    terminal.warn(
      'without another node, a policy that was applied after the backup is gone too, so this node follows the earlier one, or its own settings, until you repeat `rollcall cluster apply FILE`',
    )
    const data = `--data ${shellQuote(folder)}`
    const removals = members.map(
      ({ id, name }) => `     rollcall cluster remove ${id} ${data} --no-strict${name && ` # ${name}`}`,
    )
    for (const line of [
      'if no other node is left, these steps remain:',
      `  - put your copy of cluster.key into ${folder}, and start the node where only you can reach it`,
      ...(removals.length === 0 ? [] : ['  - remove the lost nodes, or they stay listed beside their replacements:']),
      ...removals,
      `  - if the cluster has a policy file: rollcall cluster apply FILE ${data}`,
      '  - repeat the later revocations, rotations, bans, rules, approvals and `team create`',
      `  - for each new node: rollcall cluster invite ${data}`,
    ])
      terminal.note(line)
  }
}
