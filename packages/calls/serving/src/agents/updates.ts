/**
 * Reads what an agent answers. It goes by the shape of an event, and not by the version in the card: LangGraph announces A2A 1.0 and
 * streams the events of 0.3, which the official client drops in silence.
 */
import { isJsonObject, type Json, type JsonObject, type TaskState } from '@rollcall/protocol'
import { dataPart, type Part, partsIn, textPart, wordIn } from './parts.ts'

export interface Message {
  readonly id: string
  readonly isOfUser: boolean
  readonly parts: readonly Part[]
}

export interface Status {
  readonly state: TaskState
  readonly timestamp: string
  readonly message: Message
}

export interface Artifact {
  /** Empty if the agent gives it none. */
  readonly id: string
  readonly parts: readonly Part[]
}

/** Both are empty if the event lacks them. */
interface Ids {
  readonly taskId: string
  readonly contextId: string
}

export interface Task extends Ids {
  readonly kind: 'task'
  readonly status: Status
  readonly artifacts: readonly Artifact[]
  readonly history: readonly Message[]
}

export type Update =
  | Task
  | (Ids & { readonly kind: 'status'; readonly status: Status })
  | (Ids & { readonly kind: 'artifact'; readonly artifact: Artifact; readonly appends: boolean })
  | (Ids & { readonly kind: 'message'; readonly message: Message })
  | (Ids & { readonly kind: 'unknown'; readonly part: Part })

/** In the order of the numbers that A2A gives them. */
const STATE_NAMES = [
  'unspecified',
  'submitted',
  'working',
  'completed',
  'failed',
  'canceled',
  'input_required',
  'rejected',
  'auth_required',
] as const
const WRAPPERS = ['task', 'statusUpdate', 'artifactUpdate', 'status_update', 'artifact_update', 'message', 'msg']
/** LangGraph puts this into each stored task, and the answer only into its history. */
const NO_ANSWER = 'Task completed successfully'

/** @param wrapsData see `partsIn`. */
export const updateIn = (json: Json, wrapsData = false): Update => {
  const outer = isJsonObject(json) ? json : {}
  const event = (outer.status ? undefined : WRAPPERS.map((name) => outer[name]).find(isJsonObject)) ?? outer
  const ids = { taskId: wordIn(event, 'taskId', 'task_id'), contextId: wordIn(event, 'contextId', 'context_id') }
  const artifactOf = (one: Json): Artifact => ({
    id: isJsonObject(one) ? wordIn(one, 'artifactId', 'artifact_id', 'index') : '',
    parts: partsIn(isJsonObject(one) && (one.parts ?? one.artifactId) !== undefined ? one.parts : one, wrapsData),
  })
  if (isJsonObject(event.artifact))
    return {
      ...ids,
      kind: 'artifact',
      artifact: artifactOf(event.artifact),
      appends: (event.append ?? event.artifact.append) === true,
    }
  if (!isJsonObject(event.status) && (Array.isArray(event.parts ?? event.content) || event.messageId !== undefined))
    return { ...ids, kind: 'message', message: messageOf(event, wrapsData) }
  if (!event.status && event !== outer.task)
    return { ...ids, kind: 'unknown', part: typeof json === 'string' ? textPart(json) : dataPart(json) }
  const status = statusOf(isJsonObject(event.status) ? event.status : { ...event, state: event.status }, wrapsData)
  const taskId = ids.taskId || wordIn(event, 'id')
  const isTask = (event.id ?? event.artifacts) !== undefined && event.final === undefined
  if (!isTask) return { ...ids, taskId, kind: 'status', status }
  const history = [event.history ?? []].flat().map((one) => messageOf(one, wrapsData))
  const isFiller =
    status.message.parts.map(({ text }) => text).join() === NO_ANSWER && history.at(-1)?.isOfUser === false
  return {
    ...ids,
    taskId,
    kind: 'task',
    status: isFiller ? { ...status, message: { ...status.message, parts: [] } } : status,
    artifacts: [event.artifacts ?? []].flat().map(artifactOf),
    history,
  }
}

const messageOf = (given: Json | undefined, wrapsData: boolean): Message => {
  const message = isJsonObject(given) ? given : {}
  const id = wordIn(message, 'messageId', 'message_id')
  return {
    id,
    isOfUser: /^(?:role_user|user|1)$/i.test(wordIn(message, 'role')),
    parts: partsIn(message.parts ?? message.content ?? (id === '' ? given : []), wrapsData),
  }
}

const statusOf = (status: JsonObject, wrapsData: boolean): Status => {
  const given = wordIn(status, 'state')
  const spelled = given
    .toLowerCase()
    .replace('task_state_', '')
    .replace('-', '_')
    .replace('cancelled', 'canceled')
    .replace(/^(?:error|failure)$/, 'failed')
  const name = STATE_NAMES[Number(given)] ?? STATE_NAMES.find((one) => one === spelled)
  const message = messageOf(status.message, wrapsData)
  const unknown = name === undefined ? [textPart(`The agent reports the state ${JSON.stringify(given)}.`)] : []
  return {
    state: name === undefined || name === 'unspecified' || name === 'submitted' ? 'working' : name,
    timestamp: wordIn(status, 'timestamp'),
    message: { ...message, parts: [...message.parts, ...unknown] },
  }
}
