/** Reads one request of a node, gives it to its instance, and writes the answer. */
import type { Clock } from '@rollcall/client'
import {
  ENVELOPE_PATH,
  envelopeFailureLine,
  envelopeOf,
  type Frame,
  fail,
  failureLine,
  isListening,
  type JsonObject,
  LOGIN_PATH,
  loginRequestIn,
  OWNER_PATHS,
  ok,
  parseJsonObject,
  REFUSED_PATH,
  type Result,
  splitEnvelope,
  textsIn,
} from '@rollcall/protocol'
import { holdUnsent, LARGE_RESULT_CHARS } from '@rollcall/upstream'
import type { Incoming } from '../exchange.ts'
import { NO_SESSION, offline } from '../failures.ts'
import type { ServedInstance } from '../instance.ts'
import { pinnedId } from '../pipeline.ts'
import { Answer, type RequestStream } from './answer.ts'

export interface TunnelRequest {
  readonly path: string | undefined
  readonly text: string
  readonly stream: RequestStream
}

/** Returns the texts to send. A large body is not joined to its line, which would copy it. */
const piecesOf = ({ body = [], ...fields }: Frame): readonly string[] => {
  const pieces = typeof body === 'string' ? [body] : body
  const length = pieces.reduce((sum, piece) => sum + Buffer.byteLength(piece), 0)
  return [`${JSON.stringify({ ...fields, length })}\n`, ...pieces]
}

const NOT_OFFERED = offline('its watcher no longer offers the instance')

type Control = (instance: ServedInstance, fields: JsonObject) => Promise<Result<JsonObject>>

const logIn: Control = async (instance, fields) => {
  const request = loginRequestIn(fields)
  return request === undefined ? fail('malformed', 'invalid step of a login') : instance.logIn(request)
}

/** The requests that are for the watcher itself, by path. */
const CONTROLS = new Map<string | undefined, Control>([
  [LOGIN_PATH, logIn],
  [OWNER_PATHS.restart, async (instance) => ok(await instance.restart())],
  [
    OWNER_PATHS.diagnosis,
    (instance, { caller, redirectUri }) => instance.diagnose(String(caller), String(redirectUri)),
  ],
  [
    REFUSED_PATH,
    async (instance, { skills, approved }) =>
      ok(await instance.unregistered(skills === true, approved === undefined ? undefined : textsIn(approved))),
  ],
])

/** @throws Error for an invalid request. */
export const serveRequest = async (
  { path, text, stream }: TunnelRequest,
  instanceOf: (id: string) => ServedInstance | undefined,
  clock: Clock,
): Promise<void> => {
  const control = CONTROLS.get(path)
  if (control !== undefined) {
    const [answer, fields] = [new Answer(stream, clock), parseJsonObject(text) ?? {}]
    const instance = instanceOf(String(fields.instance))
    const result = instance === undefined ? NOT_OFFERED : await control(instance, fields)
    return answer.end(result.ok ? `${JSON.stringify({ result: result.value })}\n` : failureLine(result))
  }
  const envelope = path === ENVELOPE_PATH ? envelopeOf(...splitEnvelope(text)) : undefined
  if (envelope === undefined) throw new Error('invalid request')
  const [answer, instance] = [new Answer(stream, clock, isListening(envelope)), instanceOf(envelope.instance)]
  if (instance === undefined) return answer.end(envelopeFailureLine(pinnedId(envelope) ? NO_SESSION : NOT_OFFERED))
  const write: Incoming['write'] = (frame) => {
    const pieces = piecesOf(frame)
    const chars = pieces.reduce((sum, { length }) => sum + length, 0)
    if (frame.outcome && chars >= LARGE_RESULT_CHARS && !stream.destroyed) stream.once('close', holdUnsent(chars))
    return frame.progress
      ? answer.writeUnlessBehind(pieces.join(''))
      : pieces.map((piece) => answer.write(piece)).at(-1)
  }
  const failure = await instance.serve({ envelope, signal: answer.signal, write })
  answer.end(failure && envelopeFailureLine(failure))
}
