/** What a watcher says about a task that has a valid id, and that its server does not have. */
import { lostTask, type NotRun, notRun, TASK_AWAY, withRetry } from '@rollcall/protocol'
import type { Opened } from './task-ids.ts'

/** Shorter ids are counted, and not drawn. */
const UNIQUE_CHARS_MIN = 16

export const FORGOTTEN: NotRun = notRun(
  'task_lost',
  lostTask('its server no longer knows it. It has restarted, or has finished the task long ago').message,
)

/** Replicas may share their store of tasks, so the node asks the next one. */
export const AT_OTHER_INSTANCE: NotRun = withRetry('other_instance', TASK_AWAY)

/** A replica that counts its tasks has one with the same id, which belongs to another caller. */
export const mayBeAnothers = ({ isFromHere, taskId }: Opened): boolean =>
  !isFromHere && taskId !== '' && taskId.length < UNIQUE_CHARS_MIN
