import { constants } from 'node:os'
import type { ServiceDetail } from '@rollcall/client'
import { routableOrAll } from '@rollcall/core'
import { isJsonObject } from '@rollcall/protocol'
import { type Command, InvalidArgumentError } from 'commander'
import { durationMs } from '../agent/duration-option.ts'
import { parseHeaders } from '../agent/headers.ts'
import type { ToolCall } from '../call/call-tool.ts'
import { argumentsIn, readData } from '../call/data.ts'
import { findTarget, isPath, urlOf } from '../call/target.ts'
import { divideToolId } from '../call/tool-id.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT, UsageError } from '../program/failure.ts'
import { collect } from '../program/options.ts'
import { onStopSignal } from '../program/signals.ts'
import { findNamed, type Named } from '../remote/find-service.ts'

interface Options {
  readonly data?: string
  readonly method?: string
  readonly header?: readonly string[]
  readonly timeout?: number
  readonly skipCheck?: boolean
}

/** `rollcall call`: sends one request to an agent, or calls one of its tools, and streams the output. */
export const call = (command: Command) => {
  command
    .description('call a tool of a service, or send it one request')
    .argument('<service>', 'NAME or TEAM/NAME, the id of a service or an instance, or SERVICE:TOOL')
    .argument('[path-or-tool]', '/path on its server, ./path below its URL, or the name of a tool (default: its URL)')
    .option('-d, --data <data>', 'body, or the arguments of a tool in JSON: a text, @FILE, or - for standard input')
    .option('-X, --method <method>', 'HTTP method (default: GET, or POST with --data)', method)
    .option(
      '-H, --header <name:value>',
      "header for the server, as in 'Authorization: Bearer $TOKEN'; repeatable",
      collect,
    )
    .option('--timeout <time>', 'time after which the call is canceled (default: none)', durationMs)
    .option('--skip-check', 'call a tool that is not registered, or whose definition has changed')
  return async (context: Context, first: string, what: string | undefined, options: Options): Promise<undefined> => {
    const headers = parseHeaders(options.header ?? [], context.environment)
    const data = options.data === undefined ? undefined : await readData(context, options.data)
    const toolCallOf = (name: string): ToolCall => {
      if (options.method !== undefined) throw new UsageError('--method needs a path, which begins with /')
      return { name, arguments: argumentsIn(data), skipsCheck: options.skipCheck === true }
    }
    const given = what === undefined || isPath(what) ? undefined : toolCallOf(what)
    const { named, text, tool } = await calleeOf(context, first, what)
    const toolCall = tool === undefined ? given : toolCallOf(tool)
    const { service } = named
    if (toolCall !== undefined && service !== undefined && isCallable(service)) {
      if (options.header !== undefined || options.skipCheck)
        context.warn(`--header and --skip-check have no effect: the watcher of ${service.name} makes the call`)
      const { callThroughNode } = await import('../call/through-node.ts')
      return void (await cancelable(options.timeout, (signal) => callThroughNode(context, service, toolCall, signal)))
    }
    const target = await findTarget(context, named, text)
    await cancelable(options.timeout, async (signal) => {
      const begun = { context, target, headers, signal }
      if (toolCall !== undefined) return (await import('../call/call-tool.ts')).callTool(begun, toolCall)
      const url = what === undefined ? target.url : urlOf(target, what)
      return (await import('../call/call-path.ts')).callPath(
        begun,
        url,
        options.method ?? (data ? 'POST' : 'GET'),
        data,
      )
    })
  }
}

/** A whole name or id wins over its reading as `SERVICE:TOOL`. */
const calleeOf = async (
  context: Context,
  first: string,
  what: string | undefined,
): Promise<{ readonly named: Named; readonly text: string; readonly tool?: string }> => {
  try {
    return { named: await findNamed(context, first), text: first }
  } catch (failure) {
    if (what !== undefined || !first.includes(':')) throw failure
    const { service, tool } = await divideToolId(context, first, failure)
    return { named: await findNamed(context, service), text: service, tool }
  }
}

/** Stopped instances count only if none runs, so that an owner can take an offer back. */
const isCallable = (service: ServiceDetail): boolean =>
  routableOrAll(service.instances).some(({ callable }) => isJsonObject(callable))

const method = (text: string): string => {
  if (/^(?!connect$)[a-z]+$/i.test(text)) return text.toUpperCase()
  throw new InvalidArgumentError('Expected a method such as GET, PUT or DELETE.')
}

/** Timers hold no longer time. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/** Ends the work in order after the timeout or a signal, so that an MCP session is closed. */
const cancelable = async (timeoutMs = 0, work: (signal: AbortSignal) => Promise<void>): Promise<void> => {
  const ending = new AbortController()
  const cancel = (code: string, exit: number, why: string): void =>
    ending.abort(new CommandError({ code, exit, message: `the call was canceled ${why}, and may have run` }))
  const late = (): void => cancel('timeout', EXIT.unreachable, `after ${timeoutMs / 1_000} s`)
  const timer = timeoutMs === 0 ? undefined : setTimeout(late, Math.min(timeoutMs, TIMEOUT_MS_MAX))
  const ignoreSignals = onStopSignal((signal) => {
    ignoreSignals()
    cancel('canceled', 128 + constants.signals[signal], `by ${signal}`)
  })
  try {
    await work(ending.signal)
  } finally {
    clearTimeout(timer)
    ignoreSignals()
  }
}
