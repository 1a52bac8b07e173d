/** Follows a task between one message and the agent's next question, or the end of the task. */

import { createHash } from 'node:crypto'
import type { Made } from '../tasks/chunk-feed.ts'
import { type Part, textPart, wordsOf } from './parts.ts'
import { addWithoutRepeats, passagesOf } from './passages.ts'
import { questionsIn } from './questions.ts'
import type { Mark, Report } from './report.ts'
import { Transcript } from './transcript.ts'
import type { Message, Status, Task, Update } from './updates.ts'

const hashOf = (text: string): string => text && createHash('sha256').update(text).digest('base64')

const markOf = ({ state, timestamp, message: { id, parts } }: Status, { lastMade }: Transcript): Mark => ({
  state,
  timestamp,
  messageId: id,
  wordsHash: hashOf(parts.map(({ block }) => JSON.stringify(block)).join()),
  madeHash: hashOf(lastMade),
  questions: state === 'input_required' ? questionsIn(parts) : [],
})

/** A2A's SDK for Python takes the message out of a status once it is answered, and keeps the time. */
const isSameStatus = (earlier: Mark, { state, timestamp, message }: Status): boolean => {
  if (earlier.state !== state) return false
  if (message.id !== '') return message.id === earlier.messageId
  return earlier.messageId + earlier.timestamp !== '' && timestamp === earlier.timestamp
}

/** Returns true if the later status has nothing new for the caller. Some agents give a status another time or id each time that it is read. */
export const asksTheSame = (earlier: Mark | undefined, later: Mark | undefined): boolean =>
  later !== undefined &&
  earlier?.state === later.state &&
  ((['', earlier.wordsHash].includes(later.wordsHash) && ['', earlier.madeHash].includes(later.madeHash)) ||
    (later.messageId !== '' && later.messageId === earlier.messageId))

/** An agent shows its question until it has something new to say. Its history tells even a watcher that has restarted that it has the answer. */
export const hasAnswer = ({ status: { state, message }, history }: Task): boolean =>
  state.endsWith('_required') &&
  message.id !== '' &&
  history.at(-1)?.isOfUser === true &&
  history.some(({ id, isOfUser }) => id === message.id && !isOfUser)

/** Returns true if `hasAnswer` would notice an answer to the present question. */
export const tellsOfAnswers = ({ status, history }: Task): boolean =>
  status.message.id !== '' && history.some(({ isOfUser }) => isOfUser)

export class Turn {
  /** Both are empty until the agent has named them. */
  taskId: string
  contextId: string
  /** The agent has shown that it has the message. */
  isTaken = false
  /** The agent has told the state of a task, so a plain message need not be its last word. */
  hasStatus = false
  /** The request with the message has failed after the agent had taken it. */
  isBrokenOff = false
  /** It has artifacts of earlier turns. */
  hasEarlier = false
  /** The latest words of the agent about its work. */
  progress = ''
  /** The question that this turn answers. An agent goes on showing it until it has something new to say. */
  #answered: Mark | undefined
  #transcript = new Transcript()
  /** The plain messages that no other event has followed. They are the answer if the stream ends with them. */
  #messages: (readonly Part[])[] = []
  #messageChars = 0
  /** Each poll shows the latest status again. */
  #lastSaid = ''

  constructor(taskId = '', contextId = '', answered?: Mark) {
    this.taskId = taskId
    this.contextId = contextId
    this.#answered = answered
  }

  get chars(): number {
    return this.#transcript.chars + this.#messageChars
  }

  get made(): Made {
    return this.#transcript.made
  }

  /** Makes the artifacts of the earlier turns part of this one, in place of those from an earlier reading. */
  keep({ artifacts }: Task): void {
    this.hasEarlier ||= artifacts.length > 0
    this.#transcript.dropStored()
    this.#transcript.restore(artifacts)
  }

  get endsWithMessage(): boolean {
    return this.#messages.length > 0
  }

  /** By A2A, this is a whole answer, however the stream ends. */
  get isOneMessage(): boolean {
    return this.#messages.length === 1 && !this.hasStatus
  }

  /** Returns undefined while the agent works. */
  take(update: Update): Report | undefined {
    this.contextId = update.contextId || this.contextId
    // An agent can answer in a new task.
    this.taskId = update.kind === 'task' && !this.isTaken ? update.taskId || this.taskId : this.taskId || update.taskId
    if (update.kind === 'unknown') return void this.#say([update.part])
    if ('status' in update && this.isStale(update.status)) return undefined
    if (update.kind === 'task' && hasAnswer(update)) return undefined
    this.isTaken = true
    if (update.kind === 'message') {
      this.#messages.push(update.message.parts)
      this.#messageChars += JSON.stringify(update.message).length / 2
      return undefined
    }
    this.#sayMessages()
    if (update.kind === 'artifact') return void this.#transcript.make(update.artifact, update.appends)
    if (update.kind === 'task') this.#takeTask(update)
    this.hasStatus = true
    const { state, message } = update.status
    if (state !== 'working')
      return { state, mark: markOf(update.status, this.#transcript), ...this.#transcript.answer(message.parts) }
    const said = message.id + message.parts.map(wordsOf).join()
    if (!message.isOfUser && (update.kind === 'status' || said !== this.#lastSaid)) this.#say(message.parts)
    this.#lastSaid = said
    // The agent has moved on, so the same question would now be a new one.
    if (update.kind === 'status') this.#answered = undefined
    return undefined
  }

  isStale(status: Status): boolean {
    return this.#answered !== undefined && isSameStatus(this.#answered, status)
  }

  /** Makes the latest plain message the progress. It stays a part of the answer. */
  showMessage(): void {
    this.#noteProgress(this.#messages.at(-1) ?? [])
  }

  /** Ends the turn with the messages that the agent has sent last. */
  complete(): Report {
    const parts: Part[] = []
    for (const message of this.#messages)
      addWithoutRepeats(
        parts,
        message.filter(({ aside }) => aside !== 'thought'),
      )
    return { state: 'completed', ...this.#transcript.answer(this.#messages.length > 1 ? passagesOf(parts) : parts) }
  }

  /** Ends the turn with all that has arrived, and the reason. */
  fail(reason: string): Report {
    this.#sayMessages()
    return { state: 'failed', ...this.#transcript.answer([textPart(reason)]) }
  }

  /** The message has probably not arrived, so the question is open again. */
  reopen(): void {
    this.#answered = undefined
  }

  /** Drops what it has collected. A later poll gets as much of it as the agent stores. */
  forget(): void {
    this.#transcript = new Transcript()
    ;[this.#messages, this.#messageChars, this.#lastSaid, this.progress] = [[], 0, '', '']
  }

  #takeTask({ status, artifacts, history }: Task): void {
    this.#transcript.restore(artifacts)
    if (status.state === 'working') return
    const isEarlier = ({ isOfUser, id }: Message): boolean =>
      isOfUser || (id !== '' && id === this.#answered?.messageId)
    const own = history
      .slice(history.findLastIndex(isEarlier) + 1)
      .filter(({ id }) => id === '' || id !== status.message.id)
    this.#transcript.recall(own.map(({ parts }) => parts))
  }

  #sayMessages(): void {
    for (const parts of this.#messages.splice(0)) this.#say(parts)
    this.#messageChars = 0
  }

  #say(parts: readonly Part[]): void {
    this.#transcript.say(parts)
    this.#noteProgress(parts)
  }

  #noteProgress(parts: readonly Part[]): void {
    this.progress = parts.map(wordsOf).filter(Boolean).join('\n') || this.progress
  }
}
