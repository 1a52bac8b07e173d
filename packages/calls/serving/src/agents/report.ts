/** Turns what an agent has said about a task into the result of a tool. */
import { createHash } from 'node:crypto'
import { type JsonObject, TASK_META, type TaskState } from '@rollcall/protocol'
import type { Made } from '../tasks/chunk-feed.ts'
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
  /** For each artifact, the number of its parts. They are the beginning of the content. */
  readonly partsMade?: readonly number[]
  /** What the agent has said while it worked, if the content does not repeat it. */
  readonly earlier?: string
}

/** In an id, this says which question the caller has seen. A stream and a stored task give the same for one question, except for its time. */
export const seenOf = (mark: Mark | undefined): string | undefined =>
  mark &&
  createHash('sha256')
    .update(mark.state + (mark.messageId || mark.wordsHash + mark.madeHash || mark.timestamp))
    .digest('hex')
    .slice(0, 10)

export const madeIn = ({ content, partsMade = [] }: Report): Made => {
  let end = 0
  return partsMade.map((count) => {
    end += count
    return content.slice(end - count, end)
  })
}

/** A task can report thousands of steps, which would fill the context of a model. */
const EARLIER_CHARS_MAX = 20_000

export const UNSEEN = 'Your message was not sent, because you had not seen this yet.'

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
  return {
    content: [...content, { type: 'text', text: note + (caution ? `\n${caution}` : '') + recapOf(earlier) }],
    ...((hasFailed(state, wantsCancel) || remark !== undefined) && { isError: true }),
    _meta: { [TASK_META]: { task: handle, state } },
  }
}

/** For a program, the content is that of the agent alone. */
export const programResultOf = (
  { state, content, remark, caution, earlier = '', partsMade = [] }: Report,
  handle: string,
  wantsCancel = false,
): JsonObject => ({
  content,
  ...(hasFailed(state, wantsCancel) && { isError: true }),
  _meta: {
    [TASK_META]: {
      task: handle,
      state,
      ...(partsMade.length > 0 && { message_at: partsMade.reduce((sum, count) => sum + count) }),
      ...(remark === UNSEEN && { sent: false }),
      ...(caution && { warning: caution }),
      ...(earlier && { statuses: endOf(earlier) }),
    },
  },
})

const hasFailed = (state: TaskState, wantsCancel: boolean): boolean =>
  state === 'failed' || state === 'rejected' || (state === 'canceled' && !wantsCancel)

const endOf = (earlier: string): string => earlier.slice(-EARLIER_CHARS_MAX).replace(/^[\udc00-\udfff]/, '')

/** Few editors show progress to a model, and an agent may say "Do not ship" there, and end with "Done". */
const recapOf = (earlier: string): string => {
  if (earlier === '') return ''
  const cut = earlier.length - EARLIER_CHARS_MAX
  return `\nWhile it worked, the agent said${cut > 0 ? ` ${cut} characters that are left out here, and then` : ''}:\n${endOf(earlier)}`
}
