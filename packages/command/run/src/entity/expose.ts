/** `rollcall run --expose`: makes a local port reachable through the relay. */
import { backoffMs, pause, RollcallError, systemClock } from '@rollcall/client'
import type { Tunnel, TunnelOptions } from '@rollcall/client/node'
import { collect, UsageError, words } from '@rollcall/terminal'
import type { Command } from 'commander'

export interface ExposeFlags {
  readonly expose?: string
  readonly allow?: readonly string[]
  /** True, or names of tools with commas. */
  readonly callable?: true | string
  readonly shared?: boolean
  readonly resources?: boolean
  readonly roots?: boolean
  readonly agentKey?: string
}

export const withExposeOptions = (command: Command): Command =>
  command
    .option(
      '--expose <port>',
      'let callers reach this local port through the relay of every node, as in 5000, or only one path, as in 5000/mcp',
    )
    .option(
      '--callable [tools]',
      "allow calls through any node, to the whole server or only to these comma-separated tools; needs a team's token",
    )
    .option('--shared', 'with --callable: all callers share one session, or one process')
    .option('--resources', 'with --callable: also offer its prompts, resources and completions')
    .option('--roots', "with --callable: tell it the callers' folders, which some servers then open on this machine")
    .option('--agent-key <file>', "with --callable: key of an agent that also registers itself, as Zynd's agents do")
    .option(
      '--allow <who>',
      'who may call: callers (default: tokens with the scope call), a team, or with --expose anyone; repeatable',
      collect,
    )

/** Returns the local URL that `--expose` names, which is read and checked in the place of `--url`. @throws UsageError */
export const exposedUrl = async (
  options: ExposeFlags & { readonly url?: string; readonly stdio?: boolean },
): Promise<string | undefined> => {
  if (options.expose === undefined) return undefined
  if (options.url !== undefined || options.stdio)
    throw new UsageError('an exposed instance gets its URL from the relay: omit --url and --stdio, or --expose.')
  if (options.allow?.flatMap(words).length === 0)
    throw new UsageError('--allow is empty: name a team, callers or anyone.')
  const { parseExposed } = await import('@rollcall/client/node')
  try {
    const { origin, path } = parseExposed(options.expose)
    return origin + path
  } catch (error) {
    throw asUsageError(error)
  }
}

/** Waits for a registry, because the wrapped command is told its relayed address. */
export const prepareTunnel = async (
  options: TunnelOptions,
  onRetry: (error: RollcallError, retryInMs: number) => void,
): Promise<Tunnel> => {
  const { Tunnel } = await import('@rollcall/client/node')
  for (let failures = 0; ; failures++) {
    try {
      return await Tunnel.prepare({ ...options, allow: options.allow?.flatMap(words) })
    } catch (error) {
      if (!(error instanceof RollcallError) || !error.retryable) throw asUsageError(error)
      const retryInMs = backoffMs(failures, Math.random())
      onRetry(error, retryInMs)
      await pause(systemClock, retryInMs)
    }
  }
}

const asUsageError = (error: unknown): unknown =>
  error instanceof RangeError ? new UsageError(`${error.message}.`) : error
