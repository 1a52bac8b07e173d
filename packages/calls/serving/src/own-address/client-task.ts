/** A task that a client has begun at the own address. The client holds it, and the watcher only asks for its state, to log its end. */
import { randomUUID } from 'node:crypto'
import {
  type CallEnvelope,
  isStateless,
  MCP_META,
  type McpMessage,
  mcpHeaderOf,
  mcpMessageOf,
  objectAt,
} from '@rollcall/protocol'
import { LOST_ANSWER, type Part } from '@rollcall/upstream'
import type { Admitted } from '../exchange.ts'
import type { Link } from '../sessions/called-server.ts'
import { serverTask } from '../tasks/server-task.ts'
import type { FollowedTask } from '../tasks/task-ends.ts'

/** Returns the task that the response to a call of a tool announces in place of a result. */
export const clientTaskIn = (response: McpMessage, request: Admitted, link: Link): FollowedTask | undefined => {
  const result = objectAt(response.value, 'result')
  const { taskId } = result.resultType === 'task' ? result : objectAt(result, 'task')
  if (typeof taskId !== 'string') return undefined
  const callerHeaders = request.server.target.isShared === true ? request.access?.callerHeaders : undefined
  return following(link, questionFor(request.envelope, taskId), callerHeaders)
}

type Question = Pick<CallEnvelope, 'headers'> & Pick<McpMessage, 'params'>

/** Has the revision and the capabilities of the client, and nothing else of its call. */
const questionFor = ({ message, headers: sent }: CallEnvelope, taskId: string): Question => {
  const version = sent['mcp-protocol-version']
  const headers = { accept: 'application/json, text/event-stream', ...(version && { 'mcp-protocol-version': version }) }
  if (message === undefined || !isStateless(message)) return { headers, params: { taskId } }
  const meta = Object.entries(objectAt(message.params, '_meta')).filter(([name]) => name.startsWith(MCP_META))
  return {
    headers: { ...headers, 'mcp-method': 'tasks/get', 'mcp-name': mcpHeaderOf(taskId) },
    params: { taskId, _meta: Object.fromEntries(meta) },
  }
}

const following = (
  { channel, client }: Link,
  { headers, params }: Question,
  callerHeaders: Question['headers'] | undefined,
): FollowedTask =>
  serverTask(channel, async (signal) => {
    // The client chooses the other ids of this session.
    const message = mcpMessageOf({ jsonrpc: '2.0', id: `rollcall-${randomUUID()}`, method: 'tasks/get', params })
    if (client !== undefined) return client.ask(message, { signal, callerHeaders })
    let response: McpMessage | undefined
    const onPart = ({ message: part }: Part): undefined => {
      if (part !== undefined && part.method === undefined) response = part
    }
    // On one connection, a request that takes a stream would get the notifications and questions that are meant for the client.
    await channel.send(
      { message, headers: channel.isPipe ? { accept: 'application/json' } : headers, signal },
      { onPart },
    )
    if (response === undefined) throw new Error(LOST_ANSWER)
    return response
  })
