/** `call_tool`, `rollcall call` and the dashboard: a request in a session in which the watcher is the server's client. */

import {
  type CallFailure,
  calledTool,
  errorIn,
  isReadOnly,
  type JsonObject,
  MAY_WRITE,
  type McpMessage,
  mayHaveRun,
  mcpMessageOf,
  notRun,
  objectAt,
  progressIn,
  quoteText,
  RESULT_TOO_LARGE,
  RPC_CODE,
  resultFrame,
  type Tool,
  textAt,
  textsIn,
  type WindowSession,
  withRetry,
} from '@rollcall/protocol'
import { type AskOptions, type McpClient, MESSAGE_BYTES_MAX } from '@rollcall/upstream'
import { TASK_NOTICE } from '../agents/agent-channel.ts'
import type { Admitted, Exchange, Served } from '../exchange.ts'
import type { Link } from '../sessions/called-server.ts'
import type { Session } from '../sessions/session.ts'
import { openTaskIn } from '../tasks/task-ends.ts'
import { agentStep } from './agent-step.ts'
import { type SessionTool, SessionTools } from './session-tools.ts'
import { NO_TASK, ToolTask } from './tool-task.ts'

const ASKS_FOR_INPUT: readonly unknown[] = [RPC_CODE.missingCapability, RPC_CODE.urlElicitation]
/** Libraries refuse to send a question to a client that has not offered to answer, so that only their error tells of it. */
const CANNOT_ASK = /(?:elicitation|sampling)\b.{0,40}\bnot supported|not support\b.{0,40}\b(?:elicitation|sampling)/i

/** The callers that have been told that a session is new. A shared one has many. */
const told = new WeakMap<McpClient, Set<string>>()

export class ToolExchange implements Exchange {
  readonly sessionName: string
  readonly #request: Admitted
  readonly #window: WindowSession
  readonly #message: McpMessage
  /** As the session defines it. */
  #tool: SessionTool | undefined

  constructor(request: Admitted, window: WindowSession) {
    this.sessionName = `window ${window.name}`
    this.#request = request
    this.#window = window
    this.#message = request.envelope.message as McpMessage
  }

  refuse(why: string): Served {
    return notRun('forbidden', why)
  }

  shortcut(session: Session | undefined): Served | undefined {
    const isUnregistered = this.#window.definition === '' && calledTool(this.#message) !== undefined
    // A watcher at which no member of the team has logged in registers no tools, but serves those who have.
    return isUnregistered && !session && !this.#request.server.target.callable?.login ? this.#noTool() : undefined
  }

  open(signal: AbortSignal): Promise<Link> {
    const { server, envelope, access } = this.#request
    return server.open({ caller: envelope.caller, identity: access }, false, signal)
  }

