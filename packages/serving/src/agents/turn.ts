/** Collects what an agent says between one message and its next question, or the end of the task. */
import type { Message, Part, Task, TaskStatus } from '@a2a-js/sdk'
import type { Update } from './agent-client.ts'
import { contentOf, contentOfArtifact, type Mark, type Report, stateOf, textOf } from './report.ts'

const ROLE_AGENT = 2

const markOf = (status: TaskStatus | undefined): Mark => ({
  state: stateOf(status),
  messageId: status?.message?.messageId ?? '',
  timestamp: status?.timestamp ?? '',
})

/**
 * Returns undefined if the agent gives no way to tell. A2A's SDK for Python takes the message out of a status once it is answered, and
 * keeps the time.
 */
export const isSameStatus = (earlier: Mark, later: Mark): boolean | undefined => {
  if (earlier.state !== later.state) return false
  if (later.messageId !== '') return later.messageId === earlier.messageId
  return earlier.messageId + earlier.timestamp === '' ? undefined : later.timestamp === earlier.timestamp
}

export class Turn {
  /** Both are empty until the agent has named them. */
  taskId: string
  contextId: string
  /** The agent has shown that it has the message. */
  isTaken = false
  /** The agent has answered with a message, so its task does not tell the result. */
  hasMessage = false
  /** The question that this turn answers. An agent goes on showing it until it has something new to say. */
  #answered: Mark | undefined
  #artifacts = new Map<string, Part[]>()
  /** Some agents give their answer in a last status, and end with an empty one. */
  #lastSaid: Message | undefined

  constructor(taskId = '', contextId = '', answered?: Mark) {
    this.taskId = taskId
    this.contextId = contextId
    this.#answered = answered
  }

  /** The latest words of the agent about its work. */
  get progress(): string {
    return textOf(this.#lastSaid)
  }

  /** Returns undefined while the agent works. */
  take(update: Update): Report | undefined {
    const { value } = update
    this.contextId = value.contextId || this.contextId
    if (update.$case === 'task') return this.#takeTask(update.value)
    this.taskId ||= update.value.taskId
    if (update.$case === 'statusUpdate') return this.#takeStatus(update.value.status)
    this.isTaken = true
    if (update.$case === 'message') {
      this.hasMessage = true
      return { state: 'completed', content: [...this.#made(), ...contentOf(update.value.parts)] }
    }
    const { artifact: { artifactId = '', parts = [] } = {}, append } = update.value
    const before = append ? this.#artifacts.get(artifactId) : undefined
    if (before === undefined) this.#artifacts.set(artifactId, [...parts])
    else for (const part of parts) before.push(part)
    return undefined
  }

  /** The message has probably not arrived, so the question is open again. */
  reopen(): void {
    this.#answered = undefined
  }

  /** While nobody waits, the agent keeps all this. */
  forget(): void {
    this.#artifacts = new Map()
    this.#lastSaid = undefined
  }

  #takeTask({ id, status, artifacts, history }: Task): Report | undefined {
    this.taskId ||= id
    this.#artifacts = new Map(artifacts.map(({ artifactId, parts }, at) => [artifactId || `${at}`, parts]))
    const last = history.at(-1)
    if (stateOf(status) === 'completed' && last?.role === ROLE_AGENT) this.#lastSaid = last
    return this.#takeStatus(status)
  }

  #takeStatus(status: TaskStatus | undefined): Report | undefined {
    const mark = markOf(status)
    if (this.#answered !== undefined && isSameStatus(this.#answered, mark)) return undefined
    this.isTaken = true
    const { state } = mark
    if (state === 'working') {
      this.#lastSaid = status?.message ?? this.#lastSaid
      return undefined
    }
    const made = this.#made()
    const said = status?.message ?? (state === 'completed' && made.length === 0 ? this.#lastSaid : undefined)
    const isRepeated = ({ text }: Report['content'][number]): boolean =>
      text !== undefined && made.some((block) => block.text === text)
    return { state, mark, content: [...made, ...contentOf(said?.parts).filter((block) => !isRepeated(block))] }
  }

  #made(): Report['content'] {
    return [...this.#artifacts.values()].flatMap(contentOfArtifact)
  }
}
