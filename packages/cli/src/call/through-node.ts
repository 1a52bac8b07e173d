/** Calls a tool of a callable service: the node passes the call to its watcher. */
import { RollcallError } from '@rollcall/client'
import {
  type CallProgress,
  type CallResult,
  ERRORS,
  type JsonObject,
  readCallAnswer,
  withoutTeamKey,
  withTextAt,
} from '@rollcall/protocol'
import type { Context } from '../program/context.ts'
import { CommandError } from '../program/failure.ts'
import type { ToolCall } from './call-tool.ts'
import { send } from './send.ts'
import { progressText, showResult } from './tool-result.ts'

/** @param service its id, or its name. */
export const callThroughNode = async (
  context: Context,
  service: string,
  tool: ToolCall,
  signal: AbortSignal,
): Promise<void> => {
  const { text, notes } = await askNode(context, service, tool, signal, progressText)
  const { new_session: isNew, input_schema: expected, address } = notes
  if (isNew === true) context.note('this was your first call in a new session of the server')
  if (expected !== undefined) context.note(`the arguments do not fit the schema: ${JSON.stringify(expected)}`)
  if (address !== undefined) context.note(`an editor that connects to ${address} gets the questions of this server`)
  return showResult(context, tool.name, text)
}

/** Prints the progress, and returns the result. @throws CommandError */
export const askNode = async (
  context: Context,
  service: string,
  tool: Pick<ToolCall, 'name' | 'arguments'>,
  signal: AbortSignal,
  inWords: (progress: CallProgress) => string,
): Promise<CallResult> => {
  // A read may try all nodes, and a call only one.
  const client = context.client()
  await client.service(service, { limit: 1 }).catch((error: unknown) => {
    // A node that refuses the read has answered, and the token may still call.
    if (!(error instanceof RollcallError && (error.http === 403 || error.http === 404))) throw error
  })
  const url = `${client.registry}/v1/calls`
  const target = { id: service, name: 'the node', url, root: url, isRelayed: false }
  const token = await context.currentToken(url)
  const headers = {
    'content-type': 'application/json',
    ...(token && { authorization: `Bearer ${withoutTeamKey(token)}` }),
  }
  const asked = JSON.stringify({ id: `${service}:${tool.name}`, stream: true })
  const body = withTextAt(asked, ['arguments'], tool.arguments)
  const response = await send({ context, target, headers, signal }, { url, method: 'POST', body })
  const result = await readCallAnswer(textOf(response.body), (progress) => context.note(inWords(progress)))
  if (result.ok) return result.value
  signal.throwIfAborted()
  const { code, details } = result
  const [what, told] =
    details?.tool === undefined ? ['schema', details?.input_schema] : ['new definition', details.tool]
  const schema = told === undefined ? '' : `. The ${what}: ${JSON.stringify(told)}`
  const remedy = code === 'unauthenticated' ? `. ${context.loginRemedy ?? ERRORS[code].remedy}` : ''
  throw new CommandError({
    code,
    exit: ERRORS[code].exit,
    requestId: response.headers['x-request-id']?.toString(),
    message: (schema === '' ? result.message : result.message.replace(/\.$/, '')) + schema + remedy,
    ...(details && { details: details as JsonObject }),
  })
}

/** The bodies of undici do not decode characters that span two chunks. */
async function* textOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  for await (const chunk of body) yield decoder.decode(chunk, { stream: true })
}
