/**
 * What a node sends to a watcher for one MCP message, by whichever entrance that came (R9). A later release may add fields that a
 * watcher can ignore. A field that restricts a call, or another kind of session, needs a new flag in `callable`.
 */

import { isJsonObject, type Json, type JsonObject, parseJsonObject, textsIn } from '../encoding/canonical-json.ts'
import { type Failure, fail } from '../errors/result.ts'
import { ambiguityIn, contradictingHeader, type McpMessage, objectAt, parseMcpMessage } from '../mcp/mcp-message.ts'
import { methodHas } from '../mcp/mcp-methods.ts'
import { TASK_STEPS, type TaskStep } from './agent-tasks.ts'

export const ENVELOPE_PATH = '/envelope'
/** For what the team of an instance asks its watcher (R16). */
export const OWNER_PATHS = { restart: '/restart', diagnosis: '/diagnosis' } as const
/** For the definitions that no record has: tools that approval has refused in a session (Q5a), and skills (Q5b). */
export const REFUSED_PATH = '/refused'

/** With it, a client names its `window` at the own address of a service. */
export const WINDOW_HEADER = 'rollcall-window'
export const WINDOW_CHARS_MAX = 100

type Headers = Readonly<Record<string, string>>

/** The caller's client speaks with the server itself, at the own address of the service (R12). */
export interface ClientSession {
  readonly kind: 'client'
  /** Undefined begins a session, or does without one. */
  readonly id: string | undefined
  /** Tells the clients of one caller apart if they have no session. */
  readonly window?: string | undefined
}

/** The watcher is the server's client, and keeps a session for each window of a caller. That serves `call_tool` and the API. */
export interface WindowSession {
  readonly kind: 'window'
  /** Empty if the windows of the caller cannot be told apart. */
  readonly name: string
  /** The caller is a model, which relies on its session for as long as its conversation lasts. */
  readonly isModel: boolean
  /** The fingerprint of the tool in the registry. Empty if only the caller's session may have the tool. */
  readonly definition: string
  /** Refuses a tool that is not marked as read-only. */
  readonly onlyReads: boolean
  /** As beside the last result of this window. Another watcher, or this one after a restart, answers `session_ended`. */
  readonly holder?: string | undefined
  /** Present if a program holds a task. */
  readonly task?: TaskStep | undefined
}

export interface CallEnvelope {
  readonly instance: string
  readonly caller: string
  /** The user name of a login, or the note of a token. */
  readonly callerName?: string | undefined
  /** Who counts as one caller for the health of the instance (H9). Without it, a failure does not count. */
  readonly party?: string | undefined
  /** Names and ids of the teams of the caller. */
  readonly teams: readonly string[]
  /** Absent if no rule concerns the request. */
  readonly permit?: PermitJson | undefined
  readonly session: ClientSession | WindowSession
  /** The node would try another instance if this one has no room. */
  readonly hasOthers: boolean
  /** The watcher may answer with the retry `healthier_then_same`. */
  readonly mayMove?: boolean | undefined
  /** All nodes take the ids of tasks that have a seal, and cancel a task whose caller has left before it got the id. */
  readonly tasksLast?: boolean | undefined
  /** Present if the node logs the request. */
  readonly callId?: string | undefined
  readonly verb: 'POST' | 'GET' | 'DELETE'
  readonly headers: Headers
  /** Of a POST. */
  readonly message: McpMessage | undefined
}

/** The caller's token, its cookies and all that describes its connection stay at the node. */
const REQUEST_HEADER = /^(?:accept|last-event-id|trace(?:parent|state)|mcp-(?:protocol-version|method|name|param-.+))$/
/** A server's `WWW-Authenticate` would send the caller's login elsewhere, and its cookies would be those of the node. */
const ANSWER_HEADER = /^(?:content-type|allow|retry-after|mcp-protocol-version)$/

const only = (pattern: RegExp, headers: object): Headers => {
  const kept: Record<string, string> = {}
  for (const name of Object.keys(headers)) {
    const value: unknown = pattern.test(name) && Reflect.get(headers, name)
    if (typeof value === 'string') kept[name] = value
  }
  return kept
}

export const carriedRequestHeaders = (headers: object): Headers => only(REQUEST_HEADER, headers)
export const carriedAnswerHeaders = (headers: object): Headers => only(ANSWER_HEADER, headers)

export const isEventStream = (headers: Headers): boolean => /^text\/event-stream/i.test(headers['content-type'] ?? '')

