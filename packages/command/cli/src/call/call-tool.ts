/** Calls a tool at the MCP server itself. */
import { asksForLogin, EndpointFault, openMcp, RollcallError, reasonOf } from '@rollcall/client'
import { errorIn, type McpMessage, objectAt, progressIn, textAt, toolRequest, withTextAt } from '@rollcall/protocol'
import { CommandError, EXIT } from '@rollcall/terminal'
import { clientAfter, type Listed, LoginRefused, listTools } from '@rollcall/upstream'
import { McpExchange } from './mcp-exchange.ts'
import { type Call, interrupted, refused } from './send.ts'
import { registeredTool, requireSame } from './tool-definition.ts'
import { progressText, showResult } from './tool-result.ts'

export interface ToolCall {
  readonly name: string
  /** The JSON text of an object. */
  readonly arguments: string
  readonly skipsCheck: boolean
}

/** Results can hold images and files. */
const RESULT_BYTES_MAX = 256 * 1024 * 1024

export const callTool = async (call: Call, tool: ToolCall): Promise<void> => {
  const exchange = new McpExchange(call)
  const result = await resultOf(call, exchange, tool).catch((error: unknown) => {
    throw explained(call, exchange, exchange.signal.aborted ? exchange.signal.reason : error)
  })
  await showResult(call.terminal, tool.name, result)
}

const resultOf = async (call: Call, exchange: McpExchange, tool: ToolCall): Promise<string> => {
  const { terminal, target } = call
  const registered = tool.skipsCheck ? undefined : await registeredTool(call, tool.name)
  const request = { url: target.url, fetch: exchange.fetch, signal: exchange.signal }
  const opening = await openMcp(request)
  const { dialect, status } = opening
  if (asksForLogin(status) || status >= 500) throw refused(target, status)
  if (dialect === undefined)
    throw new EndpointFault(`does not answer as an MCP server (status ${status}). For a plain request, give a path`)
  const { signal } = exchange
  const client = await clientAfter(opening, { ...request, messageBytesMax: RESULT_BYTES_MAX })
  try {
    exchange.stage = 'listing'
    client.listen()
    const isComplete = ({ tools }: Listed): boolean =>
      !registered || !tools || tools.some(({ name }) => name === tool.name)
    const { tools, problem } = await client.whileSettling(() => listTools(client, signal), isComplete, signal)
    if (tools === undefined) throw new EndpointFault(`cannot be checked: ${problem}`)
    const live = tools.find(({ name }) => name === tool.name)
    if (registered !== undefined) requireSame(target, registered, live)
    const onNotification = ({ method, params }: McpMessage): undefined => {
      const progress = method === 'notifications/progress' && progressIn(params)
      if (progress) terminal.note(progressText(progress))
    }
    exchange.stage = 'calling'
    const message = toolRequest(tool.name, { text: tool.arguments, value: JSON.parse(tool.arguments) })
    const response = await client.ask(message, { signal, inputSchema: live?.inputSchema, onNotification })
    const error = errorIn(response)
    if (error !== undefined) throw exchange.error(`answered with an error: ${error.message}`, EXIT.rejected)
    if (objectAt(response.value, 'result').resultType === 'input_required')
      throw exchange.error('asks for the call again or for more input; a call is sent only once')
    return withTextAt(textAt(response.text, 'result') ?? '{}', ['resultType'], undefined)
  } finally {
    await client.channel.close()
  }
}

/** Says for each failure whether the tool may have run. */
const explained = ({ target }: Call, { stage, signal }: McpExchange, error: unknown): unknown => {
  if (error instanceof LoginRefused) return refused(target, error.status)
  if (error instanceof CommandError && error.code === 'call_interrupted' && stage !== 'calling') {
    const message = `the connection to ${target.name} broke before the tool was called`
    return new CommandError({ code: 'unreachable', exit: EXIT.unreachable, message, cause: error })
  }
  if (error instanceof CommandError || error instanceof RollcallError || signal.aborted) return error
  if (stage === 'calling') return interrupted(target, reasonOf(error))
  const what = error instanceof EndpointFault ? error.message : `answered with an error: ${reasonOf(error)}`
  const message = `${target.name} ${what}. The tool was not called`
  return new CommandError({ code: 'agent_error', exit: EXIT.failed, message, cause: error })
}
