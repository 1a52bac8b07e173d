/** The routes with which a program holds a task (R14b). Each step is a call of a tool, so the same rules apply. */
import { scopeRefusal } from '@rollcall/access'
import { AnyObject, Ran } from '@rollcall/answers'
import { type Field, field, inBody, inQuery, invalidField } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  CALL_LIMITS,
  failureLine,
  HANDLE_CHARS_MAX,
  isOpenTask,
  type Json,
  objectAt,
  ok,
  parseHandle,
  parseJsonObject,
  type Result,
  TASK_META,
  type TaskState,
  type TaskStep,
  type WrittenObject,
  withTextAt,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { argumentsOf } from '../calling/begun-tasks.ts'
import type { ToolCall, ToolResult } from '../requests/request.ts'
import { resultAnswer } from '../requests/result-bytes.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'
import type { Tools } from '../tools/tools.ts'
import { ARGUMENTS, answerOf, toolCallOf, writtenArguments } from './call.ts'
import { LINES, type Lines, leaving, lineAnswer } from './line-answer.ts'

const CURSOR_CHARS_MAX = 200
const LINE_FEED = Buffer.from('\n')

const required = (
  charsMax: number,
  description: string,
  isValid: (text: string) => boolean,
  expected: string,
): Field<string> => ({
  schema: Type.String({ description }),
  read: (value, name) => {
    const text = field.text(charsMax).read(value, name)
    return !text.ok || isValid(text.value) ? text : invalidField(name, expected)
  },
})

const ID = required(
  ID_CHARS_MAX,
  'An agent, such as payments/researcher, or the id of an MCP tool that runs as a task.',
  (id) => id !== '',
  'an agent, such as payments/researcher',
)
const TASK = required(
  HANDLE_CHARS_MAX,
  'The id of the task. It works at every node, for the caller who got it.',
  (id) => parseHandle(id) !== undefined,
  'the id of a task, which begins with task_',
)
const AFTER = field.text(CURSOR_CHARS_MAX, {
  description: 'The cursor of the last event. Without it, all chunks come.',
})

const REPEAT = field.flag({
  description:
    'An earlier try may have reached the agent. If nobody can tell whether it has, the answer fails and is not sent again.',
})

const STREAM = field.flag({
  description:
    'Answers 200 at once, with lines of JSON: events of the type status and empty lines, then the state or an error.',
})

const STATES: readonly TaskState[] = [
  'working',
  'input_required',
  'auth_required',
  'completed',
  'failed',
  'rejected',
  'canceled',
]

const StateSchema = Type.Object({
  type: Type.String({ enum: ['working', 'question', 'end'] }),
  task: Type.String({
    description: 'The id of the task. Keep the newest, which also says which question you have seen.',
  }),
  state: Type.String({ enum: STATES }),
  result: Type.Optional({
    ...AnyObject,
    description: "Of a question or the end: MCP content with all of the agent's artifacts, then its last message.",
  }),
  message_at: Type.Optional(Type.Integer({ description: 'The number of parts in the content that are artifacts.' })),
  sent: Type.Optional(Type.Boolean({ description: 'False if an answer was not sent, because the task had gone on.' })),
  statuses: Type.Optional(
    Type.String({ description: 'What the agent said while it worked, unless the result has it.' }),
  ),
  warning: Type.Optional(Type.String()),
  events: Type.Optional(
    Type.Array(AnyObject, { description: 'The chunks before a question or an end that a start or an answer returns.' }),
  ),
})
const Cursor = Type.String({ description: 'Pass it as after, to go on behind this event.' })
const EventSchema = Type.Union([
  Type.Object({
    type: Type.Literal('chunk'),
    artifact: Type.Integer({ description: 'The number of the artifact that this continues or begins, from 0.' }),
    content: Type.Array(AnyObject),
    cursor: Cursor,
  }),
  Type.Object({
    type: Type.Literal('reset', { description: 'The agent has replaced what it made. All chunks come anew.' }),
    cursor: Cursor,
  }),
  Type.Object({ type: Type.Literal('status'), text: Type.String() }),
  StateSchema,
  Type.Object({ error: Type.String(), message: Type.String(), ran: Type.Optional(Ran) }),
])

const RULES = { access: 'everyone', admitsCallers: true, cost: 'read', served: 'forwarded', needsReady: true } as const
const STEP = { ...RULES, isCall: () => true } as const
const DOCS = { tag: 'search', responses: { 200: StateSchema } } as const

const workingLine = (task: string): string => `${JSON.stringify({ type: 'working', task, state: 'working' })}\n`

const statusesTo =
  (tell: Lines['tell']): ToolCall['onProgress'] =>
  ({ message: text }) =>
    text && tell(`${JSON.stringify({ type: 'status', text })}\n`)