/** True for a request that only waits for notifications or for a task, and so may stay open for days. */
export const isListening = ({ verb, message, session }: Pick<CallEnvelope, 'verb' | 'message'> & InSession): boolean =>
  verb === 'GET' || methodHas(message?.method, 'listens') || taskStepOf({ session })?.kind === 'follow'

interface InSession {
  readonly session: ClientSession | Pick<WindowSession, 'kind' | 'task'>
}

export const taskStepOf = ({ session }: InSession): TaskStep | undefined =>
  session.kind === 'window' ? session.task : undefined

/** Returns the tool that a message calls. One whose name is no text has a name that no owner offers. */
export const calledTool = (message: McpMessage | undefined): string | undefined => {
  if (message?.method !== 'tools/call') return undefined
  return typeof message.params.name === 'string' ? message.params.name : ''
}

/** Returns a failure if a server might read another method or tool in a request than we do. */
export const unclearRequest = ({
  message,
  headers,
}: Pick<CallEnvelope, 'message' | 'headers'>): Failure | undefined => {
  const header = message && contradictingHeader(message, headers)
  if (header === undefined) return message && ambiguityIn(message)
  return fail('malformed', `the header ${header} contradicts the body`, { header })
}

/** Two lines: the fields, and the message as it was written. */
export const formatEnvelope = ({ message, ...fields }: CallEnvelope): string =>
  `${JSON.stringify(fields)}\n${message?.text ?? ''}`

const optionalText = (value: Json | undefined): string | undefined => (typeof value === 'string' ? value : undefined)

const sessionIn = (fields: JsonObject): CallEnvelope['session'] | undefined => {
  const { kind, id, name, isModel, definition } = fields
  if (kind === 'client') return { kind, id: optionalText(id), window: optionalText(fields.window) }
  if (kind !== 'window' || typeof name !== 'string' || typeof definition !== 'string') return undefined
  const onlyReads = fields.onlyReads === true
  const [holder, task] = [optionalText(fields.holder), stepIn(objectAt(fields, 'task'))]
  return { kind, name, isModel: isModel === true, definition, onlyReads, holder, task }
}

const stepIn = ({ kind: given, id, after, isRepeat }: JsonObject): TaskStep | undefined => {
  const kind = TASK_STEPS.find((one) => one === given)
  return kind && { kind, id: optionalText(id), after: optionalText(after), isRepeat: isRepeat === true }
}

/** Returns undefined if it is invalid. */
export const envelopeOf = (fields: JsonObject, message: McpMessage | undefined): CallEnvelope | undefined => {
  const { instance, caller, verb } = fields
  const session = sessionIn(objectAt(fields, 'session'))
  const isWhole = message ? verb === 'POST' : session?.kind === 'client' && (verb === 'GET' || verb === 'DELETE')
  if (typeof instance !== 'string' || typeof caller !== 'string' || session === undefined || !isWhole) return undefined
  return {
    instance,
    caller,
    callerName: optionalText(fields.callerName),
    party: optionalText(fields.party),
    teams: textsIn(fields.teams),
    permit: permitIn(fields.permit),
    session,
    hasOthers: fields.hasOthers === true,
    mayMove: fields.mayMove === true,
    tasksLast: fields.tasksLast === true,
    callId: optionalText(fields.callId),
    verb: verb as CallEnvelope['verb'],
    headers: carriedRequestHeaders(objectAt(fields, 'headers')),
    message,
  }
}

/** Returns the arguments for `envelopeOf`. */
export const splitEnvelope = (text: string): Parameters<typeof envelopeOf> => {
  const end = text.indexOf('\n')
  return [parseJsonObject(text.slice(0, end)) ?? {}, parseMcpMessage(text.slice(end + 1))]
}

/** What the rules let one caller do at one instance (Q4). The watcher filters the lists of its server by it. */
export interface PermitJson {
  /** Patterns of the allowed tools. Absent if the caller may use the whole service. */
  readonly only?: readonly string[] | undefined
  /** Patterns of the disabled tools. */
  readonly except?: readonly string[] | undefined
  /** Fingerprints of tools and texts. Absent unless the cluster requires approval. */
  readonly approved?: readonly string[] | undefined
}

const permitIn = (value: Json | undefined): PermitJson | undefined => {
  if (!isJsonObject(value)) return undefined
  const listed = (member: Json | undefined): readonly string[] | undefined =>
    member === undefined ? undefined : textsIn(member)
  return { only: listed(value.only), except: listed(value.except), approved: listed(value.approved) }
}
