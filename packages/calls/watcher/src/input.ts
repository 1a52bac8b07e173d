/** What every reader of options, files and labels shares. The command loads this module at each start. */

export type { Environment } from '@rollcall/upstream/types'

/** Invalid options, files or variables. The message says how to correct them. */
export class UsageError extends Error {}
