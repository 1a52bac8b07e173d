import type { Command } from 'commander'
import { withBackups } from '../local/backup-failure.ts'
import { type DataOptions, dataFolder, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'

/** `rollcall restore`: restores the data directory of a stopped node from a backup. Never deletes existing data. */
export const restore = (command: Command) => {
  withDataOptions(command.description('restore the data directory of a node from a backup'))
    .argument('<file>', 'backup file')
    .option('--force', 'move existing data aside')
  return async (
    context: Context,
    text: string,
    options: DataOptions & { readonly force?: boolean },
  ): Promise<undefined> => {
    const file = context.path(text, 'the backup file')
    const folder = await dataFolder(context, options)
    const replace = options.force === true
    const restored = await withBackups(({ restoreBackup }) =>
      context.progress(`restoring ${folder}`, restoreBackup(file, folder, { replace })),
    )
    const { nodeId, madeAt, hasKey, rows, movedTo } = restored
    context.result({
      json: { data_dir: folder, node_id: nodeId, made_at: madeAt, has_key: hasKey, rows, moved_to: movedTo ?? null },
      quiet: [folder],
      human: [`restored ${folder} from the backup of ${madeAt}: node ${nodeId}, ${rows} rows`],
    })
    if (movedTo !== undefined) context.note(`the previous data was moved to ${movedTo}`)
    if (!hasKey)
      context.note('the backup contains no key: the node keeps the key in its data directory or creates a new one')
    context.warn(
      'if no other node is left, the tokens and secrets that were revoked or replaced since the backup work again, and later teams are not managed: repeat those revocations, rotations, bans and `team create`',
    )
    context.note('start the node and check `node status`: the first sync applies all changes since the backup')
  }
}
