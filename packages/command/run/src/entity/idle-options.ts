/** Finds the options of `rollcall run` that have no effect, among those that an entry of the file does not have. */
import type { Environment } from '@rollcall/terminal'
import type { RunOptions } from './run.ts'

/** Returns a warning for each of them. */
export const idleOptions = (
  options: RunOptions,
  hasChild: boolean,
  { ROLLCALL_SERVICE, ROLLCALL_KEY }: Environment,
): readonly string[] => {
  const { stdio, protocol, expose } = options
  const noCommand = stdio ? 'a server with --stdio has no callers and no terminal' : 'there is no command after --'
  const reasons: readonly (readonly [option: string, given: unknown, reason: string | false])[] = [
    ['--drain', options.drain, !hasChild && (expose ?? options.callable) === undefined && noCommand],
    ['--foreground', options.foreground, !hasChild && noCommand],
    [
      '--keep-daemons',
      options.keepDaemons,
      !hasChild && (stdio ? 'a server with --stdio ends with all that it started' : noCommand),
    ],
    [
      'ROLLCALL_KEY',
      ROLLCALL_KEY?.trim() || undefined,
      !!ROLLCALL_SERVICE?.trim() && 'an instance gets a new key at each start',
    ],
  ]
  return [
    ...reasons.flatMap(([option, given, reason]) =>
      given !== undefined && reason ? [`${option} has no effect: ${reason}`] : [],
    ),
    ...(stdio && (protocol ?? 'mcp') !== 'mcp'
      ? [`--protocol ${protocol} only labels the instance: --stdio speaks mcp`]
      : []),
  ]
}
