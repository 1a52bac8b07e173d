/** Calls a tool of a callable service: the node passes the call to its watcher. */
import type { CallToolResult } from '@modelcontextprotocol/client'
import type { ServiceDetail } from '@rollcall/client'
import { ERRORS, type JsonObject, readCallAnswer, withoutTeamKey } from '@rollcall/protocol'
import { devTokenHint } from '../dev/files.ts'
import type { Context } from '../program/context.ts'
import { CommandError } from '../program/failure.ts'
import type { ToolCall } from './call-tool.ts'
import { send } from './send.ts'
import { progressText, showResult } from './tool-result.ts'

export const callThroughNode = async (
  context: Context,
  service: ServiceDetail,
  tool: ToolCall,
  signal: AbortSignal,
): Promise<void> => {
  // A read may try all nodes, and a call only one.
  const client = context.client()
  await client.service(service.service_id, { limit: 1 })
  const url = `${client.registry}/v1/calls`
  const target = { id: service.service_id, name: 'the node', url, root: url, isRelayed: false }
  const headers = {
    'content-type': 'application/json',
    ...(context.token && { authorization: `Bearer ${withoutTeamKey(context.token)}` }),
  }
  const body = JSON.stringify({ id: `${service.service_id}:${tool.name}`, arguments: tool.arguments, stream: true })
  const response = await send({ context, target, headers, signal }, { url, method: 'POST', body })
  const result = await readCallAnswer(textOf(response.body), (progress) => context.note(progressText(progress)))
  if (result.ok) return showResult(context, tool.name, { content: [], ...result.value } as CallToolResult)
  signal.throwIfAborted()
  const { code, details } = result
  const schema = details?.input_schema === undefined ? '' : `. The schema: ${JSON.stringify(details.input_schema)}`
  const remedy =
    code === 'unauthenticated' ? `. ${ERRORS[code].remedy}${context.token === undefined ? devTokenHint(url) : ''}` : ''
  throw new CommandError({
    code,
    exit: ERRORS[code].exit,
    message: (schema === '' ? result.message : result.message.replace(/\.$/, '')) + schema + remedy,
    ...(details && { details: details as JsonObject }),
  })
}

/** The bodies of undici do not decode characters that span two chunks. */
async function* textOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  for await (const chunk of body) yield decoder.decode(chunk, { stream: true })
}
