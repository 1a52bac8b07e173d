/** What every reader of options, files and labels shares. The command loads this module at each start. */

export type Environment = Readonly<Record<string, string | undefined>>

/** Invalid options, files or variables. The message says how to correct them. */
export class UsageError extends Error {}