/** A tool that has answered at once has no task. */
const stateLine = (result: ToolResult, events?: readonly Json[]): string | Buffer => {
  const { task = '', state = 'completed', ...more } = objectAt(parseJsonObject(result.meta ?? ''), TASK_META)
  const type = state === 'working' ? state : isOpenTask(state as TaskState) ? 'question' : 'end'
  const notes = { warning: result.notes.warning, ...more, type, task, state, events }
  return type === 'working' ? `${JSON.stringify(notes)}\n` : answerOf({ ...result, notes }, '\n')
}

export const taskRoutes = (tools: Tools): readonly Route[] => {
  /** Returns the line with the state after the step. */
  const step = async (call: ToolCall): Promise<Result<string | Buffer>> => {
    const events: Json[] = []
    let bytes = 0
    const onChunk = (event: Buffer): undefined => {
      bytes += event.length
      if (bytes <= 2 * CALL_LIMITS.resultBytesMax) events.push(parseJsonObject(event.toString()) ?? {})
    }
    const result = await tools.call({ ...call, onChunk })
    if (result.ok) return ok(stateLine(result.value, events.length > 0 ? events : undefined))
    const begun = result.details?.task
    return typeof begun === 'string' ? ok(workingLine(begun)) : result
  }
  const take = async (
    asked: Pick<Call, 'context' | 'request' | 'reply'>,
    { id, stream }: { readonly id: string; readonly stream?: boolean },
    task: TaskStep,
    values: WrittenObject = argumentsOf(task),
  ): Promise<Result<unknown>> => {
    if (stream)
      return lineAnswer(asked, async ({ left, tell }) => {
        const line = await step({ ...toolCallOf(asked, id, values, left), task, onProgress: statusesTo(tell) })
        return line.ok ? line.value : failureLine(line)
      })
    const line = await step({ ...toolCallOf(asked, id, values, leaving(asked.reply)), task })
    return line.ok ? resultAnswer(asked.reply, line.value) : line
  }
  return [
    route({
      ...STEP,
      id: 'startTask',
      endpoint: 'POST /v1/tasks',
      body: inBody({ id: ID, arguments: ARGUMENTS, stream: STREAM }),
      docs: {
        ...DOCS,
        summary: 'Start a task, at most once',
        description:
          'Requires a token with the scope call, as do the other steps. The arguments of an agent are message, data or both. Answers as soon as the agent has named the task, or has answered without one. An error says in ran whether the task may have begun.',
      },
      handler: (call) => take(call, call.body, { kind: 'start' }, writtenArguments(call.request, call.body.arguments)),
    }),
    route({
      ...RULES,
      id: 'followTask',
      endpoint: 'GET /v1/tasks/events',
      endless: true,
      hasHead: false,
      query: inQuery({
        id: ID,
        task: TASK,
        after: AFTER,
      }),
      docs: {
        summary: 'Follow a task up to its next question or its end',
        description:
          'Answers with lines of JSON: events and empty lines, and last a question, the end or an error. It changes nothing, so repeat it at any node if it ends earlier.',
        tag: 'search',
        produces: LINES,
        responses: { 200: EventSchema },
      },
      handler: (call) =>
        scopeRefusal(call.request.principal) ??
        lineAnswer(call, async ({ left, tell, write }) => {
          const task = { kind: 'follow', id: call.query.task, after: call.query.after } as const
          const result = await tools.call({
            ...toolCallOf(call, call.query.id, argumentsOf(task), left),
            task,
            onProgress: statusesTo(tell),
            onChunk: (event) => write(Buffer.concat([event, LINE_FEED])),
            onTask: (id) => void write(workingLine(id)),
          })
          return result.ok ? stateLine(result.value) : failureLine(result)
        }),
    }),
    route({
      ...STEP,
      id: 'answerTask',
      endpoint: 'POST /v1/tasks/answer',
      body: inBody({ id: ID, task: TASK, arguments: ARGUMENTS, after: AFTER, repeat: REPEAT, stream: STREAM }),
      docs: {
        ...DOCS,
        summary: "Answer an agent's question",
        description:
          'The arguments are message, data or both. With the id that came with the question, the answer reaches only that question, so it is safe to send again with repeat. With the id that came with the end, it starts a new task in the same conversation.',
      },
      handler: (call) => {
        const { task, after, repeat: isRepeat, arguments: given } = call.body
        if (!given.message && !given.data) return invalidField('arguments', 'message, data or both')
        const text = withTextAt(writtenArguments(call.request, given).text, ['task'], JSON.stringify(task))
        return take(call, call.body, { kind: 'answer', id: task, after, isRepeat }, { text, value: { ...given, task } })
      },
    }),
    route({
      ...STEP,
      id: 'cancelTask',
      endpoint: 'POST /v1/tasks/cancel',
      body: inBody({ id: ID, task: TASK }),
      docs: {
        ...DOCS,
        summary: 'Cancel a task',
        description: 'Returns the state afterwards, which is another if the task had already ended.',
      },
      handler: (call) => take(call, call.body, { kind: 'cancel', id: call.body.task }),
    }),
  ]
}
