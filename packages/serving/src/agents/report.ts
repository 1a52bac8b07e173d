/** Turns what an agent has said about a task into the result of a tool. */
import { type JsonObject, TASK_META, type TaskState } from '@rollcall/protocol'
import type { Question } from './questions.ts'

/** What tells one status of a task from the next. */
export interface Mark {
  readonly state: TaskState
  readonly messageId: string
  readonly timestamp: string
  /** Empty for a status without a message. */
  readonly wordsHash: string
  /** Of the latest artifact, which a question such as "Approve?" is about. Empty without one. */
  readonly madeHash: string
  readonly questions: readonly Question[]
}

export interface Report {
  readonly state: TaskState
  readonly mark?: Mark
  /** Why the call has not done what was asked. The result is then an error. */
  readonly remark?: string
  /** Like `remark`, for a result that is no error. */
  readonly caution?: string
  /** MCP content. */
  readonly content: readonly JsonObject[]
  /** What the agent has said while it worked, if the content does not repeat it. */
  readonly earlier?: string
}

/** A task can report thousands of steps, which would fill the context of a model. */
const EARLIER_CHARS_MAX = 20_000

const NOTES: Readonly<Record<TaskState, (task: string) => string>> = {
  working: (task) => `The task is still running. Call again with only ${task} to wait for it, or add "cancel": true.`,
  input_required: (task) => `The agent waits for an answer. Call again with ${task} and the answer as "message".`,
  auth_required: (task) => `The agent waits for an authorization. Once it has that, call again with ${task}.`,
  completed: (task) => `The task is completed. To follow up on it, pass ${task} with the next message.`,
  failed: () => 'The task has failed.',
  rejected: () => 'The agent has rejected the task.',
  canceled: () => 'The task was canceled.',
}

/**
 * Some editors show a model only the structured content if there is any, and none shows `_meta`. So the last part is a note for models,
 * and `_meta` has the same for programs.
 */
export const resultOf = (
  { state, content, remark, caution, earlier = '' }: Report,
  handle: string,
  wantsCancel = false,
): JsonObject => {
  const note = [NOTES[state](`"task": "${handle}"`), remark ?? []].flat().join(' ')
  const isError = state === 'failed' || state === 'rejected' || (state === 'canceled' && !wantsCancel)
  return {
    content: [...content, { type: 'text', text: note + (caution ? `\n${caution}` : '') + recapOf(earlier) }],
    ...((isError || remark !== undefined) && { isError: true }),
    _meta: { [TASK_META]: { task: handle, state } },
  }
}

/** Few editors show progress to a model, and an agent may say "Do not ship" there, and end with "Done". */
const recapOf = (earlier: string): string => {
  if (earlier === '') return ''
  const cut = earlier.length - EARLIER_CHARS_MAX
  const rest = earlier.slice(-EARLIER_CHARS_MAX).replace(/^[\udc00-\udfff]/, '')
  return `\nWhile it worked, the agent said${cut > 0 ? ` ${cut} characters that are left out here, and then` : ''}:\n${rest}`
}
