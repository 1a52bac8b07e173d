/** Finds the options of `rollcall run` that have no effect beside the others. */
import type { Environment } from '../local/home.ts'
import type { EndpointPlan } from './endpoint-plan.ts'
import type { RunOptions } from './run.ts'

/** Returns a warning for each of them. */
export const idleOptions = (
  options: RunOptions,
  { target, self }: EndpointPlan,
  hasChild: boolean,
  { ROLLCALL_SERVICE, ROLLCALL_KEY }: Environment,
): readonly string[] => {
  const { stdio, protocol, header, url, expose } = options
  const hasEndpoint = (target.address ?? target.command) !== undefined
  const isAsked = hasEndpoint || target.check !== undefined
  const noCommand = stdio ? 'a server with --stdio has no callers and no terminal' : 'there is no command after --'
  const unread =
    (!self.publishes && '--no-detect reads no tools') ||
    (!hasEndpoint && 'there is no --url') ||
    (target.protocol === 'http' && 'plain HTTP has no tools')
  const unasked =
    !isAsked && (self.publishes ? 'there is no --url and no --check' : '--no-detect sends no request without --check')
  const reasons: readonly (readonly [option: string, given: unknown, reason: string | false])[] = [
    ['--drain', options.drain, !hasChild && (expose ?? options.callable) === undefined && noCommand],
    ['--foreground', options.foreground, !hasChild && noCommand],
    [
      '--keep-daemons',
      options.keepDaemons,
      !hasChild && (stdio ? 'a server with --stdio ends with all that it started' : noCommand),
    ],
    ['--header', header, unasked],
    ['--timeout', options.timeout, unasked],
    ['--start-period', options.startPeriod, unasked],
    [
      '--refresh',
      options.refresh,
      unread && hasEndpoint && !options.check ? `${unread}; --check auto turns the check on without it` : unread,
    ],
    [
      '--publish-private-tools',
      options.publishPrivateTools,
      unread ||
        (target.protocol === 'a2a' && 'only MCP has private tools') ||
        (header === undefined && 'without --header, all tools are published'),
    ],
    [
      '--no-detect',
      self.publishes ? undefined : true,
      !stdio && !(url ?? expose ?? options.set) && 'there is no --url',
    ],
    [
      'ROLLCALL_KEY',
      ROLLCALL_KEY?.trim() || undefined,
      !!ROLLCALL_SERVICE?.trim() && 'an instance gets a new key at each start',
    ],
  ]
  const spoken = stdio ? 'mcp' : target.protocol
  return [
    ...reasons.flatMap(([option, given, reason]) =>
      given !== undefined && reason ? [`${option} has no effect: ${reason}`] : [],
    ),
    ...(protocol === undefined || protocol === spoken
      ? []
      : [`--protocol ${protocol} only labels the instance: ${stdio ? '--stdio' : '--check'} speaks ${spoken}`]),
  ]
}
