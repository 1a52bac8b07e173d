/** Gives a callable agent a task, and follows that to its end. At a terminal, it asks the user the agent's questions. */
import type { CallToolResult } from '@modelcontextprotocol/client'
import { ENDS_OF_TASKS, RollcallClient, type Task, type TaskEvent } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { AGENT_TOOL, type JsonObject } from '@rollcall/protocol'
import { answerTo, CommandError, canAsk, EXIT, type Terminal } from '@rollcall/terminal'
import { asTold } from './through-node.ts'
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

const CANCEL_MS = 5_000
/** Time for a watcher to restart. After that, a person would rather be told. */
const PATIENCE_MS = 60_000
const HEARD_CHARS_MAX = 40_000
const SETTLED = ['task_lost', 'tool_error', 'input_required']
const NOT_SENT = 'your message was not sent, because the task had gone on meanwhile'
const LEFT = { code: 'canceled', exit: EXIT.failed, message: 'the task was canceled' }

export const callAgent = async (
  terminal: Terminal,
  connection: Connection,
  { service, title, skills }: Agent,
  asked: AgentCall,
  signal: AbortSignal,
): Promise<void> => {
  const client = new RollcallClient({
    ...connection.clientOptions(connection.registries.urls),
    taskPatienceMs: PATIENCE_MS,
  })
  const { skill, input } = firstCallOf(skills, asked)
  const [target, output] = [`${service}:${skill}`, new TaskOutput(terminal)]
  const sending = { signal, onStatus: (text: string): void => output.showStatus(text) }
  let task = asked.task === undefined ? undefined : client.task(target, asked.task)
  try {
    let isSent = true
    if (task === undefined) task = await client.startTask(target, input, sending)
    else if (asked.cancel) await task.cancel({ signal })
    else if ((asked.text ?? asked.data) !== undefined) isSent = await task.answer(input, sending)
    for (;;) {
      for await (const event of task.events({ signal })) await output.show(event)
      const { state, id } = task
      if (state === 'canceled' && asked.cancel) return terminal.note(LEFT.message)
      if (state === 'completed' && isSent) return
      if (!state.endsWith('_required'))
        throw new CommandError({ code: 'tool_error', exit: EXIT.failed, message: ENDS_OF_TASKS[state] ?? NOT_SENT })
      if (!isSent) terminal.warn(NOT_SENT)
      if (!canAsk(terminal) || terminal.json) throw unanswered(id)
      const message = await answerTo(terminal, '> ', signal)
      if (message === undefined) throw signal.reason ?? new CommandError(LEFT)
      isSent = message === '' || (await task.answer(message, sending))
    }
  } catch (error) {
    if (task !== undefined) await leave(terminal, title, task, signal.aborted ? LEFT.code : Object(error).code)
    throw asTold(connection, error)
  }
}

const leave = async (terminal: Terminal, title: string, task: Task, code: string): Promise<void> => {
  if (code === LEFT.code)
    await task
      .cancel({ signal: AbortSignal.timeout(CANCEL_MS) })
      .catch(() => terminal.warn(`the task ${task.id} could not be canceled`))
  else if (!SETTLED.includes(code))
    terminal.note(`the task may go on; to wait for it: rollcall call ${title} --task ${task.id}`)
}

const unanswered = (task: string): CommandError =>
  new CommandError({
    code: 'input_required',
    exit: EXIT.failed,
    message: `the agent waits for an answer; repeat the command with your answer as the message, and \`--task ${task}\``,
    details: { task },
  })

/** Prints statuses as they come, and the answer once it is whole, because an agent may still replace its chunks. */
class TaskOutput {
  readonly #terminal: Terminal
  #heard = ''
  /** Following a task begins with its latest status, which may have come already. */
  #latest = ''
  /** Each result begins with all artifacts, also those that came with an earlier question. */
  #printed: readonly string[] = []

  constructor(terminal: Terminal) {
    this.#terminal = terminal
  }

  showStatus(text: string): void {
    if (text === this.#latest) return
    this.#latest = text
    this.#heard = (this.#heard + text).slice(-HEARD_CHARS_MAX)
    this.#terminal.note(text)
  }

  async show(event: TaskEvent): Promise<void> {
    const terminal = this.#terminal
    if (event.type === 'status') return this.showStatus(event.text)
    if (!('result' in event)) return
    this.#latest = ''
    const { content, notes, json } = event.result
    const missed = String(notes.statuses ?? '')
      .split('\n')
      .filter((line) => !this.#heard.includes(line))
    for (const line of missed) terminal.note(line)
    if (notes.warning !== undefined) terminal.warn(String(notes.warning))
    const news = content.filter((part, at) => JSON.stringify(part) !== this.#printed[at])
    this.#printed = content.slice(0, Number(notes.message_at ?? 0)).map((part) => JSON.stringify(part))
    return print(terminal, { content: news } as unknown as CallToolResult, json)
  }
}

/** A message goes to the agent as a whole, so any of its skills will do. */
const firstCallOf = (
  skills: readonly string[],
  { text, skill, data, task }: AgentCall,
): { readonly skill: string; readonly input: JsonObject } => {
  // Without a message, a skill is called like any tool.
  const asTool = text === undefined ? skill : data && skills.find((one) => one === text && skill === undefined)
  if (asTool && task === undefined) return { skill: asTool, input: JSON.parse(data ?? '{}') }
  return { skill: skill ?? skills[0] ?? AGENT_TOOL.onlyName, input: { message: text, data: data && JSON.parse(data) } }
}
