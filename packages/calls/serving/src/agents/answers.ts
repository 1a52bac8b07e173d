/** Splits the HTTP answer of an agent into its JSON values, and finds its errors. */
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises'
import { EndpointFault } from '@rollcall/client'
import { cutText, isJsonObject, type Json, type JsonObject, objectAt, parseMcpMessage } from '@rollcall/protocol'
import {
  eventsIn,
  fieldOf,
  MESSAGE_BYTES_MAX,
  messagesIn,
  networkReason,
  newPace,
  type PlainResponse,
  Refused,
  TooMuch,
  tooMuch,
} from '@rollcall/upstream'
import { wordIn } from './parts.ts'

const ERROR_CHARS_MAX = 4_000
const TASK_NOT_FOUND = -32_001

/** The agent has answered, with an error. */
export class AgentError extends Error {
  readonly isUnknownTask: boolean
  /** It has a code of JSON-RPC, so it is not the page of a proxy or of a wrong path. */
  readonly isOfProtocol: boolean
  /** No agent takes requests at this path. */
  readonly isWrongPath: boolean
  /** Of HTTP, and of JSON-RPC. */
  readonly status: number | undefined
  readonly code: number | undefined

  constructor(error: Json, status?: number) {
    const { message, code, data, details }: JsonObject =
      isJsonObject(error) && error.message ? error : { message: error }
    const texts = [message, data ?? details].flatMap((one) =>
      one ? (typeof one === 'string' ? one : JSON.stringify(one)) : [],
    )
    const numbers = [
      status && status >= 300 ? `HTTP ${status}` : [],
      code && code !== status ? `code ${code}` : [],
    ].flat()
    super(`${cutText(texts.join(': '), ERROR_CHARS_MAX)}${numbers.length > 0 ? ` (${numbers.join(', ')})` : ''}`.trim())
    this.isOfProtocol = Number(code) < 0
    this.status = status
    this.code = this.isOfProtocol ? Number(code) : undefined
    this.isWrongPath = !this.isOfProtocol && (status === 404 || status === 405)
    this.isUnknownTask = code === TASK_NOT_FOUND || (status === 404 && /task.?not.?found/i.test(JSON.stringify(error)))
  }
}

export const asFault = (error: unknown): Error =>
  error instanceof EndpointFault || error instanceof Refused
    ? error
    : new EndpointFault(`closed the connection: ${networkReason(error)}`)

/** An agent may stream although it was not asked to, and the reverse. @param charsMax of a whole stream, as of now. @throws AgentError or EndpointFault */
export async function* valuesIn(response: PlainResponse, charsMax: () => number): AsyncGenerator<Json> {
  const type = response.ok ? (response.fields['content-type']?.toLowerCase() ?? '') : ''
  const split = type.includes('event-stream') ? eventsIn : /ndjson|jsonl/.test(type) ? messagesIn : undefined
  if (split === undefined) {
    let text = ''
    for await (const piece of piecesOf(response, () => MESSAGE_BYTES_MAX)) text += piece
    const value = parseMcpMessage(text)?.value
    if (!response.ok || value === undefined)
      throw new AgentError(value?.error ?? value ?? (text.trim() || 'an empty answer'), response.status)
    return yield resultIn(value)
  }
  for await (const event of split(piecesOf(response, charsMax))) {
    const [name = '', text] = [
      fieldOf(event, 'event'),
      event.rest
        ?.match(/(?<=^data:).*/gm)
        ?.join('\n')
        .trim(),
    ]
    // The error handler of a web server writes its JSON into the stream as it is.
    const value = (event.message ?? parseMcpMessage(event.rest ?? ''))?.value
    if (name === 'error') throw new AgentError(value?.error ?? value ?? text ?? name)
    if (/^(?:ping|heartbeat|keep-?alive)$/.test(name)) continue
    if (value !== undefined) yield resultIn(value)
    // The official client gives up here too. Whatever the event said is then missing, so the task must be read instead.
    else if (text?.startsWith('{')) throw new EndpointFault('has sent an event that is not valid JSON')
    else if (text && text !== '[DONE]') yield text
  }
}

const resultIn = (value: JsonObject): Json => {
  if (value.error) throw new AgentError(wordIn(value, 'message') === '' ? value.error : value)
  return value.result ?? value
}

/** Returns the error in a value that is no event of A2A. Agents that write their own streams have no agreed form for it. */
export const errorLike = (value: Json): AgentError | undefined => {
  const { error, code, type, kind } = objectAt(value)
  if (error) return new AgentError(error)
  return Number(code) < 0 || (type ?? kind) === 'error' ? new AgentError(value) : undefined
}

/** Pauses so that a long answer leaves time for other calls, and ends a last event that lacks its empty line. */
async function* piecesOf(response: PlainResponse, charsMax: () => number): AsyncGenerator<string> {
  const pace = newPace()
  let chars = 0
  try {
    for await (const piece of response.text()) {
      chars += piece.length
      if (chars > charsMax()) throw tooMuch()
      const startMs = performance.now()
      yield piece
      // Pieces that have already arrived would otherwise all be read before any other call goes on.
      await nextTurn()
      const pauseMs = pace(startMs)
      if (pauseMs > 0) await pause(pauseMs)
    }
  } catch (error) {
    if (!(error instanceof TooMuch)) yield '\n\n'
    throw asFault(error)
  }
  yield '\n\n'
}
