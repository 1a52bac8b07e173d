/** Maps backup and restore errors to exit codes. */
import { CommandError, EXIT } from '@rollcall/terminal'

const EXITS = {
  not_found: EXIT.notFound,
  in_use: EXIT.rejected,
  not_empty: EXIT.rejected,
  damaged: EXIT.failed,
  too_new: EXIT.rejected,
} as const

/** Runs `work` and converts its `BackupError` to a `CommandError`. Loads the data package on demand. */
export const withBackups = async <T>(work: (data: typeof import('@rollcall/data')) => Promise<T>): Promise<T> => {
  const data = await import('@rollcall/data')
  try {
    return await work(data)
  } catch (error) {
    if (!(error instanceof data.BackupError)) throw error
    const { code, message } = error
    throw new CommandError({ code, exit: EXITS[code], message, cause: error })
  }
}
