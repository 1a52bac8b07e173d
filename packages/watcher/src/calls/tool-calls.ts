/** `call_tool`, `rollcall call` and the dashboard: one call, in a session that the watcher has begun for the caller. */
import type { Clock } from '@rollcall/client'
import {
  type CallRequest,
  type CallResult,
  errorIn,
  type Failure,
  fail,
  isReadOnly,
  type JsonObject,
  MCP_META,
  type McpMessage,
  membersIn,
  objectAt,
  objectText,
  ok,
  progressIn,
  quoteText,
  type Result,
  RPC_CODE,
  type Tool,
  textAt,
  textsIn,
  withTextAt,
} from '@rollcall/protocol'
import { following, NotSent, Refused, untilAborted } from '../channels/channel.ts'
import type { OwnSession } from '../channels/own-session.ts'
import type { CalledServer } from './called-server.ts'
import { failedStart, failureOf, isHeldByOther, lostProcess, NOT_APPROVED, unusable } from './failures.ts'
import { paramHeaders } from './param-headers.ts'
import type { Seat, Seats, Wish } from './seats.ts'
import { type SessionTool, SessionTools, Silent } from './session-tools.ts'
import type { IncomingCall } from './tunnels.ts'

const NO_TOOL = fail('tool_not_found', 'the server does not list this tool')
const MAY_WRITE = fail('forbidden', 'the tool is not marked as read-only, and was not called; use call_tool')
const ASKS_FOR_INPUT: readonly unknown[] = [RPC_CODE.missingCapability, RPC_CODE.urlElicitation]
/** Libraries refuse to send a question to a client that has not offered to answer, so that only their error tells of it. */
const CANNOT_ASK = /(?:elicitation|sampling)\b.{0,40}\bnot supported|not support\b.{0,40}\b(?:elicitation|sampling)/i

export const windowOf = ({
  caller,
  window = '',
  hasOthers,
}: Pick<CallRequest, 'caller' | 'window' | 'hasOthers'>): Wish => ({
  caller,
  name: `window ${window}`,
  hasOthers,
})

export class ToolCalls {
  readonly #server: CalledServer
  readonly #seats: Seats
  readonly #clock: Clock
  readonly #tools = new WeakMap<OwnSession, SessionTools>()
  /** The callers that have been told that a session is new. */
  readonly #told = new WeakMap<OwnSession, Set<string>>()

  constructor(server: CalledServer, seats: Seats, clock: Clock) {
    this.#server = server
    this.#seats = seats
    this.#clock = clock
  }

