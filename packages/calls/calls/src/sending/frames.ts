/** Reads the answer of a watcher. The node parses the line of each frame, and leaves the body as it is. */

import {
  type Attempt,
  asOneLine,
  CALL_BROKE,
  CALL_LIMITS,
  CALL_OUTCOMES,
  type CallOutcome,
  callFailureIn,
  carriedAnswerHeaders,
  type JsonObject,
  objectAt,
  ok,
  parseCallJson,
  parseHandle,
  progressIn,
  RESULT_LINKS_MAX,
  RESULT_TOO_LARGE,
  TASK_KEY,
  textsIn,
} from '@rollcall/protocol'
import type { Caller, NodeFrame, OnFrame } from '../requests/request.ts'
import { SLICE_BYTES } from '../requests/result-bytes.ts'
import { ResultRoom } from './result-room.ts'

/** The watcher limits the characters of a message, each of which can take three bytes. */
const PART_BYTES_MAX = 3 * CALL_LIMITS.resultBytesMax + 64 * 1024
const HOLDER_CHARS_MAX = 64
const LINE_FEED = 10

const frameIn = (value: JsonObject, body: Buffer | undefined): NodeFrame => {
  const { statusCode, headers, session } = objectAt(value, 'head')
  const { meta, links, isUsual, notes, holder } = objectAt(value, 'facts')
  const head = typeof statusCode === 'number' && {
    statusCode,
    headers: carriedAnswerHeaders(objectAt(headers)),
    session: typeof session === 'string' ? session : undefined,
  }
  const facts = value.facts !== undefined && {
    meta: typeof meta === 'string' ? asOneLine(meta) : undefined,
    links: textsIn(links).slice(0, RESULT_LINKS_MAX),
    isUsual: isUsual === true,
    notes: objectAt(notes),
    holder: typeof holder === 'string' && holder.length <= HOLDER_CHARS_MAX ? holder : undefined,
  }
  const outcome = CALL_OUTCOMES.find((known) => known === value.outcome)
  const { key, isNew } = objectAt(value, 'open')
  return {
    head: head || undefined,
    progress: progressIn(objectAt(value, 'progress')),
    task: parseHandle(value.task) && String(value.task),
    body,
    facts: facts || undefined,
    outcome,
    open: typeof key === 'string' && TASK_KEY.test(key) ? { key, isNew: isNew === true } : undefined,
  }
}

export class FrameReader {
  readonly #room = new ResultRoom()

  /** Reads an answer to its end. Never rejects. */
  async read(
    chunks: AsyncIterable<Buffer>,
    onFrame: OnFrame,
    { caller, signal, response }: Caller,
  ): Promise<Attempt<CallOutcome>> {
    const splitter = new FrameSplitter()
    let end: Attempt<CallOutcome> | undefined
    let giveBack: (() => void) | undefined
    try {
      for await (const chunk of chunks) {
        for (const [line, body] of splitter.push(chunk)) {
          end ??= callFailureIn(line)
          if (end !== undefined) break
          const frame = frameIn(line, body)
          end = frame.outcome && ok(frame.outcome)
          // A stream may go unread for days, so only the last frame keeps its room until it is sent.
          if (end === undefined) {
            giveBack?.()
            giveBack = undefined
          }
          await onFrame(frame)
        }
        const bytes = splitter.expectedBytes
        if (bytes > PART_BYTES_MAX) return RESULT_TOO_LARGE
        if (bytes > SLICE_BYTES) giveBack ??= await this.#room.take(caller.subject, bytes, signal)
      }
      return end ?? CALL_BROKE
    } catch {
      return end ?? CALL_BROKE
    } finally {
      if (giveBack !== undefined && end?.ok && response?.closed === false) response.once('close', giveBack)
      else giveBack?.()
    }
  }
}

class FrameSplitter {
  #heldBytes = 0
  #held: Buffer[] = []
  /** Present while its body is arriving. */
  #line: JsonObject | undefined

  /** Of the frame that is arriving. The length of a line is not known before its end. */
  get expectedBytes(): number {
    if (this.#line !== undefined) return Number(this.#line.length)
    return this.#heldBytes > SLICE_BYTES ? Math.max(this.#heldBytes, CALL_LIMITS.resultBytesMax) : this.#heldBytes
  }

  /** Yields the frames that this chunk completes. */
  *push(chunk: Buffer): Generator<Parameters<typeof frameIn>> {
    for (let rest = chunk; rest.length > 0;) {
      const before = this.#line
      const wanted = before ? Number(before.length) - this.#heldBytes : rest.indexOf(LINE_FEED) + 1 || Infinity
      this.#held.push(rest.subarray(0, wanted))
      this.#heldBytes += rest.length
      if (wanted > rest.length) return
      const part = Buffer.concat(this.#held.splice(0))
      const line = before ?? lineOf(part.toString().trimEnd())
      const hasBody = Number.isInteger(line.length) && Number(line.length) > 0
      rest = rest.subarray(wanted)
      this.#heldBytes = 0
      this.#line = hasBody && !before ? line : undefined
      if (this.#line === undefined) yield [line, before && part]
    }
  }
}

const lineOf = (text: string): JsonObject => (text !== '' && parseCallJson(text)) || {}
