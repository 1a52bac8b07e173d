/** Calls a tool of an MCP server with the official client. Loading that client is slow: import this on demand. */
import { type CallToolResult, type Tool as McpTool, type Progress, ProtocolError } from '@modelcontextprotocol/client'
import { asksForLogin, EndpointFault, openMcp, RollcallError, reasonOf } from '@rollcall/client'
import { Connection, LOST_ANSWER, listTools, untilAborted } from '@rollcall/watcher/mcp'
import { CommandError, EXIT } from '../program/failure.ts'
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
/** The longest time that a timer can hold. The client would give up after a minute. */
const ENDLESS_MS = 2 ** 31 - 1

export const callTool = async (call: Call, tool: ToolCall): Promise<void> => {
  const exchange = new McpExchange(call, tool.arguments)
  const result = await resultOf(call, exchange, tool).catch((error: unknown) => {
    throw explained(call, exchange, exchange.signal.aborted ? exchange.signal.reason : error)
  })
  await showResult(call.context, tool.name, exchange.asWritten(result))
}

const resultOf = async (call: Call, exchange: McpExchange, tool: ToolCall): Promise<CallToolResult> => {
  const { context, target } = call
  const registered = tool.skipsCheck ? undefined : await registeredTool(call, tool.name)
  const request = { url: target.url, fetch: exchange.fetch, signal: exchange.signal }
  const opening = await openMcp(request)
  const { dialect, status } = opening
  if (asksForLogin(status) || status >= 500) throw refused(target, status)
  if (dialect === undefined)
    throw new EndpointFault(`does not answer as an MCP server (status ${status}). For a plain request, give a path`)
  const connection = new Connection(request, opening)
  const { client, signal } = connection
  try {
    await connection.open()
    const { tools, problem } = await listTools(client, signal, () => {
      connection.bytes = 0
    })
    if (tools === undefined) throw new EndpointFault(`cannot be checked: ${problem}`)
    const live = tools.find(({ name }) => name === tool.name)
    if (registered !== undefined) requireSame(target, registered, live)
    connection.bytesMax = RESULT_BYTES_MAX
    connection.failLostRequests()
    const options = {
      // With a definition, the client neither lists the tools again nor repeats the call. The caller judges the output.
      toolDefinition: { name: tool.name, inputSchema: live?.inputSchema ?? { type: 'object' } } as McpTool,
      onprogress: (progress: Progress) => context.note(progressText(progress)),
      timeout: ENDLESS_MS,
    }
    return await untilAborted(
      signal,
      client.callTool({ name: tool.name, arguments: JSON.parse(tool.arguments) }, options),
    )
  } catch (error) {
    throw connection.loginStatus === undefined ? error : refused(target, connection.loginStatus)
  } finally {
    await connection.close()
  }
}

/** Says for each failure whether the tool may have run. */
const explained = ({ target }: Call, { hasCalled, signal }: McpExchange, error: unknown): unknown => {
  if (error instanceof CommandError && error.code === 'call_interrupted' && !hasCalled) {
    const message = `the connection to ${target.name} broke before the tool was called`
    return new CommandError({ code: 'unreachable', exit: EXIT.unreachable, message, cause: error })
  }
  if (error instanceof CommandError || error instanceof RollcallError || signal.aborted) return error
  if (hasCalled && (!(error instanceof ProtocolError) || error.message.endsWith(LOST_ANSWER)))
    return interrupted(target, reasonOf(error))
  const what = error instanceof EndpointFault ? error.message : `answered with an error: ${reasonOf(error)}`
  const message = `${target.name} ${what}${hasCalled ? '' : '. The tool was not called'}`
  return new CommandError({ code: 'agent_error', exit: hasCalled ? EXIT.rejected : EXIT.failed, message, cause: error })
}
