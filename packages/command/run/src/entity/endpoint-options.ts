/** Options of `rollcall run` that say how its endpoint is read and checked. */

import { collect, durationMs } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'

export interface EndpointOptions {
  readonly check?: string
  readonly detect?: boolean
  readonly header?: readonly string[]
  readonly protocol?: string
  readonly publishPrivateTools?: boolean
  /** In milliseconds. */
  readonly refresh?: number
  /** In milliseconds. */
  readonly timeout?: number
  /** In milliseconds. */
  readonly startPeriod?: number
  readonly stdio?: boolean
  readonly env?: readonly string[]
  readonly inheritEnv?: boolean
}

const refreshMs = (text: string): number => {
  if (text.trim().toLowerCase() === 'never') return Number.POSITIVE_INFINITY
  const ms = durationMs(text)
  if (ms >= 1_000 && ms <= 86_400_000) return ms
  throw new InvalidArgumentError('Expected a time from 1s to 24h, or never.')
}

const timeoutMs = (text: string): number => {
  const ms = durationMs(text)
  if (ms >= 100 && ms <= 86_400_000) return ms
  throw new InvalidArgumentError('Expected a time from 100ms to 24h.')
}

export const withEndpointOptions = (command: Command): Command =>
  command
    .option(
      '--check <url>',
      'URL or path that answers while it is healthy; or http, tcp, mcp, a2a or none (default: auto, which follows the protocol)',
    )
    .option('--stdio', 'the command is a local MCP server: register it with its tools')
    .option('--env <name[=value]>', 'with --stdio: give the server this environment variable; repeatable', collect)
    .option('--inherit-env', 'with --stdio: give the server all your environment variables, except ROLLCALL_*')
    .option('--header <name:value>', "header for the server, as in 'Authorization: Bearer $TOKEN'; repeatable", collect)
    .option('--refresh <time>', 'time within which the tools are read again, or never (default: 5m)', refreshMs)
    .option(
      '--timeout <time>',
      'time that a server has for each answer (default: 20s; 60s for a local server to start)',
      timeoutMs,
    )
    .option(
      '--start-period <time>',
      'time in which the check may fail after the start (default: alerts.down_after_seconds)',
      timeoutMs,
    )
    .option('--publish-private-tools', 'also publish tools that the server shows only to the login of --header')
    .option(
      '--no-detect',
      'do not read name, description and tools from --url; by default, only its port is then checked',
    )
