import { constants } from 'node:os'
import { type Entity, RollcallError, type ServiceDetail } from '@rollcall/client'
import { type Connection, type Invocation, mayOnlyCall } from '@rollcall/connection'
import { routableOrAll } from '@rollcall/core/routes'
import { isJsonObject, objectAt, textsIn } from '@rollcall/protocol'
import { findNamed, findService, type Named, rulesOf } from '@rollcall/services'
import {
  CommandError,
  collect,
  durationMs,
  EXIT,
  onStopSignal,
  parseHeaders,
  type Terminal,
  UsageError,
} from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'
import type { ToolCall } from '../call/call-tool.ts'
import { argumentsIn, readData } from '../call/data.ts'
import { findTarget, isPath, urlOf } from '../call/target.ts'
import { divideToolId } from '../call/tool-id.ts'

interface Options {
  readonly data?: string
  readonly method?: string
  readonly header?: readonly string[]
  readonly timeout?: number
  readonly skipCheck?: boolean
  readonly task?: string
  readonly cancel?: true
  readonly direct?: true
}

/** `rollcall call`: sends one request to an agent, or calls one of its tools, and streams the output. */
export const call = (command: Command) => {
  command
    .description('call a tool of a service, give an agent a task, or send one request')
    .argument('<service>', 'NAME or TEAM/NAME, the id of a service or an instance, or SERVICE:TOOL')
    .argument(
      '[path-or-tool]',
      '/path on its server, ./path below its URL, the name of a tool, or a message for an agent (default: its URL)',
    )
    .option('-d, --data <data>', 'body, or the arguments of a tool in JSON: a text, @FILE, or - for standard input')
    .option('-X, --method <method>', 'HTTP method (default: GET, or POST with --data)', method)
    .option(
      '-H, --header <name:value>',
      "header for the server, as in 'Authorization: Bearer $TOKEN'; repeatable",
      collect,
    )
    .option('--timeout <time>', 'time after which the call is canceled (default: none)', durationMs)
    .option('--task <id>', 'task of an agent to reply to; without a message, wait for that task')
    .option('--cancel', 'with --task: cancel that task')
    .option('--direct', "call the server's own address, which no rule guards and no log shows")
    .option('--skip-check', 'call a tool that is not registered, or whose definition has changed')
  return async (
    { terminal, connection }: Invocation,
    first: string,
    what: string | undefined,
    options: Options,
  ): Promise<undefined> => {
    const headers = parseHeaders(options.header ?? [], terminal.environment)
    const data = options.data === undefined ? undefined : await readData(terminal, options.data)
    const toolCallOf = (name: string): ToolCall => {
      if (options.method !== undefined) throw new UsageError('--method needs a path, which begins with /')
      return { name, arguments: argumentsIn(data), skipsCheck: options.skipCheck === true }
    }
    const given = what === undefined || isPath(what) ? undefined : toolCallOf(what)
    const [lookUp] = await Promise.allSettled([calleeOf(terminal, connection, first, what)])
    if (lookUp.status === 'rejected') {
      if (options.direct || !(await mayOnlyCall(connection, lookUp.reason))) throw lookUp.reason
      const { callOwnTool } = await import('../call/own-tools.ts')
      const own = { first, what, data, task: options.task, cancel: options.cancel }
      return void (await cancelable(terminal, options.timeout, (signal) =>
        callOwnTool(terminal, connection, own, signal),
      ))
    }
    const { named, text, tool } = lookUp.value
    const toolCall = tool === undefined ? given : toolCallOf(tool)
    const isForNode = (toolCall ?? options.task) !== undefined && !options.direct
    const service = (isForNode ? await callableTwinOf(terminal, connection, named) : undefined) ?? named.service
    // Stopped instances count only if none runs, so that an owner can take an offer back.
    const offers = routableOrAll(service?.instances ?? [])
      .map(({ callable }) => callable)
      .filter(isJsonObject)
    const isForAgent = offers.some(({ agent }) => agent) && (what === undefined || !isPath(what))
    const { task, cancel } = options
    if (task !== undefined && options.direct)
      throw new UsageError('--task needs a call through a node, and no --direct')
    if (cancel && task === undefined) throw new UsageError('--cancel needs --task')
    if (tool !== undefined && what !== undefined && !isForAgent)
      throw notFound(
        `${first} is a tool, and only a callable agent takes a message; pass the arguments of a tool with --data`,
      )
    if (task !== undefined && !isForAgent) throw new UsageError('--task needs a callable agent, and no path')
    if ((toolCall ?? task) !== undefined && service !== undefined && offers.length > 0 && !options.direct) {
      if (options.header !== undefined || options.skipCheck)
        terminal.warn(`--header and --skip-check have no effect: the watcher of ${service.name} makes the call`)
      return void (await cancelable(terminal, options.timeout, async (signal) => {
        if (toolCall !== undefined && !isForAgent)
          return (await import('../call/through-node.ts')).callThroughNode(
            terminal,
            connection,
            service.service_id,
            toolCall,
            signal,
          )
        const asked = { text: what, skill: tool, data: data && argumentsIn(data), task, cancel }
        const agent = {
          service: service.service_id,
          title: service.title ?? text,
          skills: await skillsOf(connection, service),
        }
        return (await import('../call/call-agent.ts')).callAgent(terminal, connection, agent, asked, signal)
      }))
    }
    if (isForAgent) terminal.note('without a message, this is a plain HTTP request; to give the agent a task, add one')
    if (toolCall !== undefined && service?.instances.some(speaksA2a))
      terminal.warn(`${service.name} is an A2A agent, and takes a message only once its team has made it callable`)
    const target = await findTarget(terminal, connection, named, text)
    if (!options.direct && !target.isRelayed) await refuseIfRuled(terminal, connection, named)
    if (toolCall !== undefined && !target.isRelayed)
      terminal.note(`calling ${target.name} directly at its own address, so no node checks or logs this call`)
    await cancelable(terminal, options.timeout, async (signal) => {
      const begun = { terminal, connection, target, headers, signal }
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

const skillsOf = async (connection: Connection, { instances }: ServiceDetail): Promise<readonly string[]> => {
  const { tools } = await connection.client().read(`/v1/tools/${routableOrAll(instances)[0]?.entity_id}`)
  return (Array.isArray(tools) ? tools : []).filter(isJsonObject).map(({ name }) => String(name))
}

/** An agent that has registered itself first holds the bare name, and its watcher offers it as another service. */
const callableTwinOf = async (
  terminal: Terminal,
  connection: Connection,
  { id, service }: Named,
): Promise<ServiceDetail | undefined> => {
  if (id === undefined || service?.instances.some(({ callable, transport }) => callable || transport)) return undefined
  const twin = await connection
    .client()
    .read(`/v1/calls/stand-in?id=${id}`)
    .catch((error: unknown) => (error instanceof RollcallError ? undefined : Promise.reject(error)))
  return typeof twin?.service_id === 'string' ? findService(terminal, connection, twin.service_id) : undefined
}

/** For `A:B` with a second argument, this is the code whenever no service has the whole name. */
const notFound = (message: string): CommandError =>
  new CommandError({ code: 'entity_not_found', exit: EXIT.notFound, message })

/** A whole name or id wins over its reading as `SERVICE:TOOL`. Only the skill of an agent can have a message after it. */
const calleeOf = async (
  terminal: Terminal,
  connection: Connection,
  first: string,
  what: string | undefined,
): Promise<{ readonly named: Named; readonly text: string; readonly tool?: string }> => {
  try {
    return { named: await findNamed(terminal, connection, first), text: first }
  } catch (failure) {
    if ((what !== undefined && isPath(what)) || !first.includes(':')) throw failure
    const { service, tool } = await divideToolId(connection, first, failure).catch((error: unknown) => {
      if (what === undefined) throw error
      throw error instanceof RollcallError && error.code === 'tool_not_found' ? notFound(error.message) : failure
    })
    return { named: await findNamed(terminal, connection, service), text: service, tool }
  }
}

/** Somebody whom a rule refuses should not get around it by accident, as when an owner takes an offer back. */
const refuseIfRuled = async (terminal: Terminal, connection: Connection, { id, service }: Named): Promise<void> => {
  const client = connection.client()
  const entity =
    service === undefined && id !== undefined ? await client.get(id).catch(() => ({}) as Partial<Entity>) : undefined
  const owner = service?.developer_id ?? entity?.developer_id
  if (!owner) return
  // A direct call needs no node, so a busy one must not stop it.
  const rules = await rulesOf(client, service?.service_id ?? `${owner}/${entity?.name}`).catch(
    (error: Error): undefined => void terminal.warn(`could not read whether the service has rules: ${error.message}`),
  )
  if (rules === undefined || !(rules.only_allowed || rules.only_watchers || rules.rules.length > 0)) return
  throw new CommandError({
    code: 'forbidden',
    exit: EXIT.rejected,
    message: `${rules.service} has rules, and this call would go around them to the server's own address; if you mean that, pass --direct`,
  })
}

const speaksA2a = ({ capability_summary: summary }: Entity): boolean =>
  textsIn(objectAt(summary).protocols).includes('a2a')

const method = (text: string): string => {
  if (/^(?!connect$)[a-z]+$/i.test(text)) return text.toUpperCase()
  throw new InvalidArgumentError('Expected a method such as GET, PUT or DELETE.')
}

/** Timers hold no longer time. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/** Ends the work in order after the timeout or a signal, so that an MCP session is closed. */
const cancelable = async (
  terminal: Terminal,
  timeoutMs: number | undefined,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> => {
  const ending = new AbortController()
  const cancel = (code: string, exit: number, why: string): void =>
    ending.abort(new CommandError({ code, exit, message: `the call was canceled ${why}, and may have run` }))
  const late = (): void => cancel('timeout', EXIT.unreachable, `after ${Number(timeoutMs) / 1_000} s`)
  const timer = !timeoutMs ? undefined : setTimeout(late, Math.min(timeoutMs, TIMEOUT_MS_MAX))
  const ignoreSignals = onStopSignal((signal) => {
    ignoreSignals()
    cancel('canceled', 128 + constants.signals[signal], `by ${signal}`)
  })
  try {
    await work(ending.signal)
    terminal.changed('made the call')
  } finally {
    clearTimeout(timer)
    ignoreSignals()
  }
}
