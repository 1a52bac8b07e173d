/** An A2A agent as a set of tools: their arguments, the handle of a task, and how a result tells its state (R14). */

import { type CallFailure, mayHaveRun, notRun } from './call-failure.ts'
import { isJsonObject, type JsonObject } from './canonical-json.ts'
import { objectAt } from './mcp-message.ts'
import { utf8 } from './text.ts'

export const AGENT_TOOL = {
  /** Of the one tool of an agent without skills. */
  onlyName: 'ask',
  /** Editors end a call after a minute or more. */
  waitMs: 45_000,
  inputSchema: {
    type: 'object',
    properties: {
      message: {
        type: 'string',
        description:
          'The whole task in plain words, as the agent is not told the name of the tool; or the answer to its question.',
      },
      data: { type: 'object', additionalProperties: true, description: 'Structured input, if the agent takes any.' },
      task: { type: 'string', description: 'The handle from an earlier result. Without a message, it waits again.' },
      cancel: { type: 'boolean', description: 'Cancels that task.' },
    },
  },
} as const

export type TaskState =
  'working' | 'input_required' | 'auth_required' | 'completed' | 'failed' | 'rejected' | 'canceled'

export const isOpenTask = (state: TaskState): boolean => state === 'working' || state.endsWith('_required')

/** The member of `_meta` in a result that has `task` and `state`. The last part of the content says the same in words. */
export const TASK_META = 'rollcall/task'

export const taskIn = (result: JsonObject): { readonly task: string; readonly state: TaskState } | undefined => {
  const { task, state } = objectAt(result, '_meta', TASK_META)
  return typeof task === 'string' && typeof state === 'string' ? { task, state: state as TaskState } : undefined
}

/** The last digits of the instance's id, so that any node finds it, and the watcher's part. Models must copy it, so it is short. */
const HANDLE = /^task_([0-9a-f]{12})[0-9a-f]{20}$/

export const formatHandle = (instance: string, own: string): string => `task_${instance.slice(-12)}${own}`

/** Returns the last digits of the id of the instance that has the task which these arguments name. */
export const holderOfTask = (values: unknown): string | undefined =>
  isJsonObject(values) && typeof values.task === 'string' ? HANDLE.exec(values.task)?.[1] : undefined

/** The call that finds a task lost may be the one that has begun it. */
export const lostTask = (why: string): CallFailure =>
  mayHaveRun('task_lost', `the task is lost: ${why}. It was not started again`)

export const INSTANCE_GONE: CallFailure = lostTask(
  'the instance that had it is gone, and the handle is of use only if that comes back',
)

/** The same for the handle of another caller, so that nobody learns whether a task exists. */
export const UNKNOWN_TASK: CallFailure = notRun(
  'task_lost',
  'no task of yours has this handle: it is mistyped, or the task was lost in a restart. Nothing was sent',
)

/** What an agent that lists itself signs with its key, to say that this instance is the same agent. */
export const sameAgentText = (instance: string): Uint8Array => utf8(`rollcall/same-agent/1 ${instance}`)