  /** Never rejects, and never repeats a call that may have run. */
  async call(call: IncomingCall): Promise<Result<CallResult>> {
    const { request } = call
    const hadSession = this.#seats.find(windowOf(request)) !== undefined
    const result = await this.#callOnce(call)
    if (result.ok || result.code !== 'agent_offline' || call.signal.aborted) return result
    // A server over HTTP that has restarted has forgotten its sessions.
    const isLost = hadSession && this.#seats.find(windowOf(request)) === undefined
    return isLost || (isHeldByOther(result) && this.#seats.endAbandoned(request.caller)) ? this.#callOnce(call) : result
  }

  async #callOnce(call: IncomingCall): Promise<Result<CallResult>> {
    const { request } = call
    const wish = windowOf(request)
    const lost = lostProcess(this.#server, this.#seats.takeEnd(wish), request.isModel === true)
    if (lost !== undefined) return lost
    // A watcher at which no member of the team has logged in registers no tools, but serves those who have.
    const isRegistered = request.definition !== '' || (request.uri ?? this.#server.target.callable?.login) !== undefined
    const visitor = { caller: request.caller, identity: call.access }
    const seat =
      this.#seats.find(wish) ??
      (isRegistered ? this.#seats.add(wish, (signal) => this.#server.open(visitor, false, signal)) : NO_TOOL)
    if ('code' in seat) return seat
    return this.#seats.use(seat, 'calls', async () => {
      try {
        await untilAborted(call.signal, seat.link)
      } catch (error) {
        return call.signal.aborted ? unusable(error) : failedStart(this.#server, this.#seats, seat, error)
      }
      const session = seat.opened?.own as OwnSession
      if (request.uri !== undefined)
        return this.#run(call, seat, session, 'resources/read', JSON.stringify({ uri: request.uri }))
      const tool = await this.#toolFor(call, seat, session)
      if ('code' in tool) return tool
      const meta = JSON.stringify({ progressToken: 0, ...request.trace })
      const params = `{"name":${JSON.stringify(request.tool)},"arguments":${request.arguments},"_meta":${meta}}`
      return this.#run(call, seat, session, 'tools/call', params, tool)
    })
  }

  /** Returns the session's definition of the tool, if the caller knows that and has given what it requires. */
  async #toolFor(
    { request, signal, access }: IncomingCall,
    seat: Seat,
    session: OwnSession,
  ): Promise<SessionTool | Failure> {
    const { tool: name, definition, onlyReads, isApproved, window } = request
    const isKnown = (fingerprint: string): boolean =>
      fingerprint === definition || (isApproved !== true && fingerprint === seat.shown.get(name))
    let tool: SessionTool | undefined
    try {
      tool = await untilAborted(signal, this.#toolsOf(session, access?.secrets).find(name, isKnown))
    } catch (error) {
      if (error instanceof Refused) return error.failure
      if (!session.channel.isPipe && !signal.aborted) this.#seats.replace(seat)
      else if (error instanceof Silent) void this.#seats.end(seat, 'has stopped answering', true)
      return unusable(error)
    }
    if (tool === undefined)
      return definition === ''
        ? NO_TOOL
        : fail('tool_changed', 'the server no longer lists this tool, so it was not called')
    if (isApproved === true && !isKnown(tool.fingerprint)) return NOT_APPROVED
    // A node of release 0.3 does not say whether it was asked for a tool that only reads.
    const mayDiffer = window !== undefined || isReadOnly(tool.live)
    const isUnseen = definition === '' && !seat.shown.has(name)
    const isAccepted = isKnown(tool.fingerprint) || isUnseen
    if (mayDiffer) seat.shown.set(name, tool.fingerprint)
    if (!isAccepted) return changed(tool.shown, mayDiffer)
    if (onlyReads === true && !isReadOnly(tool.live)) return MAY_WRITE
    const given = new Set(membersIn(request.arguments).map(([member]) => member))
    const missing = textsIn(objectAt(tool.live, 'inputSchema').required).filter((member) => !given.has(member))
    if (missing.length === 0) return tool
    const message = `invalid arguments, so the tool was not called: missing ${missing.map((one) => quoteText(one)).join(', ')}`
    return fail('validation_failed', message, { input_schema: tool.shown.inputSchema })
  }

  #toolsOf(session: OwnSession, secrets: readonly string[] | undefined): SessionTools {
    const { target, timeoutMs, local, agent } = this.#server
    const tools =
      this.#tools.get(session) ??
      new SessionTools(session, {
        clock: this.#clock,
        timeoutMs,
        secrets: secrets === undefined ? target.secrets : [...(target.secrets ?? []), ...secrets],
        known: agent && (() => agent.tools()),
        onFirstList: (listed) => local?.onFirstList(listed),
      })
    this.#tools.set(session, tools)
    return tools
  }

  async #run(
    { request, signal, onProgress, access }: IncomingCall,
    seat: Seat,
    session: OwnSession,
    method: string,
    params: string,
    tool?: SessionTool,
  ): Promise<Result<CallResult>> {
    const [{ refusals }, { isNew }] = [session, seat]
    const mirrored = session.greeting.isStateless ? paramHeaders(tool?.live.inputSchema, request.arguments) : []
    const onNotification = ({ method: kind, params: told }: McpMessage): undefined => {
      if (kind === 'notifications/progress') onProgress(progressIn(told) ?? { progress: 0 })
    }
    let response: McpMessage
    try {
      seat.isNew = false
      response = await following([signal, seat.signal], (ending) =>
        session.ask(method, params, {
          signal: ending.signal,
          headers: { ...Object.fromEntries(mirrored), ...request.trace },
          callerHeaders: this.#server.target.isShared === true ? access?.callerHeaders : undefined,
          onNotification,
        }),
      )
    } catch (error) {
      if (error instanceof NotSent) seat.isNew = isNew
      if (error instanceof NotSent && !session.channel.isPipe) this.#seats.replace(seat)
      return failureOf(
        session.channel.ended.aborted && !(error instanceof NotSent) ? session.channel.ended.reason : error,
      )
    }
    const [result, error] = [objectAt(response.value, 'result'), errorIn(response)]
    const hasFailed = error !== undefined || result.isError === true
    const wasRefused = hasFailed && session.refusals > refusals
    if (wasRefused || result.resultType === 'input_required' || ASKS_FOR_INPUT.includes(error?.code))
      return fail(
        'agent_error',
        'the server asked for more input, which this way of calling cannot pass on; the call may have run in part',
        this.#needsInput(),
      )
    const needsInput = hasFailed && CANNOT_ASK.test(response.text) ? this.#needsInput() : {}
    const schema = tool?.shown.inputSchema
    // Even the code for invalid arguments can come from a tool that has begun its work.
    if (error !== undefined)
      return fail(
        'agent_error',
        `the call may have run, and its server answered with the error ${error.code}: ${error.message}`,
        {
          input_schema: schema,
          ...needsInput,
        },
      )
    const notes = {
      ...(tool !== undefined && this.#isFirstResult(session, request.caller) && { new_session: true }),
      ...(hasFailed && (await breaksSchema(tool?.live, request.arguments)) && { input_schema: schema }),
      ...needsInput,
    }
    return ok({ text: ownPartOf(textAt(response.text, 'result') ?? '{}', result), value: result, notes })
  }

  #isFirstResult(session: OwnSession, caller: string): boolean {
    const told = this.#told.get(session) ?? new Set<string>()
    this.#told.set(session, told)
    return session.channel.isStateful && told.size < told.add(caller).size
  }

  /** The node then names the address at which questions pass. They never do for a shared server. */
  #needsInput(): JsonObject {
    return this.#server.target.isShared === true ? {} : { needs_input: true }
  }
}

const changed = (tool: Tool, mayRepeat: boolean): Failure =>
  mayRepeat
    ? fail(
        'tool_changed',
        'the definition of this tool differs from the one that you were shown, so it was not called; call it again if you still want it',
        { tool },
      )
    : fail('tool_changed', 'the server has just changed this tool, so it was not called; describe it again')

/** Loading the validator is slow, and most calls succeed. */
const breaksSchema = async (tool: Tool | undefined, values: string): Promise<boolean> =>
  tool?.inputSchema !== undefined && !(await import('./arguments.ts')).fitsSchema(tool.inputSchema, JSON.parse(values))

/** Leaves out what describes the connection to the server, because the caller has another one. */
const ownPartOf = (text: string, result: JsonObject): string => {
  if (result.resultType === undefined && result._meta === undefined) return text.startsWith('{') ? text : '{}'
  const meta = membersIn(textAt(text, '_meta')).filter(([name]) => !name.startsWith(MCP_META))
  return withTextAt(
    withTextAt(text, ['resultType'], undefined),
    ['_meta'],
    meta.length > 0 ? objectText(meta) : undefined,
  )
}
