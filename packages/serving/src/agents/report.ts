/** Turns what an agent has said about a task into the result of a tool. */
import type { Message, Part, TaskStatus } from '@a2a-js/sdk'
import { type JsonObject, TASK_META, type TaskState } from '@rollcall/protocol'

/** What tells one status of a task from the next. */
export interface Mark {
  readonly state: TaskState
  readonly messageId: string
  readonly timestamp: string
}

export interface Report {
  readonly state: TaskState
  readonly mark?: Mark
  /** Why the call has not done what was asked. The result is then an error. */
  readonly remark?: string
  /** MCP content. */
  readonly content: readonly JsonObject[]
}

/** By the number that A2A gives a state. */
const STATES: Readonly<Record<number, TaskState>> = {
  3: 'completed',
  4: 'failed',
  5: 'canceled',
  6: 'input_required',
  7: 'rejected',
  8: 'auth_required',
}

export const stateOf = (status: TaskStatus | undefined): TaskState => STATES[status?.state ?? 0] ?? 'working'

export const textOf = (message: Message | undefined): string =>
  (message?.parts ?? []).flatMap(({ content }) => (content?.$case === 'text' ? content.value : [])).join('\n')

const blockOf = ({ content, filename, mediaType }: Part): JsonObject | undefined => {
  if (content === undefined || content.$case === 'text')
    return content?.value ? { type: 'text', text: String(content.value) } : undefined
  if (content.$case === 'data') return { type: 'text', text: JSON.stringify(content.value ?? null) }
  const named = mediaType === '' ? {} : { mimeType: mediaType }
  if (content.$case === 'url')
    return { type: 'resource_link', uri: content.value, name: filename || content.value, ...named }
  const [, kind] = /^(image|audio)\/(?!svg)/.exec(mediaType) ?? []
  if (kind !== undefined) return { type: kind, data: content.value.toString('base64'), ...named }
  const text = /^text\/|json|xml/.test(mediaType) ? content.value.toString() : undefined
  const isText = text !== undefined && !text.includes('\uFFFD')
  const uri = `attachment:///${encodeURIComponent(Buffer.from(filename).toString() || 'file')}`
  return {
    type: 'resource',
    resource: { uri, ...named, ...(isText ? { text } : { blob: content.value.toString('base64') }) },
  }
}

export const contentOf = (parts: readonly Part[] = []): readonly JsonObject[] =>
  parts.map(blockOf).filter((block) => block !== undefined)

/** An agent streams a text as many parts of one artifact, often one for each word. */
export const contentOfArtifact = (parts: readonly Part[]): readonly JsonObject[] => {
  const joined: Part[] = []
  for (const part of parts) {
    const last = joined.at(-1)
    if (last?.content?.$case === 'text' && part.content?.$case === 'text')
      last.content = { $case: 'text', value: last.content.value + part.content.value }
    else joined.push({ ...part })
  }
  return contentOf(joined)
}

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
export const resultOf = ({ state, content, remark }: Report, handle: string, wantsCancel = false): JsonObject => {
  const note = [NOTES[state](`"task": "${handle}"`), remark ?? []].flat().join(' ')
  const isError = state === 'failed' || state === 'rejected' || (state === 'canceled' && !wantsCancel)
  return {
    content: [...content, { type: 'text', text: note }],
    ...((isError || remark !== undefined) && { isError: true }),
    _meta: { [TASK_META]: { task: handle, state } },
  }
}
