/** Calls a tool of a callable service: the node passes the call to its watcher. */
import { errorSpec, RollcallError, ToolError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import type { CallProgress } from '@rollcall/protocol'
import { CommandError, type Terminal } from '@rollcall/terminal'
import type { ToolCall } from './call-tool.ts'
import { progressText, showResult } from './tool-result.ts'

/** @param service its id, or its name. */
export const callThroughNode = async (
  terminal: Terminal,
  connection: Connection,
  service: string,
  tool: ToolCall,
  signal: AbortSignal,
): Promise<void> => {
  const onProgress = (progress: CallProgress): void => terminal.note(progressText(progress))
  const { json, notes } = await connection
    .client()
    .call(`${service}:${tool.name}`, tool.arguments, { signal, onProgress })
    .catch((error: unknown) => (error instanceof ToolError ? error.result : Promise.reject(asTold(connection, error))))
  const { new_session: isNew, input_schema: expected, address } = notes
  if (isNew === true) terminal.note('this was your first call in a new session of the server')
  if (expected !== undefined) terminal.note(`the arguments do not fit the schema: ${JSON.stringify(expected)}`)
  if (address !== undefined) terminal.note(`an editor that connects to ${address} gets the questions of this server`)
  return showResult(terminal, tool.name, json)
}

/** The message of a failed call names its remedy. The usual one of its code, such as to repeat the request, could do harm. */
export const asTold = (connection: Connection, error: unknown): unknown => {
  if (!(error instanceof RollcallError) || ['unreachable', 'not_found'].includes(error.code)) return error
  const { code, message, details, requestId } = error
  const [what, told] =
    details?.tool === undefined ? ['schema', details?.input_schema] : ['new definition', details.tool]
  const schema = told === undefined ? '' : `. The ${what}: ${JSON.stringify(told)}`
  const remedy = code === 'unauthenticated' ? `. ${connection.loginRemedy ?? errorSpec(code).remedy}` : ''
  return new CommandError({
    code,
    exit: errorSpec(code).exit,
    requestId,
    message: (schema === '' ? message : message.replace(/\.$/, '')) + schema + remedy,
    ...(details && { details }),
  })
}
