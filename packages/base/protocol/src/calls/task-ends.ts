/** How a watcher tells the nodes that a task has ended after the call that began it (R11a). */

import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import type { CallOutcome, Frame } from './call-frames.ts'

export const TASK_ENDS_PATH = '/v1/tasks/ends'
/** In one request, whose body must stay below the usual limit. */
export const TASK_ENDS_MAX = 32

/** By the state in which a task has ended, the outcome of the call that began it. `lost`: its server no longer knows it. */
export const OUTCOME_OF_TASK = {
  completed: 'ok',
  failed: 'tool_error',
  rejected: 'tool_error',
  canceled: 'canceled',
  lost: 'task_lost',
} as const

export type EndState = keyof typeof OUTCOME_OF_TASK

export const TASK_KEY: RegExp = /^[0-9a-f]{20}$/

export interface TaskEnd {
  /** The part that stays the same in all ids of the task. */
  readonly key: string
  readonly state: EndState
  /** How long the report has waited. The clock of a watcher need not agree with that of a node. */
  readonly ago_ms: number
  /** Absent if the task began at another watcher, or at this one before a restart. */
  readonly call?:
    | {
        readonly id: string
        readonly caller: string
        readonly note: string
        readonly tool: string
        /** From the start of the call to the end of the task. */
        readonly duration_ms: number
      }
    | undefined
}

/** What the key of the instance signs. @param ends the JSON text of a list of `TaskEnd`. */
export const taskEndsBytes = (instance: string, ends: string): Uint8Array =>
  signedBytes(DOMAINS.task_ends, instance, ends)

/** For the logs. A call has not succeeded just because its task goes on: the first call of the task gets its end later. */
export const loggedOutcome = (outcome: CallOutcome, open: Frame['open']): CallOutcome | 'unfinished' | 'continued' => {
  if (open?.isNew === true) return 'unfinished'
  return open !== undefined && outcome === 'ok' ? 'continued' : outcome
}
