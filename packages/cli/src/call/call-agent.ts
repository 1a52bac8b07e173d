/** Gives a callable agent a task, and follows that to its end. At a terminal, it asks the user the agent's questions. */
import type { CallToolResult } from '@modelcontextprotocol/client'
import { pause, RollcallError, systemClock } from '@rollcall/client'
import { AGENT_TOOL, type CallProgress, type CallResult, isOpenTask, objectText, taskIn } from '@rollcall/protocol'
import { answerTo, canAsk } from '../output/confirm.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'
import { askNode } from './through-node.ts'
import { print } from './tool-result.ts'

export interface Agent {
  /** The id or the name of its service. */
  readonly service: string
  /** Names it in messages. */
  readonly title: string
  readonly skills: readonly string[]
}

export interface AgentCall {
  /** A message; or with `data`, perhaps the name of a skill. */
  readonly text: string | undefined
  /** Present if the user has named it as `SERVICE:SKILL`. */
  readonly skill: string | undefined
  /** The JSON text of an object. */
  readonly data: string | undefined
  readonly task: string | undefined
  readonly cancel: true | undefined
}

/** A wait changes nothing, so it can be repeated at another node. */
const WAITS_MAX = 4
const RETRY_MS = 1_000
const CANCEL_MS = 5_000
const HEARD_CHARS_MAX = 40_000
const PASSING = ['call_interrupted', 'unreachable', 'agent_offline', 'node_not_ready']
const SETTLED = ['task_lost', 'tool_error', 'input_required']
const ENDS: Readonly<Record<string, string>> = {
  failed: 'the task has failed',
  rejected: 'the agent has rejected the task',
  canceled: 'the task was canceled',
}

export const callAgent = async (
  context: Context,
  { service, title, skills }: Agent,
  asked: AgentCall,
  signal: AbortSignal,
): Promise<void> => {
  const first = firstCallOf(skills, asked)
  let heard = ''
  const onProgress = ({ message = '' }: CallProgress): string => {
    heard = (heard + message).slice(-HEARD_CHARS_MAX)
    return message
  }
  const ask = (values: string, until = signal): Promise<CallResult> =>
    askNode(context, service, { ...first, arguments: values }, until, onProgress)
  const wait = (task: string, tries = 1): Promise<CallResult> =>
    ask(JSON.stringify({ task })).catch(async (error: unknown) => {
      const mayPass = (error instanceof CommandError || error instanceof RollcallError) && PASSING.includes(error.code)
      if (!mayPass || signal.aborted || tries === WAITS_MAX) throw error
      await pause(systemClock, RETRY_MS, signal)
      return wait(task, tries + 1)
    })
  let handle = asked.task
  try {
    for (let result = await ask(first.arguments); ;) {
      const { task = '', state = 'completed' } = taskIn(result.value) ?? {}
      handle = task
      if (state === 'working') {
        result = await wait(task)
        continue
      }
      await show(context, result, heard)
      if (isOpenTask(state) && result.value.isError === true) context.warn(NOT_SENT)
      if (state === 'canceled' && asked.cancel) return context.note(LEFT.message)
      if (!isOpenTask(state)) return endOf(result, state)
      if (!canAsk(context) || context.json) throw unanswered(task)
      const message = await answerTo(context, '> ', signal)
      if (message === undefined) throw signal.reason ?? new CommandError(LEFT)
      result = await ask(JSON.stringify({ task, message }))
    }
  } catch (error) {
    const hasLeft = signal.aborted || (error instanceof CommandError && error.code === LEFT.code)
    if (hasLeft && handle !== undefined)
      await ask(JSON.stringify({ task: handle, cancel: true }), AbortSignal.timeout(CANCEL_MS)).catch(() =>
        context.warn(`the task ${handle} could not be canceled`),
      )
    else if (handle !== undefined && !SETTLED.includes(Object(error).code))
      context.note(`the task may go on; to wait for it: rollcall call ${title} --task ${handle}`)
    throw error
  }
}

const NOT_SENT = 'your message was not sent, because the task had gone on meanwhile'
const LEFT = { code: 'canceled', exit: EXIT.failed, message: 'the task was canceled' }

const unanswered = (task: string): CommandError =>
  new CommandError({
    code: 'input_required',
    exit: EXIT.failed,
    message: `the agent waits for an answer; repeat the command with your answer as the message, and \`--task ${task}\``,
    details: { task },
  })

const endOf = ({ value }: CallResult, state: string): void => {
  if (value.isError !== true) return
  const message = ENDS[state] ?? NOT_SENT
  throw new CommandError({ code: 'tool_error', exit: EXIT.failed, message })
}

/** The first line of the last part tells a model what to do next. The others can have statuses that never came as progress. */
const show = (context: Context, { value, text }: CallResult, heard: string): Promise<void> => {
  const { content = [], ...rest } = value as unknown as CallToolResult
  const last = content.at(-1)
  const news = (last?.type === 'text' ? last.text : '')
    .split('\n')
    .slice(1)
    .filter((line) => !heard.includes(line))
  // The heading of the statuses is no news by itself.
  if (news.some((line) => !line.endsWith(':'))) for (const line of news) context.note(line)
  return print(context, { ...rest, content: content.slice(0, -1) }, text)
}

/** A message goes to the agent as a whole, so any of its skills will do. */
const firstCallOf = (
  skills: readonly string[],
  { text, skill, data, task, cancel }: AgentCall,
): { readonly name: string; readonly arguments: string } => {
  // Without a message, a skill is called like any tool.
  const asTool = text === undefined ? skill : data && skills.find((one) => one === text && skill === undefined)
  if (asTool && task === undefined) return { name: asTool, arguments: data ?? '{}' }
  const members = Object.entries({
    message: JSON.stringify(text),
    data,
    task: JSON.stringify(task),
    cancel: JSON.stringify(cancel),
  })
  return {
    name: skill ?? skills[0] ?? AGENT_TOOL.onlyName,
    arguments: objectText(
      members.flatMap(([member, value]) => (value === undefined ? [] : [[member, value] as const])),
    ),
  }
}
