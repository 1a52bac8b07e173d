/** What becomes of a task that its agent has named, if the call that began it ends without a result (R14). */
import { type CallFailure, mayHaveRun, type TaskStep, toolRequest, type WrittenObject } from '@rollcall/protocol'
import type { McpCall } from '../requests/request.ts'

/** The arguments with which an agent's skill takes these steps. */
export const argumentsOf = ({ kind, id = '' }: TaskStep): WrittenObject => {
  const value = { task: id, ...(kind === 'cancel' && { cancel: true }) }
  return { value, text: JSON.stringify(value) }
}

/** For a caller who is still there. A model reads the message, and a program the details. */
export const withTask = ({ code, message }: CallFailure, task: string): CallFailure | undefined =>
  code === 'call_interrupted' || code === 'node_not_ready'
    ? mayHaveRun(
        'call_interrupted',
        `the task has begun and goes on. Do not begin it again, but call with only "task": "${task}" to wait for it. This call has ended early: ${message}`,
        { task },
      )
    : undefined

/** For a caller who has left, so that nobody could get the result. At the own address, the called skill may have another name. */
export const cancellation = (call: McpCall, id: string, skill = ''): McpCall => {
  const task = { kind: 'cancel', id } as const
  return {
    ...call,
    signal: new AbortController().signal,
    tag: undefined,
    headers: {},
    message: toolRequest(skill, argumentsOf(task)),
    session: { kind: 'window', name: '', isModel: false, onlyReads: false, task },
    onFrame: () => undefined,
  }
}
