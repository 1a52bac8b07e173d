/** Follows a task of an MCP server, in the session in which it began. */
import { type EndState, errorIn, type McpMessage, objectAt, RPC_CODE } from '@rollcall/protocol'
import type { Channel } from '@rollcall/upstream'
import type { FollowedTask } from './task-ends.ts'

const END_OF_STATUS = new Map<unknown, EndState>([
  ['completed', 'completed'],
  ['failed', 'failed'],
  ['cancelled', 'canceled'],
])

/** @param get sends `tasks/get`, and returns its response. */
export const serverTask = (channel: Channel, get: (signal: AbortSignal) => Promise<McpMessage>): FollowedTask => ({
  look: async (signal) => {
    // A process takes its tasks with it. A server over HTTP may keep them for a later session.
    if (channel.ended.aborted) return channel.isPipe ? 'lost' : 'unknown'
    const response = await get(signal)
    const error = errorIn(response)
    if (error !== undefined) return error.code === RPC_CODE.invalidParams ? 'lost' : undefined
    const task = objectAt(response.value, 'result')
    // Since MCP 2026-07-28, a task whose tool has reported an error is completed, and has that result.
    return objectAt(task, 'result').isError === true ? 'failed' : END_OF_STATUS.get(task.status)
  },
})
