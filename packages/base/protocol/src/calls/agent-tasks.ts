/** An A2A agent as a set of tools: their arguments, the handle of a task, and how a result tells its state (R14). */

import type { JsonObject } from '../encoding/canonical-json.ts'
import { objectAt } from '../mcp/mcp-message.ts'
import { utf8 } from '../text/text.ts'
import { type CallFailure, mayHaveRun, type NotRun, notRun } from './call-failure.ts'

export const AGENT_TOOL = {
  /** Of the one tool of an agent without skills. */
  onlyName: 'ask',
  /** Many load balancers end a request after 30 s, and the caller must have the id of its task by then. */
  waitMs: 25_000,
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
  return parseHandle(task) && typeof state === 'string' ? { task: String(task), state: state as TaskState } : undefined
}

/**
 * The last digits of the instance's id, so that any node finds it, and the watcher's part. Once the agent has named the task, a seal
 * follows, with which a watcher that has restarted finds it again, and then a mark of what the caller has seen. It is all one word.
 */
const HANDLE = /^task_([0-9a-f]{12})([0-9a-f]{20})(?:_([1-9A-HJ-NP-Za-km-z]{1,1900})(?:_([0-9a-f]{10}|end))?)?$/
export const HANDLE_CHARS_MAX = 2_000

/** As `seen`, this says that the caller has seen the end of the task. */
export const SEEN_END = 'end'

export interface Handle {
  readonly holder: string
  readonly own: string
  /** Without it, only the memory of one watcher knows the task. */
  readonly seal?: string | undefined
  readonly seen?: string | undefined
}

export const holderDigits = (instance: string): string => instance.slice(-12)

export const formatHandle = ({ holder, own, seal, seen }: Handle): string =>
  `task_${holder}${own}${seal ? `_${seal}${seen ? `_${seen}` : ''}` : ''}`

export const parseHandle = (text: unknown): Handle | undefined => {
  const [, holder, own, seal, seen] = (typeof text === 'string' && HANDLE.exec(text)) || []
  return holder === undefined || own === undefined ? undefined : { holder, own, seal, seen }
}

export const TASK_STEPS = ['start', 'follow', 'answer', 'cancel'] as const

/** What a program does with a task that it holds (R14b). Only a node writes this, because following is neither logged nor guarded. */
export interface TaskStep {
  readonly kind: (typeof TASK_STEPS)[number]
  /** Absent for `start`. */
  readonly id?: string | undefined
  /** The cursor of the last chunk that the program has. */
  readonly after?: string | undefined
  /** An earlier try of this answer may have reached the agent. */
  readonly isRepeat?: boolean | undefined
}

/** The call that finds a task lost may be the one that has begun it. */
export const lostTask = (why: string): CallFailure =>
  mayHaveRun('task_lost', `the task is lost: ${why}. It was not started again`)

export const INSTANCE_GONE: CallFailure = lostTask(
  'the instance that had it is gone, and the handle is of use only if that comes back',
)

/** The same for a request that has sent nothing. */
export const GONE_BEFORE: NotRun = notRun(INSTANCE_GONE.code, INSTANCE_GONE.message)

/** In place of those two, for an id with a seal. */
export const TASK_AWAY: NotRun = notRun(
  'agent_offline',
  'the instance that has the task does not answer. If its agent stores its tasks, the same id works when it is back',
)

/** The same for the handle of another caller, so that nobody learns whether a task exists. */
export const UNKNOWN_TASK: CallFailure = notRun(
  'task_lost',
  'no task of yours has this id: it is mistyped or cut, or another token has started the task. Nothing was sent',
)

/** What an agent that lists itself signs with its key, to say that this instance is the same agent. */
export const sameAgentText = (instance: string): Uint8Array => utf8(`rollcall/same-agent/1 ${instance}`)

/** Its signature by the key of a service is the secret that seals the ids of tasks. All instances of the service can make it. */
export const taskKeyText = (service: string): Uint8Array => utf8(`rollcall/task-key/1 ${service}`)
