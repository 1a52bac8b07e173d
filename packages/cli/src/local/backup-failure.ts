/** Maps backup and restore errors to exit codes. */
import { CommandError, EXIT } from '../program/failure.ts'

const EXITS = {
  not_found: EXIT.notFound,
  in_use: EXIT.rejected,
  not_empty: EXIT.rejected,
  damaged: EXIT.failed,
  too_new: EXIT.rejected,
} as const

/** Runs `work` and converts its `BackupError` to a `CommandError`. Loads the node package on demand. */
export const withBackups = async <T>(work: (node: typeof import('@rollcall/node')) => Promise<T>): Promise<T> => {
  const node = await import('@rollcall/node')
  try {
    return await work(node)
  } catch (error) {
    if (!(error instanceof node.BackupError)) throw error
    const { code, message } = error
    throw new CommandError({ code, exit: EXITS[code], message, cause: error })
  }
}