  async fingerprintIn(session: Session, { client }: Link, signal: AbortSignal): Promise<string | undefined> {
    const { server, envelope } = this.#request
    const [name = '', { definition }] = [calledTool(this.#message), this.#window]
    const expected = envelope.permit?.approved ?? [definition, session.shown?.get(name)]
    const tools = SessionTools.of(client as McpClient, this.#request)
    const isComplete = (tool: SessionTool | undefined): boolean => tool !== undefined || definition === ''
    this.#tool = await client?.whileSettling(() => tools.find(name, expected, signal), isComplete, signal)
    if (definition !== '' && !expected.includes(this.#tool?.fingerprint ?? '')) server.onToolsChanged()
    if (this.#tool !== undefined && envelope.permit?.approved?.includes(this.#tool.fingerprint) === false)
      this.#request.offer().refused?.add(this.#tool.shown)
    return this.#tool?.fingerprint
  }

  async send(session: Session, link: Link, { signal }: AbortController): Promise<Served> {
    const { envelope, server, access, write } = this.#request
    const [client, name] = [link.client as McpClient, calledTool(this.#message)]
    const { task: step } = this.#window
    // A task goes on although the definition of its tool has changed.
    const refusal = name === undefined || step?.id !== undefined ? undefined : this.#refusalOf(session, name)
    if (refusal !== undefined) return refusal
    if (step !== undefined && server.agent !== undefined) {
      const result = await agentStep(this.#request, server.agent, step, signal)
      return this.#answer(client, mcpMessageOf({ jsonrpc: '2.0', id: 0, result }), false)
    }
    const { refusals } = client
    if (client.channel.isStateful) session.on({ kind: 'call_sent' })
    const response = await this.#ask(session, client, {
      signal,
      headers: envelope.headers,
      onStatus: (status) => Object.assign(this.#request.seen, { status }),
      inputSchema: this.#tool?.live.inputSchema,
      callerHeaders: server.target.isShared === true ? access?.callerHeaders : undefined,
      onNotification: ({ method, params }) => {
        if (method === TASK_NOTICE) return write({ task: String(params.task) })
        return method === 'notifications/progress'
          ? write({ progress: progressIn(params) ?? { progress: 0 } })
          : undefined
      },
    }).catch((error: unknown) => {
      // The next call then begins with a listing, which shows without harm whether the session still works.
      if (!signal.aborted) SessionTools.of(client, this.#request).forget()
      throw error
    })
    // Servers have many words for a session that they have lost.
    if (!client.channel.isPipe && errorIn(response)) SessionTools.of(client, this.#request).forget()
    return this.#answer(client, response, client.refusals > refusals)
  }

  #ask(session: Session, client: McpClient, options: AskOptions): Promise<McpMessage> {
    const [{ task: step }, support] = [this.#window, this.#tool?.taskSupport]
    if (step !== undefined) return new ToolTask(this.#request, client, options).step(step, session)
    if (support === 'required') return new ToolTask(this.#request, client, options).run()
    return client.askInRounds(this.#message, options)
  }

  /** For a process, the node adds how to restart it. */
  #noTool(): CallFailure {
    const details = this.#request.server.local && { is_process: true }
    if (this.#window.definition === '') return notRun('tool_not_found', 'the server does not list this tool', details)
    const message = 'the server no longer lists this tool, so it was not called'
    return withRetry('other_instance', notRun('tool_changed', message, details))
  }

  /** A call runs if its caller knows the session's definition of the tool, and has given what that requires. */
  #refusalOf(session: Session, name: string): CallFailure | undefined {
    const [tool, { definition, onlyReads }] = [this.#tool, this.#window]
    if (tool === undefined) return this.#noTool()
    session.shown ??= new Map()
    const shown = session.shown.get(name)
    session.shown.set(name, tool.fingerprint)
    if ((definition || shown) && ![definition, shown].includes(tool.fingerprint)) return changed(tool.shown)
    if (onlyReads && !isReadOnly(tool.live)) return MAY_WRITE
    const runsAsTask =
      this.#request.server.agent !== undefined || ['required', 'optional'].includes(String(tool.taskSupport))
    if (this.#window.task !== undefined && !runsAsTask) return NO_TASK
    const [schema, given] = [objectAt(tool.live, 'inputSchema'), objectAt(this.#message.params, 'arguments')]
    // Zod calls an argument required even if it has a default, which the server then fills in.
    const hasDefault = (member: string): boolean => objectAt(schema, 'properties', member).default !== undefined
    const missing = textsIn(schema.required).filter((member) => !Object.hasOwn(given, member) && !hasDefault(member))
    if (missing.length === 0) return undefined
    const message = `invalid arguments, so the tool was not called: missing ${missing.map((one) => quoteText(one)).join(', ')}`
    return notRun('validation_failed', message, { input_schema: tool.shown.inputSchema })
  }

  /** @param wasAsked the server has meanwhile asked something that nobody could answer. */
  async #answer(client: McpClient, response: McpMessage, wasAsked: boolean): Promise<Served> {
    const { envelope, server, write } = this.#request
    const [tool, value, error] = [this.#tool, objectAt(response.value, 'result'), errorIn(response)]
    const hasFailed = error !== undefined || value.isError === true
    // The node then names the address at which questions pass. They never do for a shared server.
    const asking = server.target.isShared === true ? {} : { needs_input: true }
    if ((hasFailed && wasAsked) || value.resultType === 'input_required' || ASKS_FOR_INPUT.includes(error?.code))
      return mayHaveRun('agent_error', WANTS_INPUT, asking)
    const needsInput = hasFailed && CANNOT_ASK.test(response.text)
    const blamesArguments =
      hasFailed &&
      this.#window.task?.id === undefined &&
      (error?.code === RPC_CODE.invalidParams ||
        (await breaksSchema(tool?.live, objectAt(this.#message.params, 'arguments'))))
    const schema = blamesArguments && { input_schema: tool?.shown.inputSchema }
    if (!needsInput) this.#request.seen.code = error?.code
    // Even the code for invalid arguments can come from a tool that has begun its work.
    if (error !== undefined) {
      const message = `the call may have run, and its server answered with the error ${error.code}: ${error.message}`
      return mayHaveRun('agent_error', message, { ...schema, ...(needsInput && asking) })
    }
    const notes = {
      ...(tool !== undefined && isFirstResult(client, envelope.caller) && { new_session: true }),
      ...schema,
      ...(needsInput && asking),
    }
    const text = textAt(response.text, 'result') ?? '{}'
    // A character takes at most three bytes.
    if (3 * text.length > MESSAGE_BYTES_MAX && Buffer.byteLength(text) > MESSAGE_BYTES_MAX) return RESULT_TOO_LARGE
    const frame = resultFrame({ text, value, notes }, client.channel.isStateful ? server.holder : undefined)
    const mayBeTask = server.agent !== undefined || this.#window.task !== undefined
    void write(mayBeTask ? { ...frame, open: openTaskIn(value, envelope) } : frame)
    return 'answered'
  }
}

const WANTS_INPUT =
  'the server asked for more input, which this way of calling cannot pass on; the call may have run in part'

const isFirstResult = (client: McpClient, caller: string): boolean => {
  const callers = told.get(client) ?? new Set<string>()
  told.set(client, callers)
  return client.channel.isStateful && callers.size < callers.add(caller).size
}

/** No other instance is tried, because the caller now has a session for the repeated call. */
const changed = (tool: Tool): CallFailure =>
  notRun(
    'tool_changed',
    'the definition of this tool differs from the one that you were shown, so it was not called; call it again if you still want it',
    { tool },
  )

/** Loading the validator is slow, and most calls succeed. */
export const breaksSchema = async (tool: Tool | undefined, values: JsonObject): Promise<boolean> =>
  tool?.inputSchema !== undefined && !(await import('./arguments.ts')).fitsSchema(tool.inputSchema, values)
